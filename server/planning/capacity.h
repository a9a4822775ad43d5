// The rules by which an operator decides how many nodes the traffic needs, and the resulting advice.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::server {

struct CapacityRules {
    std::uint32_t load_milli = 600;  ///< The target utilisation of a node, in thousandths.
    std::uint32_t disk_milli = 700;  ///< The target fill level of a disk, or of an engine's memory, in thousandths.
    std::uint32_t disk_reads = 0;    ///< The target reads per second from each node's disk, or 0 for no target.
    std::uint32_t requests = 0;      ///< The target requests per second on each node, or 0 for no target.
    std::uint32_t least = 0;         ///< The minimum number of nodes. 0 means the replication factor.
    Duration short_for = seconds(180);
    Duration ample_for = seconds(1800);
    Duration machine_time = seconds(300);  ///< How long it takes to start a node on a new machine.
    bool operator==(const CapacityRules&) const = default;
};

/// What a group of nodes can run short of. `requests` counts only if the operator has set a target for it.
enum class NodeResource : std::uint8_t { processor, disk_reads, compaction, memory, space, requests };
inline constexpr std::size_t resource_count = 6;

/// Whether the use of the resource follows the stored data instead of the traffic.
constexpr bool is_stored_data(NodeResource resource) {
    return resource == NodeResource::memory || resource == NodeResource::space;
}

/// The advice for one data centre, or for the whole cluster if its replicator ignores data centres.
struct CapacityAdvice {
    enum class State : std::uint8_t {
        steady,
        quiet,      ///< Fewer nodes would suffice, but not yet for long enough to remove one.
        ample,      ///< Fewer nodes have sufficed for CapacityRules::ample_for.
        rising,     ///< More nodes are needed, but not yet for long enough to add one.
        lacking,    ///< More nodes are needed on average, and have been for CapacityRules::short_for in total.
        moving,     ///< Rebalancing is in progress.
        blocked,    ///< A node is down, or its metrics are missing.
        no_relief,  ///< The node that was added last did not reduce the load.
        uneven,     ///< A single node or a hot key accounts for the load.
        slow,       ///< A node responds slowly although it is not busy.
    };
    State state = State::steady;
    std::string datacentre;  ///< Empty for the whole cluster.
    std::uint32_t have = 0;  ///< The number of nodes that own partitions.
    /// The advised number of nodes. It equals `have` until a shortage or a surplus has lasted long enough.
    std::uint32_t wanted = 0;
    /// Nodes are best added and removed in multiples of this number, which exceeds 1 if every rack holds a full copy.
    std::uint32_t step = 1;
    NodeResource resource = NodeResource::processor;  ///< The scarcest resource.
    std::uint32_t busy_milli = 0;
    std::string sentence;                ///< The advice as text for the operator.
    std::vector<std::string> waiting;    ///< The names of the nodes that are waiting to join.
    std::vector<std::string> removable;  ///< In the state `ample`, the nodes that could be removed.
    std::vector<std::string> down;       ///< The names of the members that are down and not force-removed.
    std::vector<std::string> leaving;    ///< The names of the members that are leaving.
    /// If set, `have` and `wanted` count machines instead of nodes, and `waiting` and `removable` name machines.
    bool counts_machines = false;
};

/// The state that `ashlar cluster autoscale` stores on a node.
struct AutoscaleNote {
    std::map<std::string, std::string> sentences;  ///< Failure messages, by CapacityAdvice::datacentre.
    Duration lasts{0};           ///< How long the messages are shown, since a dead autoscaler cannot clear them.
    std::string memory;          ///< Opaque state for the next run of the autoscaler.
    std::int64_t written_s = 0;  ///< When the note was written, by the autoscaler's clock. 0 if there is no note.
};

/// A machine name that an autoscaler is using.
struct MachineClaim {
    std::string name;
    bool is_requested = false;  ///< Otherwise the name must not be given to a new machine.
    Duration lasts{0};
};

/// Whether advice in this state is shown to an operator who did not ask for it. This excludes transient states, and
/// problems that `ashlar status` already reports, such as a node that is down.
constexpr bool is_for_operators(CapacityAdvice::State state) {
    using State = CapacityAdvice::State;
    return state == State::ample || state == State::lacking || state == State::no_relief || state == State::uneven ||
           state == State::slow;
}

}  // namespace ashlar::server
