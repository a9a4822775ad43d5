// A one-way mirror: applies a table's change feed to a table in another cluster (docs/change_feed.md).
#pragma once

#include "follow/options.h"

namespace ashlar::cli::follow {

/// Runs until it has caught up, if that was asked for, or until a signal or a permanent failure.
Result<Done> mirror(const Options& wanted, Session& source);

}  // namespace ashlar::cli::follow
