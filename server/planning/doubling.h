// Doubles the number of partitions of a ring, once or several times.
//
// Every partition is split into equal parts that stay with its node. A replicator that walks the ring and counts each
// node once then gives all parts the replicas that the whole had, so no data moves. With any other replicator, the data
// moves safely as in an ordinary rebalancing. The functions are pure.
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
