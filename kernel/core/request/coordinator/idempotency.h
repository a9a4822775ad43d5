// How a write is known again when a client repeats it with the same request id.
#pragma once

#include "request/coordinator/operation.h"
#include "request/versions/recent_requests.h"

namespace ashlar::request {

RecentRequests::Name name_of(const Operation& op);
/// What it writes: a repeated write must say the same.
std::uint64_t what_of(const Operation& op);
/// After it was stored here, as `sequence`.
void remember(RecentRequests& recent, const Operation& op, Sequence sequence, Instant now);

}  // namespace ashlar::request
