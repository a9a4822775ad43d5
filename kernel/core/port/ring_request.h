// An operator's request about the ring, and the answer. Plain values; nodes are named as people name them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "port/capacity.h"

namespace ashlar::port {

struct RingRequest {
    enum class Action : std::uint8_t {
        status,  ///< how far a move is
        plan,    ///< what a change would do; changes nothing
        commit,  ///< begins a planned change
        pause,
        resume,
        cancel,  ///< what has moved goes back
        advice,  ///< how many nodes the traffic needs
        note,    ///< autoscale leaves one
    };
    Action action = Action::status;
    // plan; nodes by node.name or 16 hex digits, all of a machine by kit::machine_word()
    std::vector<std::string> join;
    std::vector<std::string> leave;
    std::vector<std::string> dead;                             ///< never come back: nobody waits for them
    std::vector<std::pair<std::string, std::string>> replace;  ///< old, new
    std::vector<std::pair<std::string, std::uint32_t>> capacity;
    std::vector<std::pair<std::string, std::string>> rack;
    std::vector<std::pair<std::string, std::string>> datacentre;
    std::vector<std::pair<std::string, Replication>> replication;  ///< by table name
    std::string replicator;                                        ///< the plugin that shall place keys; empty: as now
    std::vector<std::string> allow;                                ///< risks that are taken knowingly: PlanRisk names
    bool balance = false;                                          ///< plan: move load off busy nodes, and nothing else
    std::uint32_t partitions = 0;  ///< plan: split the partitions until there are this many; 0: as now
    // plan: only to see what it would be like; nothing can be committed
    std::uint32_t imagined_join = 0;  ///< so many nodes that do not exist yet
    std::uint32_t imagined_leave = 0;
    std::uint64_t plan = 0;  ///< commit
    CapacityRules rules;     ///< advice
    AutoscaleNote note;      ///< note
};

/// What the loss of nodes or racks does.
struct Survival {
    std::uint32_t nodes = 0;  ///< any so many may be lost, and each table still serves at its own levels
    std::uint32_t racks = 0;
    std::optional<std::uint32_t> machines{};  ///< none: each node has one to itself
    bool operator==(const Survival&) const = default;
};

/// One node before and after a plan. Shares are parts of a million of one copy of all data.
struct PlannedNode {
    NodeId node;
    std::string name;
    std::string datacentre;
    std::string rack;
    std::string machine;
    std::uint32_t held_now = 0;
    std::uint32_t held_then = 0;
    std::uint32_t receives = 0;
    std::uint32_t gives = 0;
    std::uint64_t receives_bytes = 0;  ///< an estimate, as are the next two
    std::uint64_t disk_used_then = 0;
    std::uint64_t disk_bytes = 0;  ///< used and free; 0: not known
    // Of a plan that moves load: parts of a million of all requests that replicas serve, and bytes on the disk.
    std::uint32_t load_now = 0;
    std::uint32_t load_then = 0;
    std::uint64_t data_now = 0;
    std::uint64_t data_then = 0;
};

/// A key that gets most of the requests to its partition, where that has a quarter of a node's.
struct HotKeyReport {
    std::string table;
    Bytes key;
    bool cut = false;                ///< the key goes on
    std::uint32_t share_milli = 0;   ///< x 1000: of the requests to the partition
    std::uint32_t load_milli = 0;    ///< x 1000: of a node's requests, what the partition has; the highest
    std::vector<std::string> nodes;  ///< that say so, by name
};

struct RingReport {
    Epoch epoch;
    // plan
    std::uint64_t plan = 0;
    std::vector<PlannedNode> nodes;
    std::uint64_t moved_bytes = 0;
    std::uint64_t least_bytes = 0;  ///< that any plan with these shares must move
    std::uint32_t moved_milli = 0;  ///< moved over the least possible, x 1000
    std::uint64_t seconds = 0;      ///< an estimate of the time
    std::uint32_t busiest_now = 0;  ///< share of the busiest node over the mean by capacity, x 1000
    std::uint32_t busiest_then = 0;
    std::uint32_t partitions_now = 0;
    std::uint32_t partitions_then = 0;
    Survival before, during, after;
    std::vector<std::string> warnings;
    // plan, balance
    bool by_disk = false;        ///< it evens out how full the disks are, else the requests
    std::uint64_t requests = 0;  ///< that replicas served in a minute
    std::uint32_t load_busiest_now = 0;
    std::uint32_t load_busiest_then = 0;
    std::string no_gain;  ///< why nothing should move; then there is no plan
    // status, and balance
    std::vector<HotKeyReport> hot_keys;
    // status
    std::uint32_t partitions_moving = 0;
    std::uint32_t partitions_joint = 0;
    bool paused = false;
    std::string waits_for;
    std::vector<std::string> waiting;    ///< nodes that wait to be taken in, by name
    std::vector<CapacityAdvice> advice;  ///< advice
    AutoscaleNote note;
};

}  // namespace ashlar::port
