// Serves a node's pages /metrics, /health, /ready and /caught-up. Use the class only on the event loop.
//
// A page is generated at most ten times a second and is otherwise served from a cache, so that requests for it cannot
// slow down clients.
#pragma once

#include <functional>
#include <string>

#include "server/http/http_server.h"
#include "server/monitoring/process_figures.h"
#include "server/status/node_info.h"

namespace ashlar::server {

/// Whether the node can answer clients now, and why or why not.
struct Readiness {
    bool ready = false;
    std::string reason;
};

/// A node is not ready while it stops, is outside the ring, cannot reach most members, or is being rebuilt. Load
/// balancers use readiness to route requests, and rolling restarts wait for it before they stop the next node.
///
/// If the node serves a table at a local consistency level, only the members in its own data centre count, because its
/// site is meant to keep working without the others.
Readiness readiness_of(const StatusFacts& status, bool stopping);

class NodePages {
public:
    /// The objects that `node` refers to must outlive the pages. `stopping` returns whether the node has been asked to
    /// stop.
    NodePages(const NodeInfo& node, const host::RequestMetrics& requests, std::function<bool()> stopping);

    /// Returns a 403 response if the user may not see the requested page.
    std::optional<HttpResponse> refusal(const HttpRequest& request) const;
    HttpResponse page(View path);

private:
    struct Made {
        HttpResponse page;
        Instant until{0};
    };
    template <class Make>
    const HttpResponse& recent(Made& made, Make make);
    HttpResponse metrics();
    HttpResponse ready() const;
    HttpResponse caught_up();

    const NodeInfo node_;
    AdminInfo info_;
    const host::RequestMetrics& requests_;
    std::function<bool()> stopping_;
    const WallTime started_;
    DescriptorCount descriptors_;
    Made metrics_;
    Made ready_;
    bool has_caught_up_ = false;
};

}  // namespace ashlar::server
