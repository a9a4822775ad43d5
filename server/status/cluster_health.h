// Assesses the cluster's health as this node sees it, giving a value for scripts and a summary with warnings for
// operators. The functions are pure.
#pragma once

#include "node/node.h"
#include "server/inspect/refused_requests.h"
#include "server/status/admin_info.h"

namespace ashlar::server {

/// Returns the cluster's health, with a summary and warnings. `nodes` lists all known nodes, including those that are
/// not members of the ring. `own` is an additional warning about this node, and may be empty.
Verdict verdict_of(const node::Facts& facts, const RefusedRequests& refused, const std::vector<NodeStatus>& nodes,
                   const std::string& own);

/// Whether `ashlar status` on this node reports a problem.
bool names_problem(const StatusFacts& status);

}  // namespace ashlar::server
