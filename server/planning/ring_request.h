// An operator's request about the ring, and its answer. Nodes appear under the names that operators use.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "port/user.h"
#include "server/planning/capacity.h"

namespace ashlar::server {

struct RingRequest {
    enum class Action : std::uint8_t {
        status,  ///< Reports the progress of rebalancing.
        plan,    ///< Computes what a change would do, without making it.
        commit,  ///< Starts a planned change.
        pause,
        resume,
        cancel,   ///< Moves the partitions back to their earlier replicas.
        advice,   ///< Reports how many nodes the traffic needs.
        note,     ///< Stores the autoscaler's note.
        targets,  ///< Makes the node advise by the autoscaler's rules.
        claims,   ///< Replaces the autoscaler's claims on machine names.
    };
    Action action = Action::status;
    // The changes to plan. A node is given by its name or its ID in hex, and a whole machine by kit::machine_word().
    std::vector<std::string> join;
    std::vector<std::string> leave;
    std::vector<std::string> dead;                             ///< The members to force-remove.
    std::vector<std::pair<std::string, std::string>> replace;  ///< Pairs of an old and a new node.
    std::vector<std::pair<std::string, std::uint32_t>> capacity;
    std::vector<std::pair<std::string, std::string>> rack;
    std::vector<std::pair<std::string, std::string>> datacentre;
    std::vector<std::pair<std::string, Replication>> replication;  ///< By table name.
    std::string replicator;                                        ///< The replicator to switch to, or empty.
    std::vector<std::string> allow;  ///< The names of the risks that the operator accepts with --allow.
    bool balance = false;            ///< Plans only to move load off busy nodes.
    std::uint32_t partitions = 0;    ///< If not 0, plans to split the partitions until there are this many.
    // The numbers of hypothetical nodes that join and leave. Such a plan cannot be committed.
    std::uint32_t imagined_join = 0;
    std::uint32_t imagined_leave = 0;
    std::uint64_t plan = 0;  ///< The ID of the plan to commit.
    /// For Action::targets, and for Action::advice, which otherwise follows the rules in use.
    std::optional<CapacityRules> rules;
    AutoscaleNote note;      ///< For Action::note. Action::targets reads only `lasts`.
    std::string autoscaler;  ///< The ID of the autoscaler that asks, if it has one.
    std::vector<MachineClaim> claims;
};

struct ChangeRing {
    RingRequest ring;
    port::Need need() const;
};

/// How many nodes, racks or machines can fail while every table still serves its default consistency levels.
struct Survival {
    std::uint32_t nodes = 0;
    std::uint32_t racks = 0;
    std::optional<std::uint32_t> machines{};  ///< Unset if every node has a machine of its own.
    bool operator==(const Survival&) const = default;
};

/// One node before and after a plan. Shares are in millionths of one copy of all data.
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
    std::uint64_t receives_bytes = 0;  ///< An estimate, as are the next two fields.
    std::uint64_t disk_used_then = 0;
    std::uint64_t disk_bytes = 0;  ///< The used plus the free space, or 0 if unknown.
    // For a balancing plan: the node's share of all replica requests in millionths, and its bytes on disk.
    std::uint32_t load_now = 0;
    std::uint32_t load_then = 0;
    std::uint64_t data_now = 0;
    std::uint64_t data_then = 0;
};

/// A key that gets most of the requests of a hot partition. A partition is hot if it gets 25% of a node's requests.
struct HotKeyReport {
    std::string table;
    Bytes key;
    bool cut = false;                ///< `key` is truncated.
    std::uint32_t share_milli = 0;   ///< The key's share of the partition's requests, in thousandths.
    std::uint32_t load_milli = 0;    ///< The partition's share of requests, in thousandths; the maximum over `nodes`.
    std::vector<std::string> nodes;  ///< The names of the nodes that report the key.
};

struct RingReport {
    Epoch epoch;
    // The results of Action::plan.
    std::uint64_t plan = 0;
    std::vector<PlannedNode> nodes;
    std::uint64_t moved_bytes = 0;
    std::uint64_t least_bytes = 0;  ///< The fewest bytes that must move for the nodes to reach their new shares.
    std::uint32_t moved_milli = 0;  ///< The ratio of `moved_bytes` to `least_bytes`, in thousandths.
    std::uint64_t seconds = 0;      ///< The estimated duration of the rebalancing.
    std::uint64_t measured_bytes_per_second = 0;  ///< The rate at which nodes last received data, or 0 if unknown.
    std::uint64_t assumed_bytes_per_second = 0;  ///< If not 0, `seconds` rests on this rate for lack of a measured one.
    /// The largest ratio, in thousandths, of a node's share of the data to the share that its capacity entitles it to.
    std::uint32_t busiest_now = 0;
    std::uint32_t busiest_then = 0;
    std::uint32_t partitions_now = 0;
    std::uint32_t partitions_then = 0;
    Survival before, during, after;
    std::vector<std::string> warnings;
    // The results of a balancing plan.
    bool by_disk = false;        ///< The plan evens out disk usage instead of requests.
    std::uint64_t requests = 0;  ///< The number of requests that replicas served in a minute.
    std::uint32_t load_busiest_now = 0;
    std::uint32_t load_busiest_then = 0;
    std::string no_gain;  ///< Why no partition should move. If it is set, there is no plan.
    // Reported by Action::status and by a balancing plan.
    std::vector<HotKeyReport> hot_keys;
    // The results of Action::status.
    std::uint32_t partitions_moving = 0;
    std::uint32_t partitions_joint = 0;
    bool paused = false;
    std::string waits_for;
    std::vector<std::string> waiting;    ///< The names of the nodes that are waiting to join.
    std::vector<CapacityAdvice> advice;  ///< The result of Action::advice.
    std::vector<MachineClaim> claims;  ///< For Action::advice and Action::claims, the claims of the other autoscalers.
    /// For the same actions, the result of ForcedRemovals::machines().
    std::set<std::string> force_removed;
    AutoscaleNote note;
};

}  // namespace ashlar::server
