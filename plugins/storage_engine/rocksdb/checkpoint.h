// Creates a checkpoint: hard links to the SSTables, and copies of the manifest and the commit log.
//
// RocksDB's own checkpoint waits for a flush, which no thread would run in the meantime.
#pragma once

#include <string>

#include "database.h"

namespace ashlar::rocks {

/// Runs on a worker thread. The checkpoint may include writes that are applied while it runs.
Result<void> write_checkpoint(Database& database, const std::string& directory);

}  // namespace ashlar::rocks
