// Keeps out of the agreed state tables whose conflict resolver some member lacks. Loop only.
//
// A resolver is added node by node, so nodes may differ in those that they have. A node that was away when a table was
// made, and lacks its resolver, stays at the state that it has: it serves the other tables, and says so.
#pragma once

#include "ledger/agreed.h"
#include "member/members.h"

namespace ashlar::node {

/// The conflict resolvers of these tables.
member::Resolvers resolvers_of(const std::vector<port::Table>& tables);

/// Fails with unsupported, and names them, if members of the next state lack the resolver of a table, or have it in
/// another format, and one of the two is new. Whoever is given up for dead, or was not heard, is not asked.
Result<void> check_resolvers(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members);

}  // namespace ashlar::node
