// Serialises an HTTP response (RFC 9112).
#pragma once

#include <string>

#include "server/http/http_message.h"

namespace ashlar::server {

struct ResponseFrame {
    View date;               ///< The value of the Date header.
    bool has_body = true;    ///< False for a response to HEAD.
    bool keeps_open = true;  ///< False if the connection closes after the response.
    bool is_old = false;     ///< The client uses HTTP/1.0, which needs an explicit keep-alive header.
};

std::string response_text(const HttpResponse& response, const ResponseFrame& frame);

}  // namespace ashlar::server
