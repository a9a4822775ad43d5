// The two interfaces that expose components of the core to modules. An ordinary feature needs only interfaces.h.
#pragma once

#include "balance/ring_mover.h"
#include "handoff/hints.h"
#include "node/interfaces.h"
#include "repair/bad_block_repair.h"
#include "repair/engine_maintenance.h"
#include "repair/scheduler/anti_entropy.h"
#include "request/admin/setting_changes.h"
#include "request/coordinator/operation/operations.h"
#include "request/coordinator/operation/request_lifecycle.h"

namespace ashlar::node {

/// The core's background components, which the admin modules use to report on background work and to start it.
struct Controls {
    ledger::Changes& changes;
    request::SettingChanges& setting_changes;
    repair::EngineMaintenance& maintenance;
    repair::AntiEntropy& anti_entropy;
    const repair::BadBlockRepair& block_repair;
    repair::HashTrees& forest;
    repair::RangeHashes& range_hashes;
    const handoff::Hints& hints;
    const balance::RingMover& ring_mover;
    balance::LoadSurvey& load_survey;
};

/// What a request::TableProtocol needs to coordinate requests and to act as a replica.
struct ProtocolParts {
    request::Operations& operations;
    request::RequestLifecycle& lifecycle;
    const tables::EpochFence& fence;
    tables::GroupCommit& syncs;
    tables::HintStore& hints;
    request::MemoryPools& memory;
    tables::MissingRanges& missing;
    ledger::Changes& changes;
    request::SettingChanges::Propose propose;
    /// Whether this node may now propose a metadata change that it has wanted since the second Instant. The first is
    /// now.
    std::function<bool(Instant, Instant)> has_turn;
};

}  // namespace ashlar::node
