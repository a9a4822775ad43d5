// A simulated data centre for the tests of `ashlar cluster autoscale`.
#pragma once

#include <string>
#include <vector>

#include "autoscale/next_step.h"

namespace ashlar::cli::autoscale {

using Kind = Step::Kind;

/// A data centre `east` of members named east-1 and so on, each in a rack of its own.
struct East {
    explicit East(std::int32_t members) {
        for (std::int32_t i = 1; i <= members; ++i) add("east-" + std::to_string(i), true);
        seen.advice.resize(1);
        seen.advice[0].datacentre = "east";
        set_advice("steady", members, members);
    }
    thrift::NodeStanding& add(const std::string& name, bool member) {
        thrift::NodeStanding& node = seen.nodes.emplace_back();
        node.name = name;
        node.state = "alive";
        node.datacentre = "east";
        node.rack = "r" + std::to_string(seen.nodes.size());
        node.member = member;
        if (!member) seen.advice[0].waiting.push_back(name);
        return node;
    }
    void set_advice(const char* state, std::int32_t have, std::int32_t wanted) {
        seen.advice[0].state = state;
        seen.advice[0].have = have;
        seen.advice[0].wanted = wanted;
    }
    Seen seen;
};

inline std::string sentences(const std::vector<Step>& steps) {
    std::string out;
    for (const Step& step : steps) out += step.sentence + "\n";
    return out;
}

inline const Rules growing{.most = 9, .adds = true};

}  // namespace ashlar::cli::autoscale
