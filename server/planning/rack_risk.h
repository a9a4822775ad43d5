// Checks whether a plan would put replicas that are now in different racks into the same rack. The check is pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/plan_figures.h"

namespace ashlar::server {

/// Fails with invalid_request if the plan would spread replicas over fewer racks, unless "fewer-racks" is allowed.
Result<void> check_rack_spread(const balance::PlacedTables& now, const balance::PlacedTables& then,
                               const std::vector<std::string>& allowed);

}  // namespace ashlar::server
