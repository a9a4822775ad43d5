// The pages of the monitoring port that do not depend on the node's state.
#pragma once

#include "server/http/http_server.h"

namespace ashlar::server {

inline constexpr const char* metrics_type = "text/plain; version=0.0.4; charset=utf-8";

/// Returns the response for `/health`, or 404 for any other path.
inline HttpResponse fixed_page(View path) {
    if (path == "/health") return {200, "ok: the process is running\n"};
    return {404, "page not found: try /metrics, /health or /ready\n"};
}

}  // namespace ashlar::server
