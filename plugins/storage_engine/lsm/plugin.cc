// The descriptor of storage_engine/lsm.
#include "ashlar/plugin.h"
#include "ashlar/version.h"

#include "lsm.h"
#include "tuning.h"

ASHLAR_PLUGIN(storage_engine, ashlar::StorageEngine, "lsm", ASHLAR_VERSION,
              "A log-structured merge tree with a commit log, memtables, SSTables and levelled compaction.",
              ashlar::deterministic | ashlar::persistent, ashlar::lsm::setting_specs, ashlar::lsm::make_lsm)
