// How large the tables are, from what the members say that they have. Pure.
#pragma once

#include "balance/load_survey.h"
#include "server/planning/plan_figures.h"

namespace ashlar::balance {

/// What a node takes in while clients are served; only for estimates of the time.
inline constexpr std::uint64_t bytes_a_second = 30'000'000;

/// One copy of each table. Each member tells by what it has and its share; the median counts, for some may be on the
/// way to have their share, and others may still have what they gave away. Nothing: nobody says.
CopyBytes copy_bytes(const PlacedTables& placed, const DataSpread& spread, const std::vector<MeasuredNode>& measured);

/// So many parts of a million.
std::uint64_t part_of(std::uint64_t bytes, std::uint32_t ppm);

}  // namespace ashlar::balance
