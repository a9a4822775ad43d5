// Checks that the memory budgets of an idle node, however small they are, do not make it reject a valid request.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "machine.h"

namespace ashlar::sim {

/// Gives a new key three siblings of the largest size, and reads it with every kind of request. `ask` sends a request
/// and waits for its response. Returns a complaint if a request fails.
std::optional<std::string> try_largest_requests(const port::Limits& limits,
                                                const std::function<OwnedAnswer(const OwnedOrder&)>& ask);

}  // namespace ashlar::sim
