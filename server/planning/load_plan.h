// Builds a plan that evens out load, and decides whether the gain justifies moving data. The functions are pure.
//
// The plan balances the scarcer resource. If one disk is nearly full and others are not, partitions move off that disk.
// Otherwise they move off the nodes that serve the most requests. If no member reports partition sizes, all partitions
// are assumed to be equally large.
#pragma once

#include "balance/ring_plan.h"
#include "server/planning/claim_loads.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

/// A member's disk usage, as reported in gossip.
struct DiskUse {
    NodeId node;
    std::uint64_t used = 0;
    std::uint64_t size = 0;  ///< 0 if the member does not report its disk size.
};

/// Returns the edit that evens out either disk usage or requests.
balance::RingEdit balancing_edit(const Ring& ring, const ClaimLoads& loads, const std::vector<DiskUse>& disks);

/// Adds each member's load and disk usage before and after the plan to `report`. Sets `no_gain` to the reason if the
/// plan is not worth carrying out.
void judge_balance(RingReport& report, const KeyOwners& now, const KeyOwners& then, const ClaimLoads& loads,
                   const std::vector<DiskUse>& disks);

}  // namespace ashlar::server
