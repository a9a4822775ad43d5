// Decides whether a follower has seen every write although some change logs were not read. These are pure functions.
//
// Every replica that has acknowledged a write has recorded it. A follower can therefore miss an acknowledged write only
// if it lacks the logs of all replicas that acknowledged it. That is impossible if, in each partition that it follows,
// the replicas whose logs it lacks are too few to acknowledge a write by themselves.
#pragma once

#include <algorithm>
#include <span>

#include "features/feed/log_client.h"

namespace ashlar::feed {

/// The members whose records a follower may lack.
struct MissingLogs {
    std::vector<NodeId> members;     ///< Sorted.
    Epoch since{~std::uint64_t{0}};  ///< The missing records are from this epoch or later.

    /// Members must be added in ascending order.
    void add(NodeId node, Epoch from) {
        members.push_back(node);
        since = std::min(since, from);
    }
};

/// Returns the fewest replicas that form a quorum at this level in any ring that is in use. Fails if the level cannot
/// be served.
Result<std::uint32_t> smallest_quorum(ring::Placement& placement, const ring::Topology& topology, Level level);

/// Whether any partition that `position` follows may have `count` or more replicas whose records were not read. Such
/// replicas are the members in `missing`, and former members that have left the cluster.
bool may_share_partition(const MissingLogs& missing, std::size_t count, const Position& position,
                         const ledger::Agreed& state, ring::Placement& placement);

/// Whether every acknowledged write must appear in the fetched logs. That holds if the replicas whose logs are missing
/// are too few to form a quorum, and too few to satisfy the table's write consistency level.
bool covers_all_writes(std::span<const FetchedLog> logs, const Position& position, const ledger::Agreed& state,
                       tables::ServedTable& table, const ring::Topology& topology);

}  // namespace ashlar::feed
