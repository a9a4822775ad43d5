// The checkpoint format for an engine that has no files of its own: all entries, in the engine's order (see "Backups"
// in docs/internals/disk.md).
//
// Each file holds one sixteenth of the token range, so that a file whose entries have not changed has the same bytes in
// the next backup. The functions block, so call them only on worker threads.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"

namespace ashlar::server {

/// Writes the entries of `snapshot` to files in a new directory. Fails with closed once `cancelled` is set.
Result<void> write_entry_files(Disk& disk, const std::string& directory, const Snapshot& snapshot,
                               const std::atomic<bool>& cancelled);

/// Returns a cursor over all entries in a directory that write_entry_files() created. At a damaged block, next() fails
/// with corrupt, and the following call continues after that block.
Result<std::unique_ptr<Cursor>> read_entry_files(Disk& disk, const std::string& directory);

}  // namespace ashlar::server
