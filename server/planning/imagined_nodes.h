// Adds and removes hypothetical nodes, to preview the ring at another cluster size. The functions are pure.
#pragma once

#include <cstdint>

#include "balance/ring_plan.h"

namespace ashlar::server {

/// Adds `joining` hypothetical nodes and `leaving` removals to `edit`, keeping the racks as even as possible. A new
/// node gets the capacity of the others in its rack. New nodes have IDs from 1 upwards, which real nodes never have.
/// Fails with invalid_request if no node would remain.
Result<void> imagine(const Ring& ring, std::uint32_t joining, std::uint32_t leaving, balance::RingEdit& edit);

/// Returns a name such as "new1" for a hypothetical node, or an empty string for a real one.
std::string imagined_name(const balance::RingEdit& edit, NodeId node);

}  // namespace ashlar::server
