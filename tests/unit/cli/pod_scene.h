// Builds the states of a release for the tests of clients/cli/kubernetes.
#pragma once

#include <string>

#include "kubernetes/release.h"

namespace ashlar::cli::kubernetes {

inline const Release db{"db", "shop"};
inline constexpr std::int64_t ring_epoch = 7;

/// A running node that is waiting to join.
inline thrift::NodeStanding new_node(int ordinal) {
    thrift::NodeStanding out;
    out.name = db.pod(ordinal);
    out.node = "id" + std::to_string(ordinal);
    out.state = "alive";
    out.rack = "rack1";
    return out;
}

inline Nodes members(int count) {
    Nodes out;
    for (int ordinal = 0; ordinal < count; ++ordinal) {
        out.push_back(new_node(ordinal));
        out.back().member = true;
        out.back().epoch = ring_epoch;
    }
    return out;
}

/// The status of `nodes[index]`, which has left if it has an epoch but is no member.
inline thrift::StatusResponse status_at(const Nodes& nodes, std::size_t index) {
    thrift::StatusResponse out;
    out.nodes = nodes;
    out.node = nodes.at(index).node;
    out.name = nodes.at(index).name;
    out.epoch = nodes.at(index).epoch;
    out.__set_removed(out.epoch != 0 && !nodes.at(index).member);
    out.__set_handed_over(out.removed);
    return out;
}

inline StatefulSet settled_set(int replicas) {
    return {"1", replicas, replicas, replicas, true, false};
}

}  // namespace ashlar::cli::kubernetes
