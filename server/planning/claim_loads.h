// What the members' counts mean for claims: the load that would move with each. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "balance/load_survey.h"

namespace ashlar::balance {

struct ClaimLoads {
    std::vector<ClaimLoad> loads;           ///< one for each claim; requests a minute
    std::vector<std::uint64_t> partitions;  ///< one for each claim, too: what its owners serve together
    std::vector<std::uint64_t> copies;      ///< and the bytes of one copy; 0 in all: nobody said
    std::uint64_t requests = 0;             ///< of all, a minute
    std::vector<NodeId> unknown;            ///< members that did not say, or have just started
};

/// Where keys live, by the table with most replicas.
struct KeyOwners {
    const Ring& ring;
    const Replicator& replicator;
    Replication replication;
    std::shared_ptr<const ring::PreferenceLists> known{};  ///< nullptr: they have to be computed

    std::shared_ptr<const ring::PreferenceLists> lists() const {
        return known != nullptr ? known : ring::PreferenceLists::of(replicator, ring, replication);
    }
};

/// Whichever nodes served a partition's requests, its present owners share them evenly, so that a plan counts as soon
/// as it is carried out. Each has them for the first claim of its own from there on, as preference lists go. An owner
/// without figures counts as the others on average.
ClaimLoads claim_loads(const KeyOwners& owners, const std::vector<MeasuredNode>& measured);

/// Each member's part of all load, in parts of a million, if `owners` had the partitions of the ring `measured`.
std::map<NodeId, std::uint32_t> load_shares(const KeyOwners& owners, const Ring& measured, const ClaimLoads& loads);

}  // namespace ashlar::balance
