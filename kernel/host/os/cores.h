// node.cores: the processors on which a node runs, so that the nodes of a machine keep out of each other's caches.
#pragma once

#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::host {

/// "0-3,8" as numbers; none of an empty text. Fails with invalid_request. Pure.
Result<std::vector<unsigned>> parse_cores(View text);

/// Binds this thread, and those that it starts, to a valid list. Gives a warning for the log, or nothing: a node that
/// has moved to a smaller machine shall still start.
std::string bind_to_cores(View text);

}  // namespace ashlar::host
