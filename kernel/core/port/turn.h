// The context that a component receives with each event: the current time, and the effects that it may request.
#pragma once

#include "ashlar/types.h"
#include "port/effects.h"

namespace ashlar::port {

inline constexpr Stall no_stall{};

struct Turn {
    const Now& now;
    Effects& effects;
    const Stall& stall = no_stall;  ///< The latest stall of the event loop.
};

/// Rejects an admin call or a request.
inline void refuse(const Turn& turn, Ticket ticket, Rejection rejection) {
    Failure failure(std::move(rejection));
    failure.retry_safe = failure.error.code != Code::timed_out;  // A change that timed out may have been made.
    turn.effects.refuse(ticket, failure);
}

/// A time later than any that a node will see, for timers that are not set.
inline constexpr Instant never{INT64_MAX};

}  // namespace ashlar::port
