// Doubles the number of partitions of a ring, once or several times. The functions are pure.
//
// Every partition is split into equal parts that stay with the same node. The usual replicators choose replicas by
// walking the ring and skipping nodes that they have already chosen. All parts then get the same replicas as the
// original partition, so no data moves. With any other replicator, the data moves safely as in an ordinary rebalancing.
#pragma once

#include <optional>
#include <string>

#include "balance/ring_plan.h"

namespace ashlar::server {

/// Fails, with the reason, unless the ring can be split into `partitions` equal partitions now.
Result<balance::WantedRing> plan_doubling(const ledger::Agreed& state, std::uint32_t partitions,
                                          const Partitioner& partitioner, const ring::Replicators& replicators);

/// Returns a warning if a ring has too few partitions for its nodes and could be doubled.
std::optional<std::string> few_partitions_warning(const Ring& ring, const Partitioner& partitioner);

}  // namespace ashlar::server
