// Attaches the modules that operators need to a node. The daemon and the simulator both use this class, so that the
// modules act in the same order in both.
#pragma once

#include "node/node.h"
#include "server/inspect/admin_jobs.h"
#include "server/planning/capacity_watch.h"
#include "server/planning/ring_view.h"

namespace ashlar::server {

class LagWatch;
class StopCheck;

/// The node owns the modules. The members here give access to their state for as long as the node exists.
struct OperatorModules {
    /// `files` is the data directory, or null if the modules should store nothing.
    explicit OperatorModules(node::Node& node, Disk* files = nullptr);

    const AdminJobs* jobs = nullptr;
    const CapacityWatch* capacity = nullptr;
    StopCheck* stop_check = nullptr;
    const LagWatch* mirror_lags = nullptr;
    CachedRingView ring_view;
};

}  // namespace ashlar::server
