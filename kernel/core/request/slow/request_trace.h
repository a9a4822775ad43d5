// The part of an operation from which the slow log learns who sent a request, and where its time has gone.
#pragma once

#include "port/request.h"
#include "request/replica/waits.h"

namespace ashlar::request {

/// What the slow log needs to know of a client's request. Forwarded writes and the segments of a scan leave it empty.
struct Requester {
    wire::TraceId trace;
    Instant slow_after = port::never;   ///< The arrival time plus the table's `slow-ms` setting.
    std::uint32_t client = 0;           ///< See ClientNames.
    port::Call call = port::Call::get;  ///< For an item of a batch, the call of the batch.
    bool is_sampled = false;
};

struct RequestTrace {
    Requester requester;
    Waits waits;
};

}  // namespace ashlar::request
