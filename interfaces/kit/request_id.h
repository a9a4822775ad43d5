// The time in a request ID.
//
// Clients begin an ID with the time at which they created it, and follow that with a mark. An ID without a mark may be
// entirely random, as those of libraries before API version 7 are.
#pragma once

#include <optional>

#include "kit/copy_id.h"
#include "kit/serial_entry.h"

namespace ashlar::kit {

/// An ID without a mark is taken to begin with a time only if that time is within this distance of the clock.
inline constexpr Duration unmarked_id_span = seconds(86'400);

inline void mark_as_timed(RequestId& id) {
    id.bytes[6] = 'm';
    id.bytes[7] = 's';
}

/// Whether the ID's time can be trusted however old it is.
inline bool is_marked_as_timed(const RequestId& id) {
    return (id.bytes[6] == 'm' && id.bytes[7] == 's') || is_copy_id(id);
}

/// Returns the time at which the ID was created, or nothing if it seems to be random.
inline std::optional<WallTime> creation_time(const RequestId& id, WallTime now) {
    const WallTime time = time_of(id);
    const bool is_near = now <= time + unmarked_id_span && time <= now + unmarked_id_span;
    return is_near || is_marked_as_timed(id) ? std::optional(time) : std::nullopt;
}

}  // namespace ashlar::kit
