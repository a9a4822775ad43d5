// Converts the members' per-partition counters into the load that would move with each virtual node of the ring. The
// code calls a virtual node a claim. The functions are pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "balance/load_survey.h"

namespace ashlar::server {

struct ClaimLoads {
    std::vector<ClaimLoad> loads;  ///< The load of each claim (virtual node), with requests counted per minute.
    /// For each claim (virtual node), the requests that all replicas of its partition serve together.
    std::vector<std::uint64_t> partitions;
    /// For each claim (virtual node), the size of one copy of its partition. All are 0 if no member reported sizes.
    std::vector<std::uint64_t> copies;
    std::uint64_t requests = 0;   ///< The requests per minute of all members.
    std::vector<NodeId> unknown;  ///< Members that did not report, or have only just started.
};

/// The replicas of every key, for the table with the highest replication factor.
struct KeyOwners {
    const Ring& ring;
    const Replicator& replicator;
    Replication replication;
    /// Cached preference lists, or null if they must be computed.
    std::shared_ptr<const ring::PreferenceLists> known{};

    std::shared_ptr<const ring::PreferenceLists> lists() const {
        return known != nullptr ? known : ring::PreferenceLists::of(replicator, ring, replication);
    }
};

/// Computes the load of each claim (virtual node).
///
/// A partition's requests are divided evenly among its current replicas, regardless of which nodes served them. The
/// result is therefore correct as soon as a rebalancing finishes. Each replica's part is charged to the claim that
/// makes that node a replica, which is the node's first claim clockwise from the partition. A replica without
/// measurements is assumed to serve the average of the other replicas.
ClaimLoads claim_loads(const KeyOwners& owners, const std::vector<balance::MeasuredNode>& measured);

/// Returns each member's share of the total load, in parts per million, under the placement `owners`. `measured` is the
/// ring on which `loads` was measured.
std::map<NodeId, std::uint32_t> load_shares(const KeyOwners& owners, const Ring& measured, const ClaimLoads& loads);

}  // namespace ashlar::server
