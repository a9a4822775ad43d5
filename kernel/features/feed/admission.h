// Checks the arguments of the call `changes`.
#pragma once

#include "features/feed/parts.h"
#include "features/feed/position.h"

namespace ashlar::feed {

/// Returns the position at which the call begins: the client's position, narrowed to the requested share, or a new one.
/// Fails with conflict if the position belongs to another feed.
Result<Position> admit_position(const Parts& parts, const tables::ServedTable& table, const port::Request& request);

}  // namespace ashlar::feed
