// The components of a node that its modules may use. The references are valid for as long as the node exists.
#pragma once

#include "balance/ring_mover.h"
#include "handoff/hints.h"
#include "node/node.h"
#include "repair/bad_block_repair.h"
#include "repair/engine_maintenance.h"
#include "repair/scheduler/anti_entropy.h"
#include "request/admin/setting_changes.h"
#include "request/coordinator/coordinator.h"

namespace ashlar::node {

struct Services {
    const Parts& parts;
    StorageEngine& engine;  ///< Use this instead of `parts.engine`, so that the Merkle trees see every change.
    port::Works& works;
    ledger::Changes& changes;
    access::Guard& guard;
    member::Members& members;
    const tables::Health& health;
    tables::Catalogue& catalogue;
    const ring::Replicators& replicators;
    const tables::MissingRanges& missing;
    repair::EngineMaintenance& maintenance;
    repair::AntiEntropy& anti_entropy;
    const repair::BadBlockRepair& block_repair;
    const balance::RingMover& ring_mover;
    balance::LoadSurvey& load_survey;
    repair::HashTrees& forest;
    repair::RangeHashes& range_hashes;
    const handoff::Hints& hints;
    request::SlowRequests& slow_requests;
    request::Coordinator& coordinator;
    request::SettingChanges& setting_changes;
};

}  // namespace ashlar::node
