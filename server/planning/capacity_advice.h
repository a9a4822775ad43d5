// Computes how many nodes a data centre or cluster needs, and explains the result in a sentence. The code is pure.
//
// The scarcest resource determines the need (capacity_need.h). Two rules bound the cost of following the traffic: the
// cluster grows only to what the average of a quarter of an hour needs, and it shrinks only within a daily budget of
// moved data. Missing measurements never cause growth, and they prevent shrinking
// (docs/internals/decisions/033-capacity-by-load.md).
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/planning/capacity.h"
#include "server/planning/capacity_history.h"
#include "server/planning/transfer_rate.h"

namespace ashlar::server {

struct CapacityNode {
    std::string name;
    std::string datacentre;
    std::string rack;
    std::string machine{};         ///< Empty if the node has a machine to itself.
    std::uint32_t capacity = 1;    ///< The node's weight in the target ring, or 0 if it is leaving.
    std::uint32_t busy_milli = 0;  ///< The utilisation in thousandths, or 0 if the node does not report it.
    /// How much of its request slots or of its latency budget the node uses, whichever is higher, in thousandths.
    std::uint32_t load_milli = 0;
    std::uint64_t data_bytes = 0;
    std::string hot_key;            ///< A description such as "'cart:7' of table orders", or empty.
    bool is_group_hot = false;      ///< Whether `hot_key` names a key group.
    bool reports_resources = true;  ///< False for nodes of 0.15.0 and earlier, which report only their processor.
    bool is_down = false;
    bool is_refused = false;  ///< The node runs, but with incompatible plugins or protocols (member/compatibility.h).
    bool is_refilled = false;
    bool is_suspect = false;
    bool has_damaged_file = false;
    bool is_stalled_by_one_key = false;  ///< Compaction cannot keep up with the writes to a single key.
    bool is_writable = true;             ///< False if the node rejects writes or its disk hangs.
};

struct CapacityGroup {
    std::string datacentre;  ///< Empty if the group is the whole cluster.
    std::uint32_t replicas = 1;
    std::vector<CapacityNode> nodes;   ///< The members, including those that are leaving.
    std::vector<std::string> waiting;  ///< New nodes of the group that are waiting to be added.
    bool moves = false;                ///< Whether partitions are moving anywhere in the cluster.
    /// If set, returns what most of this node's slow requests waited for, or an empty string if it cannot tell.
    std::function<std::string()> slow_cause{};
    TransferRate rate{};  ///< How fast a new node would receive its data.
};

/// Counts the units that own keys. A unit is normally a node. If machines run several nodes, a unit is a machine, and
/// the advice counts and names only whole machines.
std::uint32_t count_units(const CapacityGroup& group);

CapacityAdvice advise(const CapacityGroup& group, const CapacityHistory& history, const CapacityRules& rules);

}  // namespace ashlar::server
