// Plans rings in which the replicas of a key lie in different racks as far as possible.
//
// A partitioner assigns partitions in proportion to node capacity. If the racks differ in size and the replicator
// ignores racks, two replicas of a key may share a rack. Such a ring is planned again with a quota for each rack. With
// N replicas and at least N racks, no rack gets more than 1/N of the partitions, and with fewer racks none gets less.
// If that does not help, all racks get equally many. No node gets more than twice what its capacity warrants.
#pragma once

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ring/preference_lists.h"

namespace ashlar::ring {

/// Returns the fraction of keys, in millionths, that have two replicas in one rack while another rack of that data
/// centre has none. Racks that are not in the ring `before` are ignored, because a new rack makes nothing worse.
std::uint32_t crowded_ppm(const PreferenceLists& lists, const Ring* before = nullptr);
/// This overload computes the preference lists itself, unless every data centre has a single rack.
std::uint32_t crowded_ppm(const Ring& ring, const Replicator& replicator, const Replication& replication);

/// Like Partitioner::plan, but spreads the replicas over racks. `replication` is that of the table with most replicas.
Result<Ring> plan_over_racks(const Partitioner& partitioner, const Replicator& replicator,
                             const Replication& replication, const PlanRequest& request);

}  // namespace ashlar::ring
