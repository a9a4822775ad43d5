// Whether a plan would put replicas into the same rack that stand in different ones today. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/plan_figures.h"

namespace ashlar::balance {

/// Fails as check_risks does; the risk is called "fewer-racks".
Result<void> check_rack_spread(const PlacedTables& now, const PlacedTables& then,
                               const std::vector<std::string>& allowed);

}  // namespace ashlar::balance
