// Estimates the size of each table and the speed of rebalancing from what the members report. The functions are pure.
#pragma once

#include "balance/load_survey.h"
#include "server/planning/plan_figures.h"
#include "server/planning/transfer_rate.h"

namespace ashlar::server {

/// Returns the median of the rates that these nodes measured when they last received data, or the assumed rate if none
/// has measured one.
TransferRate transfer_rate(const std::vector<member::MemberStatus>& nodes);

/// Sets the duration of a rebalancing whose busiest receiver has yet to get `bytes`, and the rate on which that rests.
void estimate_duration(RingReport& report, std::uint64_t bytes, const TransferRate& rate);

/// Estimates the size of one copy of each table. The size that each member reports is extrapolated from its share of
/// the ring. The median of these is used, because some members may still be receiving data and others may still hold
/// data that has moved away. Tables that no member reports are omitted.
CopyBytes copy_bytes(const balance::PlacedTables& placed, const DataSpread& spread,
                     const std::vector<balance::MeasuredNode>& measured);

/// Returns `ppm` parts per million of `bytes`.
std::uint64_t part_of(std::uint64_t bytes, std::uint32_t ppm);

}  // namespace ashlar::server
