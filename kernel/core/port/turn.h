// What every module is handed with each event: the clocks as they stand, and the effects that it may ask for.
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

/// Refuses a call of an operator.
inline void refuse(const Turn& turn, Ticket ticket, Error error) {
    Failure failure;
    failure.retry_safe = error.code != Code::timed_out;  // after a time-out a change may have been made
    failure.error = std::move(error);
    turn.effects.refuse(ticket, failure);
}

/// "Not at all": later than every moment a node will see.
inline constexpr Instant never{INT64_MAX};

}  // namespace ashlar::port
