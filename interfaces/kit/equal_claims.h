// Helpers for rings whose partitions all have the same size. Only in such a ring can the number of partitions be
// doubled.
#pragma once

#include <bit>
#include <cstddef>

#include "ashlar/ring.h"

namespace ashlar::kit {

/// Returns the first token of a partition. `partitions` must be a power of two.
inline Token first_token(std::size_t partition, std::size_t partitions) {
    return partitions == 1 ? 0 : Token{partition} << (64 - std::countr_zero(partitions));
}

inline bool has_equal_partitions(const Ring& ring) {
    if (!std::has_single_bit(ring.claims.size())) return false;
    for (std::size_t i = 0; i < ring.claims.size(); ++i)
        if (ring.claims[i].first != first_token(i, ring.claims.size())) return false;
    return true;
}

}  // namespace ashlar::kit
