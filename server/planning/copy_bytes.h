// Estimates the size of each table from the sizes that the members report. The functions are pure.
#pragma once

#include "balance/load_survey.h"
#include "server/planning/plan_figures.h"

namespace ashlar::server {

/// The assumed rate at which a node receives data while it serves clients. It is used only to estimate durations.
inline constexpr std::uint64_t bytes_a_second = 30'000'000;

/// Estimates the size of one copy of each table. The size that each member reports is extrapolated from its share of
/// the ring. The median of these is used, because some members may still be receiving data and others may still hold
/// data that has moved away. Tables that no member reports are omitted.
CopyBytes copy_bytes(const balance::PlacedTables& placed, const DataSpread& spread,
                     const std::vector<balance::MeasuredNode>& measured);

/// Returns `ppm` parts per million of `bytes`.
std::uint64_t part_of(std::uint64_t bytes, std::uint32_t ppm);

}  // namespace ashlar::server
