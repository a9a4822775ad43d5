// The health of the cluster as this node sees it: a value for scripts, a sentence and warnings for operators. Pure.
#pragma once

#include "node/node.h"
#include "server/status/admin_info.h"

namespace ashlar::host {

/// `nodes`: all known nodes, with their names and whether they are members of the ring. `own`: what else an operator
/// must do about this node; empty: nothing.
Verdict verdict_of(const node::Facts& facts, const request::RefusedRequests& refused,
                   const std::vector<NodeStatus>& nodes, const std::string& own);

/// Whether `ashlar status` on this node names something to mend.
bool names_problem(const StatusFacts& status);

}  // namespace ashlar::host
