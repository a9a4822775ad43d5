#include "server/modules/operator_modules.h"

#include "node/internals.h"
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
Module& attach(node::Node& node, Arguments&&... arguments) {
    auto module = std::make_unique<Module>(std::forward<Arguments>(arguments)...);
    Module& attached = *module;
    node.attach(std::move(module));
    return attached;
}

}  // namespace

OperatorModules::OperatorModules(node::Node& node, Disk* files)
    : ring_view(node.metadata().changes, node.peers().members, node.metadata().replicators) {
    const node::Environment environment = node.environment();
    const node::Metadata metadata = node.metadata();
    const node::Peers peers = node.peers();
    const node::Storage storage = node.storage();
    const node::Controls controls = node.controls();
    auto& watch = attach<CapacityWatch>(node, metadata.changes, peers.members, metadata.replicators, environment.log);
    capacity = &watch;
    const auto& removals = attach<ForcedRemovals>(node, environment, metadata, peers, files);
    attach<RingChanges>(node, controls.ring_mover, controls.load_survey, watch, removals, metadata);
    attach<KeyExplain>(node, environment, metadata, peers, storage);
    attach<Checkpoints>(node, environment, metadata, peers, storage);
    attach<UsageExchange>(node, environment, metadata, peers, storage, controls);
    attach<RecordWrites>(node, metadata, node.calls(), controls.setting_changes);
    mirror_lags = &attach<LagWatch>(node, metadata, peers, node.reads());
    stop_check = &attach<StopCheck>(node, metadata, peers, storage, controls);
    jobs = &attach<AdminJobs>(node, metadata, storage, controls);
    const auto& slow = attach<SlowLog>(node, environment, metadata, peers, node.calls().slow_requests());
    watch.explain_slowness([&slow] { return slow.recent_cause(); });
}

}  // namespace ashlar::server
