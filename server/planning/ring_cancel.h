// Plans `ashlar cluster cancel`. It reverts the rebalancing, but not the changes to tables that were made meanwhile.
#pragma once

#include "balance/ring_plan.h"

namespace ashlar::server {

/// Plans the cancellation of the running rebalancing. The target is the ring and replicator from before the
/// rebalancing began, without the nodes that were force-removed since. A table whose replication was altered meanwhile
/// keeps the new setting, unless that change is the only cause of the rebalancing. Fails with conflict if there is
/// nothing to cancel.
Result<balance::WantedRing> plan_back(const ledger::Agreed& state, const Partitioner& partitioner,
                                      const ring::Replicators& replicators);

}  // namespace ashlar::server
