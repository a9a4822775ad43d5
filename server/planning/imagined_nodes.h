// Nodes that do not exist yet, or that might leave, to see what a ring would be like with another number of them. Pure.
#pragma once

#include <cstdint>

#include "balance/ring_plan.h"

namespace ashlar::balance {

/// Adds so many nodes and lets so many leave, so that the racks stay as even as they can. New ones are as large as the
/// others in their rack, and numbered from 1, which no real node is. Fails with invalid_request if nobody would be
/// left.
Result<void> imagine(const Ring& ring, std::uint32_t joining, std::uint32_t leaving, RingEdit& edit);

/// "new1", or nothing for a node that exists.
std::string imagined_name(const RingEdit& edit, NodeId node);

}  // namespace ashlar::balance
