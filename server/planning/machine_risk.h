// Checks how a plan places replicas on machines that run several nodes. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/plan_figures.h"

namespace ashlar::server {

/// Fails with invalid_request if the plan would put two replicas of a key on one machine, and would spread the replicas
/// over fewer machines than now. The operator can accept this risk by listing "few-machines" in `allowed`.
Result<void> check_machine_spread(const balance::PlacedTables& now, const balance::PlacedTables& then,
                                  const std::vector<std::string>& allowed);

/// Returns warnings about what the loss of one machine would cost after the plan. `plan` supplies the names of the
/// machines.
std::vector<std::string> machine_warnings(const balance::PlacedTables& then, const RingReport& plan);

}  // namespace ashlar::server
