// Attaches the features that clients use to a node. The host and the simulator both call this function, so that the
// modules act in the same order in both.
#pragma once

#include <functional>

#include "features/feed/log_files.h"
#include "node/node.h"

namespace ashlar::features {

struct Attached {
    /// Reports that nobody awaits the reply to a call any more. If the call is a follower's, it stops waiting in the
    /// node's next step. The function is valid as long as the node.
    std::function<void(port::Ticket)> abandon;
};

/// Call this before any other module is attached. `feed_files` must be loaded already and must outlive the node. If it
/// is nullptr, the change logs stay in memory.
Attached attach_all(node::Node& node, feed::LogFiles* feed_files);

}  // namespace ashlar::features
