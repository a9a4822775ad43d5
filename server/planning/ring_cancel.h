// Plans `ashlar cluster cancel`. It reverts the rebalancing, but not the changes to tables that were made meanwhile.
#pragma once

#include "balance/ring_plan.h"

namespace ashlar::server {

/// Plans the cancellation of the running rebalancing. The target is the ring from before the first running plan, with
/// its replicator, and without the nodes that were force-removed since. Tables keep a replication that was altered
/// meanwhile, unless altering one table is all that the rebalancing does. Fails with conflict if there is nothing to
/// cancel.
Result<balance::WantedRing> plan_back(const ledger::Agreed& state, const Partitioner& partitioner,
                                      const ring::Replicators& replicators);

}  // namespace ashlar::server
