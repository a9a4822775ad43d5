// The request and response types that HTTP handlers use.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "ashlar/types.h"

namespace ashlar::port {
struct User;
}

namespace ashlar::server {

/// The size limit of a request's header. It is large because browsers send all cookies for `localhost` to every port,
/// and there can be dozens of up to 4 KB each. It cannot be larger, because Boost.Beast limits a field to 64 KiB.
inline constexpr std::size_t http_header_bytes = 65'536;

/// The members are views into the connection's buffers, and are valid until the request is answered.
struct HttpRequest {
    bool is_post = false;
    View path;   ///< Begins with a slash.
    View query;  ///< The text after the question mark.
    View body;   ///< Only a POST has a body.
    // The following header fields are empty if they were not sent.
    View host;
    View origin;
    View fetch_site;  ///< The header Sec-Fetch-Site.
    View content_type;
    View authorization;
    const port::User* user = nullptr;  ///< Always set by HttpServer.
    View traceparent{};
    View user_agent{};
    View content_encoding{};
    View if_match{};
    View if_none_match{};
    View idempotency_key{};
    /// A handler that waits for long may store a function here. If the client then closes the connection or its sending
    /// side before the response, the function is called, and the handler must not answer. Always set by HttpServer.
    std::function<void()>* on_abandoned = nullptr;
    /// Raises the request's share of the buffer budget to this size, and returns false if there is no room. Always set
    /// by HttpServer.
    std::function<bool(std::size_t bytes)> reserve_memory{};
    bool is_get = false;  ///< True for HEAD too.
    Duration unread{0};   ///< How long the request waited in its socket because the event loop was stalled.
};

struct HttpResponse {
    unsigned status = 200;
    std::string body;
    std::string type = "text/plain; charset=utf-8";
    bool is_last = false;   ///< Close the connection after this response.
    std::string headers{};  ///< Additional header lines, each ending in CRLF.
};

}  // namespace ashlar::server
