// What the monitoring port answers whatever the node does.
#pragma once

#include "server/http/http_server.h"

namespace ashlar::host {

inline constexpr const char* metrics_type = "text/plain; version=0.0.4; charset=utf-8";

/// `/health`, or that there is no such page.
inline HttpResponse fixed_page(View path) {
    if (path == "/health") return {200, "ok: the process is running\n"};
    return {404, "page not found: try /metrics, /health or /ready\n"};
}

}  // namespace ashlar::host
