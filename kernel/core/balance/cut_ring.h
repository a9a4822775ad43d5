// Splits the claims of a ring according to their data, for order-preserving partitioners. These functions are pure.
//
// Keys often share a prefix, so one claim can hold all of them. A plan can give each node a fair share of that data
// only if the claim is split by its contents rather than into equal token ranges.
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
    std::vector<std::uint64_t> bytes;  ///< The size of one copy of each claim, or empty if no member reported any data.
};
/// Splits each claim as reported by the member that holds the most of it, because other members may lack some data.
CutRing cut_by_data(const Ring& ring, const std::vector<MeasuredNode>& measured);

/// Splits the claims of a ring at these ascending tokens. The pieces lose their owner, so that the partitioner assigns
/// them again instead of leaving them all on the same few nodes.
void add_cuts(Ring& ring, const std::vector<Token>& cuts);
/// Makes the edit split the ring as `cut` does, and assign the pieces by their size.
void deal_by_data(RingEdit& edit, const CutRing& cut);

}  // namespace ashlar::balance
