// Attaches the modules that operators need to a node. The daemon and the simulator both use this class, so that the
// modules act in the same order in both.
#pragma once

#include "node/node.h"
#include "server/inspect/admin_jobs.h"
#include "server/planning/capacity_watch.h"
#include "server/planning/ring_view.h"

namespace ashlar::mirrors {
class LagWatch;
}

namespace ashlar::server {

class StopCheck;

/// The node owns the modules. The members here give access to their state for as long as the node exists.
struct OperatorModules {
    explicit OperatorModules(node::Node& node);

    const node::AdminJobs* jobs = nullptr;
    const balance::CapacityWatch* capacity = nullptr;
    StopCheck* stop_check = nullptr;
    const mirrors::LagWatch* mirror_lags = nullptr;
    balance::CachedRingView ring_view;
};

}  // namespace ashlar::server
