// Moves partitions away from members whose measured load exceeds their share of the capacity.
//
// The busiest member repeatedly gives away a partition, or exchanges it for a nearby one. Each step minimises the load
// of the busier of the two members, so a few hot partitions move rather than many cold ones. The search ends when no
// member is more than 5% above its share. Cold partitions hold as much data as hot ones, so every member stays within
// 25% of its fair number of partitions. The spread over racks never gets worse. A node owns two partitions within
// `window` consecutive ones only if nothing else helps, and only where the load is low.
#pragma once

#include <cstdint>
#include <span>

#include "ashlar/partitioner.h"
#include "neighbours.h"

namespace ashlar::equal_partitions {

/// Changes `owners` in place. `loads` has one element for each partition.
void even_out(Owners& owners, std::span<const ClaimLoad> loads, std::span<const Member> members, std::uint32_t window);

}  // namespace ashlar::equal_partitions
