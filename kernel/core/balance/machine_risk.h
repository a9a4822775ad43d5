// What a plan does to machines that run several nodes. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "balance/plan_figures.h"

namespace ashlar::balance {

/// Fails with invalid_request if nodes of one of these machines would stand in different racks: then either a rack is
/// wrong, or two machines have one name.
Result<void> check_machine_places(std::span<const Member> members, const std::vector<std::string>& machines);

/// Fails as check_risks does if the replicas of a key would be on fewer machines than today, with two on one of them.
/// The risk is called "few-machines".
Result<void> check_machine_spread(const PlacedTables& now, const PlacedTables& then,
                                  const std::vector<std::string>& allowed);

/// What the loss of one machine would cost afterwards. `plan`: for the names.
std::vector<std::string> machine_warnings(const PlacedTables& then, const port::RingReport& plan);

}  // namespace ashlar::balance
