// A response as it is sent (RFC 9112).
#pragma once

#include <string>

#include "server/http/http_message.h"

namespace ashlar::host {

struct ResponseFrame {
    WallTime date;
    bool has_body = true;    ///< false: to HEAD
    bool keeps_open = true;  ///< else the connection ends with it
    bool is_old = false;     ///< to HTTP/1.0, whose clients take a connection for ended unless they are told
};

std::string response_text(const HttpResponse& response, const ResponseFrame& frame);

}  // namespace ashlar::host
