// Computes how much of a table each member holds. Use it only on the event loop.
#pragma once

#include <cstdint>
#include <vector>

#include "tables/catalogue.h"

namespace ashlar::server {

struct Share {
    NodeId node;
    std::uint32_t partitions = 0;   ///< The number of partitions that are assigned to the member.
    std::uint32_t claimed_ppm = 0;  ///< The millionths of all tokens for which it is the first replica.
    std::uint32_t held_ppm = 0;     ///< The millionths of all tokens for which it is any replica.
};

/// Returns the shares in the order of the ring's members. Fails with unavailable before there is a ring, or with
/// not_found.
Result<std::vector<Share>> shares_of(tables::Catalogue& catalogue, View table);

}  // namespace ashlar::server
