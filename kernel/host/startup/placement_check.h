// Keeps a node from starting with a partitioner or replicator that would look for keys in other places (decision 170).
//
// Plugins do not declare which of their settings decide placement. If a setting differs from the record of the last
// run, the plugin is therefore created with both sets of settings, and the results are compared. A node without a
// record passes every check. Call the functions on the main thread.
#pragma once

#include "ashlar/partitioner.h"
#include "ashlar/storage_engine.h"
#include "host/startup/setup.h"
#include "ledger/ledger.h"

namespace ashlar::host {

/// Fails with unsupported if a plugin that has placed the node's keys has another major version now, or settings that
/// change its results. `files` is the data directory.
Result<void> check_placement(const Setup& setup, Disk& files, const ledger::State& state);

/// If the partitioner's version or settings have changed, verifies that it gives a sample of the stored keys their
/// stored tokens. This finds changes that affect only the application's own keys.
Result<void> check_stored_tokens(const Setup& setup, Disk& files, const ledger::State& state,
                                 const Partitioner& partitioner, StorageEngine& engine);

}  // namespace ashlar::host
