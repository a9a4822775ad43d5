// Implements node.cores, which pins a node to certain CPUs so that the nodes of one machine do not share CPU caches.
#pragma once

#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::host {

/// Parses a CPU list such as "0-3,8". An empty text gives an empty list. Fails with invalid_request.
Result<std::vector<unsigned>> parse_cores(View text);

/// Pins the calling thread, and the threads that it starts later, to a valid CPU list. Problems are returned as a
/// warning for the log rather than as an error, so that a node that has moved to a smaller machine still starts.
std::string bind_to_cores(View text);

}  // namespace ashlar::host
