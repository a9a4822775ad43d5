// Plans rings whose racks are worth something: as far as they can, the replicas of a key lie in different racks.
//
// A partitioner gives nodes as many claims as they have capacity. Where racks are of unequal size and the replicator
// takes the next nodes whatever their rack, two replicas of a key then share a rack. Such a ring is planned again, by
// what each rack may own: of N replicas in N racks or more none owns above an N-th of the claims, of N replicas in
// fewer racks none owns less; or else all racks own as much. No node gets more than twice its share for it. Pure.
#pragma once

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ring/preference_lists.h"

namespace ashlar::ring {

/// Of a ring: keys with two replicas in one rack though another rack of that data centre has none, parts of a million.
/// With `before`: racks that are new since that ring do not count, for they make nothing worse.
std::uint32_t crowded_ppm(const PreferenceLists& lists, const Ring* before = nullptr);
/// Computes the lists first, unless no data centre has several racks.
std::uint32_t crowded_ppm(const Ring& ring, const Replicator& replicator, const Replication& replication);

/// As Partitioner::plan. `replication`: of the table with most replicas.
Result<Ring> plan_over_racks(const Partitioner& partitioner, const Replicator& replicator,
                             const Replication& replication, const PlanRequest& request);

}  // namespace ashlar::ring
