// Splits the partitions of a ring by the data in them, for order-preserving partitioners. These functions are pure.
//
// Keys often share a prefix, so one partition can hold all of them. A plan can spread that data evenly over the nodes
// only if the partition is split by its contents rather than into equal token ranges.
#pragma once

#include <vector>

#include "ashlar/partitioner.h"
#include "balance/load_survey.h"
#include "balance/ring_plan.h"

namespace ashlar::balance {

/// Whether the partitioner's tokens rise with the keys, in which case the data may be spread very unevenly.
bool keeps_order(const Partitioner& partitioner);

struct CutRing {
    Ring ring;
    std::vector<std::uint64_t> bytes;  ///< The size of one copy of each partition, or empty if none was reported.
};
/// Splits each partition into pieces of similar data size. The split points come from the member that holds the most
/// data in the partition, because the copies of other members may be incomplete.
CutRing cut_by_data(const Ring& ring, const std::vector<MeasuredNode>& measured);

/// Splits the partitions of a ring at these ascending tokens. The pieces are left unassigned, so that the partitioner
/// distributes them instead of leaving them all on the same few nodes.
void add_cuts(Ring& ring, const std::vector<Token>& cuts);
/// Adds the split points and partition sizes of `cut` to the edit, so that the plan balances the nodes by data size.
void deal_by_data(RingEdit& edit, const CutRing& cut);

}  // namespace ashlar::balance
