// Changes the members of a ring whose number of partitions was doubled.
//
// Doubling leaves *runs*: neighbouring partitions with the same owner. A preference list names each node only once, so
// it skips all but the first partition of a run. A node's data is then no longer proportional to the number of its
// partitions. This planner therefore counts the replicas that each node holds, and hands over whole runs or parts of
// them until the counts follow the capacities.
#pragma once

#include <cstdint>

#include "ashlar/partitioner.h"
#include "neighbours.h"

namespace ashlar::equal_partitions {

/// Whether so many neighbouring partitions share an owner that a node's partition count no longer reflects its data.
bool has_runs(const Ring& ring, std::uint32_t window);

/// Returns the next owners of the partitions of `request.current`, as indices into `request.members`. More than
/// `window` members must have capacity.
Owners deal_runs(const PlanRequest& request, std::uint32_t window);

}  // namespace ashlar::equal_partitions
