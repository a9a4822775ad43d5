#include "autoscale/whole_machines.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "kit/machine_word.h"

namespace ashlar::cli::autoscale {
namespace {

using Standings = std::vector<thrift::NodeStanding>;

/// Given all nodes that report the same machine name, returns those that run on the machine now. Gossip may still
/// remember the nodes of an earlier machine with that name. The result is the first of these groups that is not empty:
/// ring members, nodes waiting to join, other running nodes, and nodes that are down.
Standings present_nodes(Standings nodes) {
    const auto rank = [](const thrift::NodeStanding& node) {
        return node.member ? 0 : is_new(node) ? 1 : node.state != "down" ? 2 : 3;
    };
    const int best = rank(*std::ranges::min_element(nodes, {}, rank));
    std::erase_if(nodes, [&](const thrift::NodeStanding& node) { return rank(node) != best; });
    return nodes;
}

thrift::NodeStanding as_one(const Standings& all) {
    const Standings nodes = present_nodes(all);
    thrift::NodeStanding out = nodes.front();
    out.name = out.machine;
    out.hints_kept = out.hints_owed = 0;
    for (const thrift::NodeStanding& node : nodes) {
        if (out.state == "down") out.state = node.state;
        if (node.heard_ms_ago >= 0 && (out.heard_ms_ago < 0 || node.heard_ms_ago < out.heard_ms_ago))
            out.heard_ms_ago = node.heard_ms_ago;
        out.epoch = std::max(out.epoch, node.epoch);
        out.hints_kept += node.hints_kept;
        out.hints_owed += node.hints_owed;
        if (node.disk == "full") out.disk = node.disk;
        out.cannot_receive = out.cannot_receive || node.cannot_receive;
    }
    return out;
}

/// Whether some nodes of a new machine have not started yet. The capacity advice lists a machine as waiting to join
/// only once all of its nodes have started.
bool is_incomplete(const thrift::NodeStanding& machine, const std::vector<thrift::CapacityAdvice>& all) {
    return is_new(machine) && std::ranges::any_of(all, [&](const thrift::CapacityAdvice& advice) {
               return is_in(machine, advice.datacentre) && std::ranges::count(advice.waiting, machine.name) == 0;
           });
}

}  // namespace

WholeMachines::WholeMachines(Seen nodes) : seen_(std::move(nodes)) {
    std::map<std::string, Standings> by_machine;
    for (const thrift::NodeStanding& node : seen_.nodes)
        if (!node.machine.empty()) by_machine[node.machine].push_back(node);
    for (const auto& [machine, there] : by_machine) machines_.insert(machine);
    const auto unwrap = [this](std::string& word) {
        if (std::string machine(kit::machine_in(word)); machines_.contains(machine)) word = std::move(machine);
    };
    // Replaces node names in `names` by the name of their machine, if the list contains all members on that machine.
    // Force-removed members need not be in the list.
    const auto fold = [&by_machine](std::vector<std::string>& names, const std::vector<std::string>& down) {
        for (const auto& [machine, there] : by_machine) {
            const auto is_named = [&](const thrift::NodeStanding& node) {
                return std::ranges::count(names, node.name) != 0;
            };
            const bool is_whole =
                std::ranges::any_of(there, is_named) && std::ranges::all_of(there, [&](const auto& node) {
                    const bool is_given_up = node.state == "down" && std::ranges::count(down, node.name) == 0;
                    return !node.member || is_named(node) || is_given_up;
                });
            if (!is_whole) continue;
            for (const thrift::NodeStanding& node : there) std::erase(names, node.name);
            names.push_back(machine);
        }
    };
    for (thrift::CapacityAdvice& advice : seen_.advice) {
        for (std::string& word : advice.waiting) unwrap(word);
        for (std::string& word : advice.removable) unwrap(word);
        unwrap(advice.leave);
        const std::vector<std::string> down = advice.down;
        fold(advice.leaving, down);
        fold(advice.down, down);
    }
    std::erase_if(seen_.nodes, [](const thrift::NodeStanding& node) { return !node.machine.empty(); });
    for (const auto& [machine, there] : by_machine)
        if (auto one = as_one(there); !is_incomplete(one, seen_.advice)) seen_.nodes.push_back(std::move(one));
}

std::string WholeMachines::word_for(const std::string& name) const {
    return machines_.contains(name) ? kit::machine_word(name) : name;
}

}  // namespace ashlar::cli::autoscale
