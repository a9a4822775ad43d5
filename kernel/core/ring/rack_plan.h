// Plans rings in which the replicas of a key lie in different racks as far as possible.
//
// A partitioner gives nodes claims in proportion to their capacity. If the racks differ in size and the replicator
// ignores racks, two replicas of a key then share a rack. Such a ring is planned again with a share for each rack. With
// N replicas and at least N racks, no rack owns more than 1/N of the claims, and with fewer racks none owns less. If
// that does not help, all racks get equal shares. No node gets more than twice its fair share.
#pragma once

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ring/preference_lists.h"

namespace ashlar::ring {

/// Returns the share of keys, in millionths, that have two replicas in one rack while another rack of that data centre
/// has none. Racks that were added since the ring `before` are ignored, because they make nothing worse.
std::uint32_t crowded_ppm(const PreferenceLists& lists, const Ring* before = nullptr);
/// This overload computes the preference lists itself, unless every data centre has a single rack.
std::uint32_t crowded_ppm(const Ring& ring, const Replicator& replicator, const Replication& replication);

/// Like Partitioner::plan, but spreads the replicas over racks. `replication` is that of the table with most replicas.
Result<Ring> plan_over_racks(const Partitioner& partitioner, const Replicator& replicator,
                             const Replication& replication, const PlanRequest& request);

}  // namespace ashlar::ring
