#include "ashlar/plugin.h"

#include "memory.h"

namespace {

constexpr ashlar::Resource memory_resources[]{{"capacity_bytes", ashlar::Resource::Kind::memory, 1, 50}};

}  // namespace

ASHLAR_PLUGIN(storage_engine, ashlar::StorageEngine, "memory", "1.0.0",
              "Stores all data in memory and nothing on disk. Intended for caches and tests.", ashlar::deterministic,
              ashlar::memory::settings, ashlar::memory::make, memory_resources)
