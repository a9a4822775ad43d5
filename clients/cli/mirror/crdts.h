// Infers the history of a counter, a set or a map from a read.
//
// The write time of such a value is that of one of the operations that it still consists of. Removing an element does
// not change that time, and an operation that another node coordinated may not change it either.
#pragma once

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

/// Whether several operations make up one of the key's values.
bool is_composite(const Entry& entry);
/// Whether the write time may be that of an earlier addition or increment than the last.
bool has_several_writers(const Entry& entry);
/// Whether the context proves that no operation of any kind has followed the one whose write time the read shows.
bool shows_last_operation(const Entry& entry);

/// What one set or map lacks compared with another.
struct Gap {
    bool is_empty() const { return missing.empty() && !has_other_values; }

    std::string missing;  ///< The missing elements and fields as the text of a value, or empty if there are none.
    bool has_other_values = false;  ///< Both maps have a counter or a register, with different values.
};

/// Returns nothing unless both keys hold one set, or both hold one map.
std::optional<Gap> gap_between(const Entry& lacking, const Entry& whole);

}  // namespace ashlar::cli::mirror
