// Attaches the features that clients use to a node. The host and the simulator both call this function, so that the
// modules act in the same order in both.
#pragma once

#include "features/feed/log_files.h"
#include "node/node.h"

namespace ashlar::features {

/// Call this before any other module is attached. `feed_files` must be loaded already and must outlive the node. If it
/// is nullptr, the change logs stay in memory.
void attach_all(node::Node& node, feed::LogFiles* feed_files);

}  // namespace ashlar::features
