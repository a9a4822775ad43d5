// What the first line of a request asks for (RFC 9112, 3.2).
#pragma once

#include <optional>

#include "ashlar/types.h"

namespace ashlar::host {

/// Views into the request.
struct RequestTarget {
    View host;   ///< with its port; empty: the header Host says it
    View path;   ///< begins with a slash
    View query;  ///< behind the question mark
};

/// Takes a path, and a whole address as proxies send it. Nothing: neither.
std::optional<RequestTarget> read_target(View text);

}  // namespace ashlar::host
