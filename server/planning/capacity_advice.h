// How many nodes a group needs, in one sentence with its numbers. Pure.
//
// The need is the highest of what load, disks and requests ask for. It must stand for some minutes before a node is
// asked for, and longer before one may go: a step has to be worth the data that it moves. What is not known counts as
// nothing for growing, and forbids shrinking (docs/internals/decisions/033-capacity-by-load.md).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/planning/capacity_history.h"

namespace ashlar::balance {

struct CapacityNode {
    std::string name;
    std::string datacentre;
    std::string rack;
    std::string machine{};         ///< empty: it has one to itself
    std::uint32_t capacity = 1;    ///< in the wanted ring; 0: it leaves
    std::uint32_t busy_milli = 0;  ///< 0: it does not say
    std::uint32_t load_milli = 0;  ///< x 1000: 500: its clients wait too long
    std::uint64_t data_bytes = 0;
    std::string hot_key;        ///< "'cart:7' of table orders"; empty: none
    bool is_group_hot = false;  ///< `hot_key` stands for a group of keys
    bool is_down = false;
    bool is_refused = false;  ///< it runs, with other plugins or protocols (member/compatibility.h)
    bool is_refilled = false;
};

struct CapacityGroup {
    std::string datacentre;  ///< empty: the whole cluster
    std::uint32_t replicas = 1;
    std::vector<CapacityNode> nodes;   ///< members, also those that leave
    std::vector<std::string> waiting;  ///< new nodes there
    bool moves = false;                ///< partitions move, here or elsewhere
    /// If set, returns what most of this node's slow requests waited for, or an empty string if it cannot tell.
    std::function<std::string()> slow_cause{};
};

/// What has a share of the keys. Where some run several nodes these are machines, and all that the advice counts and
/// names is whole machines.
std::uint32_t count_units(const CapacityGroup& group);

/// How many nodes a load needs. `part_milli`: the targets are so much lower.
std::uint32_t capacity_needed(const CapacitySample& load, std::uint32_t have, std::uint32_t replicas,
                              const port::CapacityRules& rules, std::uint32_t part_milli = 1000);

port::CapacityAdvice advise(const CapacityGroup& group, const CapacityHistory& history,
                            const port::CapacityRules& rules);

}  // namespace ashlar::balance
