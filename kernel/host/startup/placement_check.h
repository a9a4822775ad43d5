// Keeps a node from starting with a partitioner or replicator that would look for keys in other places (decision 170).
//
// Plugins do not declare which of their settings decide placement. If a setting differs from the record of the last
// run, the plugin is therefore created with both sets of settings, and the results are compared. The stored keys
// reveal the changes that the record cannot show. Call the functions on the main thread.
#pragma once

#include "ashlar/partitioner.h"
#include "ashlar/storage_engine.h"
#include "host/startup/setup.h"
#include "ledger/ledger.h"

namespace ashlar::host {

/// Fails with unsupported if a plugin that has placed the node's keys has another major version now, or settings that
/// change its results. `files` is the data directory.
Result<void> check_placement(const Setup& setup, Disk& files, const ledger::State& state);

/// Compares a sample of the stored keys with their stored tokens, and then brings the record up to date. Fails with
/// unsupported if no key has its token, or if the partitioner differs from the record and any key lacks its token.
/// Whatever cannot be read or written does not make it fail.
Result<void> confirm_placement(const Setup& setup, Disk& files, const ledger::State& state,
                               const Partitioner& partitioner, StorageEngine& engine, Log& log);

}  // namespace ashlar::host
