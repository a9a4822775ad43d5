// Doubles the number of partitions of a ring, once or several times.
//
// Every claim is split into equal parts that keep its owner. A replicator that walks the ring and counts each node once
// then gives all parts the replicas that the whole had, so no data moves. The new ring is applied like any other, and
// data does move safely with a replicator that decides otherwise. Pure.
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
