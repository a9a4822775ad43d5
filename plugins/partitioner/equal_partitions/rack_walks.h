// Spreads the replicas of each partition over racks if the number of racks does not divide the number of partitions.
//
// Replicas are on the next distinct nodes clockwise. If three racks take turns in a ring of 1,024 partitions, two
// neighbouring partitions end up in the same rack. If they belong to two nodes, the loss of that rack takes two of
// three replicas. If they belong to one node, the following replicas are in the other racks. Nodes of the same rack
// therefore exchange partitions at that place.
//
// The code is pure.
#pragma once

#include <cstdint>
#include <span>

#include "neighbours.h"

namespace ashlar::equal_partitions {

/// `before` has the previous owners of the partitions, or is empty. Exchanges that move no additional partition are
/// preferred.
void spread_walks(Owners& owners, const Owners& before, std::span<const Member> members, std::uint32_t replicas);

}  // namespace ashlar::equal_partitions
