// How a ring and a table's replication divide the data between the members, for people. Loop only, as the placement.
#pragma once

#include <cstdint>
#include <vector>

#include "ring/placement.h"

namespace ashlar::ring {

struct Share {
    NodeId node;
    std::uint32_t partitions = 0;   ///< that it claims
    std::uint32_t claimed_ppm = 0;  ///< parts of a million of all tokens: in these it is the first owner
    std::uint32_t held_ppm = 0;     ///< the same: of these it is an owner
};

/// One for each member, in the ring's order.
std::vector<Share> shares_of(Placement& placement);

}  // namespace ashlar::ring
