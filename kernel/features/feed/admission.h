// Checks the arguments of the call `changes`.
#pragma once

#include "features/feed/parts.h"
#include "features/feed/position.h"

namespace ashlar::feed {

/// Returns the feed position at which the call begins. That is the client's position, restricted to the token range
/// that it has asked for, or a new position if it sent none. Fails with conflict if the position is of another feed.
Result<Position> admit_position(const Parts& parts, const tables::ServedTable& table, const port::Request& request);

}  // namespace ashlar::feed
