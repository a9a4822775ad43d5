// The descriptor of storage_engine/rocksdb.
#include "ashlar/plugin.h"

#include "ashlar/version.h"
#include "engine.h"
#include "tuning.h"

namespace {

constexpr ashlar::Resource rocksdb_resources[]{
    {"block_cache_bytes", ashlar::Resource::Kind::memory, 1, 30},
    {"memtable_bytes", ashlar::Resource::Kind::memory, ashlar::rocks::max_frozen_memtables + 1, 25},
    {"disk_reserve_bytes", ashlar::Resource::Kind::disk_reserve}};

}  // namespace

// The engine does not declare own_threads. The library does keep one timer thread, but all that the thread does is
// flush RocksDB's info log, which is discarded.
ASHLAR_PLUGIN(storage_engine, ashlar::StorageEngine, "rocksdb", ASHLAR_VERSION, "Keeps the data in RocksDB.",
              ashlar::deterministic | ashlar::persistent, ashlar::rocks::setting_specs, ashlar::rocks::make_engine,
              rocksdb_resources)
