// Changes the members of a ring whose number of partitions was doubled.
//
// Doubling leaves runs of neighbouring partitions with one owner. A preference list skips the rest of a run, so a
// node's data is no longer proportional to the number of its partitions: the first of a run attracts far more replicas.
// This planner therefore counts the replicas that each node holds, and hands over whole runs or parts of them until the
// counts follow the capacities.
#pragma once

#include <cstdint>

#include "ashlar/partitioner.h"
#include "neighbours.h"

namespace ashlar::equal_partitions {

/// Whether a ring has so many runs that counting a node's partitions would misjudge its share of the data.
bool has_runs(const Ring& ring, std::uint32_t window);

/// Returns the next owners of the partitions of `request.current`, as indices into `request.members`. More than
/// `window` members must have capacity.
Owners deal_runs(const PlanRequest& request, std::uint32_t window);

}  // namespace ashlar::equal_partitions
