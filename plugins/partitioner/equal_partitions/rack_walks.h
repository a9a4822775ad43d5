// Spreads the replicas of each partition over racks if the number of racks does not divide the number of partitions.
//
// Replicas are on the next distinct nodes clockwise. If three racks alternate in a ring of 1,024 partitions, then two
// neighbouring partitions must be in the same rack. If those belong to different nodes, that rack holds two of three
// replicas. The fix is to give both partitions to the same node, which a preference list counts only once. This code
// does so by exchanging partitions between nodes of that rack.
//
// The code is pure.
#pragma once

#include <cstdint>
#include <span>

#include "neighbours.h"

namespace ashlar::equal_partitions {

/// Exchanges partitions in `owners` to spread the replicas over racks. `before` has the previous owners, or is empty.
/// Exchanges among partitions that are moving anyway are preferred.
void spread_walks(Owners& owners, const Owners& before, std::span<const Member> members, std::uint32_t replicas);

}  // namespace ashlar::equal_partitions
