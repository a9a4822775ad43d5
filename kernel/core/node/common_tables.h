// Keeps a table out of the cluster metadata if some member lacks its conflict resolver. Event loop only.
//
// A resolver is installed node by node, so the nodes may have different ones. If a node was down when a table was
// created and lacks its resolver, it keeps its current metadata, serves the other tables and reports the problem.
#pragma once

#include "ledger/agreed.h"
#include "member/members.h"

namespace ashlar::node {

/// Returns the names of the conflict resolvers that these tables use.
member::Resolvers resolvers_of(const std::vector<port::Table>& tables);

/// Fails with unsupported, naming the nodes, if a member of `next` lacks a table's resolver or has it in another
/// format. It checks only new resolvers and new members, and skips members that are force-removed or unknown to gossip.
Result<void> check_resolvers(const ledger::Agreed& before, const ledger::Agreed& next, const member::Members& members);

}  // namespace ashlar::node
