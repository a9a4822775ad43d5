// The descriptor of storage_engine/lsm.
#include "ashlar/plugin.h"
#include "ashlar/version.h"

#include "lsm.h"
#include "tuning.h"

namespace {

// One memtable takes writes, and by default up to three wait to be flushed (frozen_max).
constexpr ashlar::Resource lsm_resources[]{{"block_cache_bytes", ashlar::Resource::Kind::memory, 1, 15},
                                           {"index_cache_bytes", ashlar::Resource::Kind::memory, 1, 15},
                                           {"memtable_bytes", ashlar::Resource::Kind::memory, 4, 25},
                                           {"disk_reserve_bytes", ashlar::Resource::Kind::disk_reserve}};

}  // namespace

ASHLAR_PLUGIN(storage_engine, ashlar::StorageEngine, "lsm", ASHLAR_VERSION,
              "A log-structured merge tree with a commit log, memtables, SSTables and levelled compaction.",
              ashlar::deterministic | ashlar::persistent | ashlar::exact_checkpoints, ashlar::lsm::setting_specs,
              ashlar::lsm::make_lsm, lsm_resources)
