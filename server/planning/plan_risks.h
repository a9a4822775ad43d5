// What a plan must not do unless its operator says so. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/planning/only_copies.h"
#include "server/planning/plan_figures.h"

namespace ashlar::balance {

/// Fails with invalid_request, the numbers and the name of the risk that --allow takes: "few-nodes" (a table would have
/// fewer nodes than replicas), "one-rack" (all replicas of some key in one rack, though there are others), "full-disk"
/// (a disk would be more than 80 % full while data moves), "empty-datacentre" (a data centre has no node left). What is
/// as bad today is no risk of the plan.
Result<void> check_risks(const port::RingReport& report, const PlacedTables& now, const PlacedTables& then,
                         const std::vector<std::string>& allowed);

/// The same for "data-loss": `dead`, as people call them, have the only copies of these keys.
Result<void> check_loss(const std::vector<LostKeys>& lost, const std::string& dead,
                        const std::vector<std::string>& allowed);
/// And for "lost-writes": they are a majority of the owners of these keys of serial tables.
Result<void> check_last_writes(const std::vector<LostKeys>& lost, const std::string& dead,
                               const std::vector<std::string>& allowed);
/// "10.0% of table 'a', 25.0% of table 'b'"
std::string shares_text(const std::vector<LostKeys>& lost);

}  // namespace ashlar::balance
