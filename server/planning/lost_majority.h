// The accepted risks and the warnings of a plan that recovers from a lost majority (`--allow no-majority`).
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "member/members.h"
#include "server/planning/only_copies.h"

namespace ashlar::server {

/// Returns `allowed`, the names of the risks that the operator accepts. If a majority of the members is lost, no safer
/// plan exists, so the risks of losing data or of spreading replicas over too few nodes, machines, racks or data
/// centres are added. The plan then only warns about them.
std::vector<std::string> accepted_risks(const ledger::Agreed& state, const std::vector<NodeId>& dead,
                                        std::vector<std::string> allowed);

/// Returns warnings that say which keys and writes are lost. `keys` and `last_writes` come from lost_with().
std::vector<std::string> lost_data_warnings(const std::vector<LostKeys>& keys,
                                            const std::vector<LostKeys>& last_writes);

/// Returns a warning that names the last change of the cluster metadata which the surviving nodes know.
std::string lost_changes_warning(const ledger::Agreed& state, const member::Members& members,
                                 const std::vector<NodeId>& dead);

/// Returns a warning that a mirror in another cluster may hold the last copy of the data that a force-removal loses.
/// The text is empty if no table has a change feed, which a mirror needs.
std::string mirrored_tables_warning(const ledger::Agreed& state);

}  // namespace ashlar::server
