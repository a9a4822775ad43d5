// Decides whether this node's cluster metadata is recent enough to check tokens against. A node that has just started
// may have missed revocations while it was down. Use the class only on the event loop.
#pragma once

#include "host/event_loop/timer.h"
#include "server/status/node_info.h"

namespace ashlar::server {

class MetadataWatch {
public:
    /// The arguments must outlive this object.
    MetadataWatch(const NodeInfo& node, host::Reactor& reactor) : node_(node), timer_(reactor) {}

    /// Call this when the node begins to serve requests.
    void start() { poll(); }
    /// Whether the node has yet to hear from the other members, or to fetch what it has missed. A node that is cut off
    /// stops waiting after a few seconds. Once false, the result stays false, so later epochs interrupt nothing.
    bool is_catching_up();
    /// Whether a member that is not down has reported a newer epoch than this node has.
    bool knows_newer_epoch() const;

private:
    void poll();
    bool has_heard_all_members() const;

    const NodeInfo& node_;
    host::Timer timer_;
    int polls_ = 0;
    bool has_caught_up_ = false;
};

}  // namespace ashlar::server
