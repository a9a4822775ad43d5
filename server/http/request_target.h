// Parses the target in an HTTP request line (RFC 9112, section 3.2).
#pragma once

#include <optional>
#include <string>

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
/// Decodes the percent-encoded characters that need no encoding (RFC 3986, section 6.2.2.2). The result points into
/// `path` or `buffer`.
View normalise_path(View path, std::string& buffer);
/// Whether the value of a Host header has only characters that a host and a port may have.
bool is_valid_host(View host);

}  // namespace ashlar::server
