// Parses the target in an HTTP request line (RFC 9112, section 3.2).
#pragma once

#include <optional>

#include "ashlar/types.h"

namespace ashlar::server {

/// The members are views into the request.
struct RequestTarget {
    View host;   ///< Includes the port. If it is empty, the Host header applies.
    View path;   ///< Begins with a slash.
    View query;  ///< The text after the question mark.
};

/// Accepts a path, or an absolute URL as proxies send it. Returns nothing for anything else.
std::optional<RequestTarget> read_target(View text);

}  // namespace ashlar::server
