// Checks how a plan places replicas on machines that run several nodes. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/plan_figures.h"

namespace ashlar::server {

/// Fails with the risk "few-machines", in the manner of check_risks(), if a key's replicas would be on fewer machines
/// than now and two of them would share a machine.
Result<void> check_machine_spread(const balance::PlacedTables& now, const balance::PlacedTables& then,
                                  const std::vector<std::string>& allowed);

/// Returns warnings about what the loss of one machine would cost after the plan. `plan` supplies the names of the
/// machines.
std::vector<std::string> machine_warnings(const balance::PlacedTables& then, const RingReport& plan);

}  // namespace ashlar::server
