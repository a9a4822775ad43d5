// Rejects risky plans unless the operator has allowed the risk. The functions are pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "server/planning/only_copies.h"
#include "server/planning/plan_figures.h"

namespace ashlar::server {

/// Fails with invalid_request if the plan introduces a risk that is not in `allowed`. The message gives the numbers and
/// the risk's name for --allow: "few-nodes" (a table would have fewer nodes than replicas), "one-rack" (all replicas of
/// some key would be in one rack although there are others), "full-disk" (a disk would be over 80% full during the
/// rebalancing) or "empty-datacentre" (a data centre would have no nodes). A problem that the plan does not make worse
/// is not a risk.
Result<void> check_risks(const RingReport& report, const balance::PlacedTables& now, const balance::PlacedTables& then,
                         const std::vector<std::string>& allowed);

/// Returns a warning for each data centre that only the ring `then` has, because its name may be a mistake.
std::vector<std::string> new_datacentre_warnings(const Ring& now, const Ring& then);

/// Returns the nodes that a rebalancing from `now` to `then` needs: those that leave, and the old and new replicas, in
/// any table, of each token whose replicas change (balance/move_steps.h). Both must list the tables in the same order.
std::set<NodeId> nodes_needed(const balance::PlacedTables& now, const balance::PlacedTables& then);

/// Fails with the risk "data-loss" if `lost` is not empty. `dead` names the nodes that hold the only copies of these
/// keys.
Result<void> check_loss(const std::vector<LostKeys>& lost, const std::string& dead,
                        const std::vector<std::string>& allowed);
/// Fails with the risk "lost-writes" if `lost` is not empty. `dead` names the nodes that are a majority of the replicas
/// of these keys in serial tables.
Result<void> check_last_writes(const std::vector<LostKeys>& lost, const std::string& dead,
                               const std::vector<std::string>& allowed);
/// Formats the losses, as in "10.0% of table 'a', 25.0% of table 'b'".
std::string shares_text(const std::vector<LostKeys>& lost);

}  // namespace ashlar::server
