// Checks the arguments of the call `changes`.
#pragma once

#include "features/feed/parts.h"
#include "features/feed/position.h"

namespace ashlar::feed {

/// Returns the feed position at which the call begins: the client's position, narrowed to the requested share of the
/// ring, or a new position. Fails with conflict if the client's position belongs to another feed.
Result<Position> admit_position(const Parts& parts, const tables::ServedTable& table, const port::Request& request);

}  // namespace ashlar::feed
