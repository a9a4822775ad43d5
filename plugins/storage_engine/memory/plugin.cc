#include "ashlar/plugin.h"

#include "memory.h"

ASHLAR_PLUGIN(storage_engine, ashlar::StorageEngine, "memory", "1.0.0",
              "Stores all data in memory and nothing on disk. Intended for caches and tests.", ashlar::deterministic,
              ashlar::memory::settings, ashlar::memory::make)
