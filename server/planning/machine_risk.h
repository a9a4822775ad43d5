// What a plan does to machines that run several nodes. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/plan_figures.h"

namespace ashlar::balance {

/// Fails as check_risks does if the replicas of a key would be on fewer machines than today, with two on one of them.
/// The risk is called "few-machines".
Result<void> check_machine_spread(const PlacedTables& now, const PlacedTables& then,
                                  const std::vector<std::string>& allowed);

/// What the loss of one machine would cost afterwards. `plan`: for the names.
std::vector<std::string> machine_warnings(const PlacedTables& then, const port::RingReport& plan);

}  // namespace ashlar::balance
