// Helps the mirror to judge which of two copies of a counter, set or map is newer, from what a read returns.
//
// The write time of such a value is unreliable, because it comes from just one of the value's operations. Removing an
// element does not change that time, and an operation through another coordinator may not change it either.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

/// Whether the key holds a counter, a set or a map, which are built from several operations.
bool is_composite(const Entry& entry);
/// Whether several nodes have written to a counter, set or map, so that its write time may not be the latest one.
bool has_several_writers(const Entry& entry);
/// Whether the causal context proves that the value's write time is that of the very last operation on the key.
bool shows_last_operation(const Entry& entry);

/// The elements and fields that one set or map has and another lacks.
struct Gap {
    bool is_empty() const { return missing.empty() && !has_other_values; }

    std::string missing;  ///< The missing elements and fields as the text of a value, or empty if there are none.
    bool has_other_values = false;  ///< Both maps have a counter or a register, with different values.
};

/// Returns the elements and fields that are in `whole` but not in `lacking`. Returns nothing unless both entries hold a
/// single set, or both hold a single map.
std::optional<Gap> gap_between(const Entry& lacking, const Entry& whole);

}  // namespace ashlar::cli::mirror
