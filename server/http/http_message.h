// A request as pages see it, and what they answer. Plain values.
#pragma once

#include <cstddef>
#include <string>

#include "ashlar/types.h"

namespace ashlar::port {
struct User;
}

namespace ashlar::host {

/// Browsers send the cookies of every program on `localhost` to every port: of some dozens, with 4 KB each at most. A
/// single field of 64 KiB is more than Boost.Beast takes.
inline constexpr std::size_t http_header_bytes = 65'536;

/// Views into the connection, valid until the request is answered.
struct HttpRequest {
    bool is_post = false;  ///< else GET or HEAD
    View path;             ///< begins with a slash
    View query;            ///< behind the question mark
    View body;             ///< of a POST
    // Headers; empty: not sent.
    View host;
    View origin;
    View fetch_site;  ///< Sec-Fetch-Site
    View content_type;
    View authorization;
    const port::User* user = nullptr;  ///< a node's server always says
};

struct HttpResponse {
    unsigned status = 200;
    std::string body;
    std::string type = "text/plain; charset=utf-8";
    bool is_last = false;   ///< the connection ends with it
    std::string headers{};  ///< more of them, each with its line end
};

}  // namespace ashlar::host
