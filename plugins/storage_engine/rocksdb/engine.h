// A storage engine that keeps its data in RocksDB.
//
// apply() is a RocksDB merge whose operator is the table's conflict resolver. All files go through the host's Disk, and
// all background jobs run as Work, so the engine runs in the simulator and under the contract suite's injected faults.
#pragma once

#include <memory>

#include "ashlar/settings.h"
#include "ashlar/storage_engine.h"

namespace ashlar::rocks {

Result<std::unique_ptr<StorageEngine>> make_engine(Host& host, const Settings& settings);

}  // namespace ashlar::rocks
