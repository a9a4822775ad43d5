// Converts the SSTables of releases up to 0.15.0 to the current format, in one pass, before the engine serves.
//
// Within one table, the old order is already the new one. The old files are therefore merged once, and each entry is
// appended to an open file of its table. After each step, one manifest edit lists the new files as far as they go,
// saves the position and removes the old files that end before it. A crash loses at most one step. Blocking.
#pragma once

#include <vector>

#include "engine_context.h"
#include "manifest.h"

namespace ashlar::lsm {

/// Refuses, before anything is changed, a migration that cannot succeed: an old file is missing, or there are too
/// few bytes or file descriptors. A migration that has begun has no way back, so it is not refused for lack of room,
/// and the files of its interrupted step are removed. `logs` and `tables` are the numbers of the files on the disk.
Result<void> prepare_migration(EngineContext& context, const Contents& contents, const std::vector<std::uint64_t>& logs,
                               const std::vector<std::uint64_t>& tables);

/// The commit log must have been flushed. The counters `lsm_migration_bytes` and `lsm_migrated_bytes` show the
/// progress.
Result<void> migrate(EngineContext& context, Manifest& manifest, Meter& meter);

}  // namespace ashlar::lsm
