// The files of a checkpoint whose engine has none of its own: all entries, in the engine's order
// (docs/internals/disk.md, Backups).
//
// Each file holds one sixteenth of the tokens, so that a file whose entries have not changed has the same bytes in the
// next backup. Blocking: worker threads only.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"

namespace ashlar::backup {

/// Writes what `snapshot` holds into files of the new directory. Fails with closed once `cancelled` is set.
Result<void> write_entry_files(Disk& disk, const std::string& directory, const Snapshot& snapshot,
                               const std::atomic<bool>& cancelled);

/// All entries of such a directory. Ends with corrupt at a damaged piece; the next call goes on behind it.
Result<std::unique_ptr<Cursor>> read_entry_files(Disk& disk, const std::string& directory);

}  // namespace ashlar::backup
