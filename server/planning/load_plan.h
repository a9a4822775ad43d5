// A plan that moves load: what it evens out, and whether that is worth the movement. Pure.
//
// What is scarcer decides. If a disk is nearly full and others are not, partitions leave it; else they leave the nodes
// that serve most requests. Where nobody says how large partitions are, they count as equally large.
#pragma once

#include "balance/ring_plan.h"
#include "port/ring_request.h"
#include "server/planning/claim_loads.h"

namespace ashlar::balance {

/// What the members say of their disks.
struct DiskUse {
    NodeId node;
    std::uint64_t used = 0;
    std::uint64_t size = 0;  ///< 0: it does not say
};

/// The edit that evens out disks or requests.
RingEdit balancing_edit(const Ring& ring, const ClaimLoads& loads, const std::vector<DiskUse>& disks);

/// Fills in loads and disks of the members before and after, and why the plan should not be carried out, if so.
void judge_balance(port::RingReport& report, const KeyOwners& now, const KeyOwners& then, const ClaimLoads& loads,
                   const std::vector<DiskUse>& disks);

}  // namespace ashlar::balance
