// Judges reads to which too few replicas have responded. `Found` is a GetResponse, a MultiGetItem or an ExistsResponse.
#pragma once

#include <algorithm>

#include "client/fault.h"

namespace ashlar::client {

/// Whether fallback nodes made up the quorum of a read. Nodes before 1.0.0 send no flag.
template <class Found>
bool is_degraded(const Found& found) {
    return found.__isset.degraded ? found.degraded : found.achieved.owners < found.achieved.needed;
}

/// Whether only fallback nodes have responded to a request.
template <class Response>
bool lacks_replicas(const Response& response) {
    return response.__isset.achieved && response.achieved.owners == 0;
}

/// Whether a node before 1.0.0 has returned a CRDT or a missing key from fallback nodes alone. Later nodes fail such a
/// read with partial_read(), and so does the caller.
template <class Found>
bool is_partial(const Found& found) {
    if (found.__isset.degraded || !lacks_replicas(found)) return false;
    if constexpr (requires { found.values; })
        return std::ranges::all_of(found.values,
                                   [](const auto& one) { return one.__isset.kind && one.kind != "plain"; });
    else
        return !found.found;
}

inline thrift::StoreError partial_read() {
    thrift::StoreError out;
    out.error_code = api.ERROR_UNAVAILABLE;
    out.detail =
        "no replica of the key is reachable, and only a replica can return a CRDT or report that a key does not exist";
    out.retry_safe = true;
    return out;
}

}  // namespace ashlar::client
