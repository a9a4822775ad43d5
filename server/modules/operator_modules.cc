#include "server/modules/operator_modules.h"

#include "node/services.h"
#include "server/backup/checkpoints.h"
#include "server/inspect/key_explain.h"
#include "server/inspect/stop_check.h"
#include "server/mirrors/lag_watch.h"
#include "server/mirrors/record_writes.h"
#include "server/planning/ring_changes.h"
#include "server/quota/usage_exchange.h"
#include "server/slow_log/slow_log.h"

namespace ashlar::server {
namespace {

template <class Module, class... Arguments>
Module& attach(node::Node& node, Arguments&... arguments) {
    auto module = std::make_unique<Module>(arguments...);
    Module& attached = *module;
    node.attach(std::move(module));
    return attached;
}

}  // namespace

OperatorModules::OperatorModules(node::Node& node)
    : ring_view(node.services().changes, node.services().members, node.services().replicators) {
    const node::Services at = node.services();
    auto& watch = attach<CapacityWatch>(node, at.changes, at.members, at.replicators, *at.parts.log);
    capacity = &watch;
    attach<RingChanges>(node, at.ring_mover, at.load_survey, watch, at.guard);
    attach<KeyExplain>(node, at.catalogue, *at.parts.partitioner, at.engine, at.works, at.members, at.health);
    attach<Checkpoints>(node, at);
    attach<UsageExchange>(node, at);
    attach<RecordWrites>(node, at);
    mirror_lags = &attach<LagWatch>(node, at);
    stop_check = &attach<StopCheck>(node, at);
    jobs = &attach<AdminJobs>(node, at.catalogue, at.engine, at.maintenance, at.anti_entropy, at.block_repair,
                              at.missing, at.changes, at.guard);
    const auto& slow = attach<SlowLog>(node, at);
    watch.explain_slowness([&slow] { return slow.recent_cause(); });
}

}  // namespace ashlar::server
