// The ring with its claims cut where the data lies, for partitioners that keep the order of keys. Pure.
//
// Keys as people choose them begin alike, so one claim can hold all of them. A plan can give a node its share of that
// only if the claim is cut by what it holds, not by its tokens.
#pragma once

#include <vector>

#include "ashlar/partitioner.h"
#include "balance/load_survey.h"
#include "balance/ring_plan.h"

namespace ashlar::balance {

/// Whether tokens rise with the keys. Then data is where people put it.
bool keeps_order(const Partitioner& partitioner);

struct CutRing {
    Ring ring;
    std::vector<std::uint64_t> bytes;  ///< of one copy of each piece; none: nobody says
};
/// By what the member says that has most of a claim: others may lack some of it.
CutRing cut_by_data(const Ring& ring, const std::vector<MeasuredNode>& measured);

/// Cuts the claims of a ring further, at ascending tokens. What was cut has no owner any more, so that the partitioner
/// deals it anew: all pieces of it were on the same few nodes.
void add_cuts(Ring& ring, const std::vector<Token>& cuts);
/// From now on the edit cuts the ring there, and deals the pieces by their bytes.
void deal_by_data(RingEdit& edit, const CutRing& cut);

}  // namespace ashlar::balance
