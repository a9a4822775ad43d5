// The request ID of a write that copies a key from another table, as mirrors and imports do.
//
// A copy reflects requests of which the receiving key has no record. Its ID tells a serial table up to which time those
// requests may be dated, so that their retries get an unknown outcome instead of being applied again. The ID consists
// of that time, as in any other ID, the letters "copied" and four random bytes. To nodes before 0.15.0, and to other
// tables, it is an ordinary ID.
#pragma once

#include <algorithm>

#include "ashlar/types.h"

namespace ashlar::kit {

inline constexpr View copy_mark = "copied";
inline constexpr std::size_t copy_mark_offset = 6;

/// A mirror dates its writes to a serial table this far ahead, so that they also cover the requests of clients whose
/// clocks are slightly fast. For this long after a copy, the key cannot tell new request IDs from earlier ones.
inline constexpr Duration mirror_lead = seconds(1);

/// Returns the ID for a copy that may reflect requests up to `until`. `ordinary` is a new request ID of 16 bytes, which
/// provides the random part.
inline Bytes copy_id(WallTime until, Bytes ordinary) {
    for (std::size_t i = 0; i < copy_mark_offset; ++i) ordinary[i] = static_cast<char>(until.us / 1000 >> (40 - 8 * i));
    return ordinary.replace(copy_mark_offset, copy_mark.size(), copy_mark);
}

inline bool is_copy_id(const RequestId& id) {
    return std::equal(copy_mark.begin(), copy_mark.end(), id.bytes.begin() + copy_mark_offset);
}

}  // namespace ashlar::kit
