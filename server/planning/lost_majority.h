// The accepted risks and the warnings of a plan that recovers from a lost majority (`--allow no-majority`).
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "member/members.h"
#include "server/planning/only_copies.h"

namespace ashlar::server {

/// Returns the risks that a plan may take. With fewer than half of the voters left, no other plan is possible, so the
/// plan reports the loss of data and of failure domains instead of being refused for each.
std::vector<std::string> accepted_risks(const ledger::Agreed& state, const std::vector<NodeId>& dead,
                                        std::vector<std::string> allowed);

/// Says which keys and writes are lost. `keys` and `last_writes` come from lost_with().
std::vector<std::string> lost_data_warnings(const std::vector<LostKeys>& keys,
                                            const std::vector<LostKeys>& last_writes);

/// Says which change of the cluster metadata is the last one that the survivors know.
std::string lost_changes_warning(const ledger::Agreed& state, const member::Members& members,
                                 const std::vector<NodeId>& dead);

/// Warns that mirrors of the tables with a change feed may hold the last copy of what a force-removal loses. Returns an
/// empty text if no table has a feed.
std::string mirrored_tables_warning(const ledger::Agreed& state);

}  // namespace ashlar::server
