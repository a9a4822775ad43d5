// What everything that makes memtables and table files needs: the disk, the joiner, the tuning, the next file's number.
//
// One per engine; its parts are immutable or atomic, so loop and lanes share it.
#pragma once

#include <atomic>
#include <cstdint>

#include "ashlar/host.h"
#include "block_cache.h"
#include "index_cache.h"
#include "memtable.h"
#include "sync_guard_disk.h"
#include "tuning.h"

namespace ashlar::lsm {

struct EngineContext {
    EngineContext(Host& host, const Tuning& t)
        : disk(host.disk()),
          joiner(host.joiner()),
          log(host.log()),
          disk_size(host.meter().counter("disk_size_bytes")),
          tuning(t),
          cache(t.block_cache_bytes, t.block_bytes),
          index_cache(std::make_shared<IndexCache>(t.index_cache_bytes)),
          spare(std::make_shared<ArenaPool>(t.memtable_bytes)) {}

    std::shared_ptr<Memtable> make_memtable(std::uint64_t first_segment, Sequence first) const {
        return std::make_shared<Memtable>(tuning.memtable_bytes, first_segment, first, spare);
    }

    SyncGuardDisk disk;
    const Joiner& joiner;
    Log& log;
    const Meter::Counter& disk_size;  ///< as the host measures it; 0: not known
    const Tuning tuning;
    std::uint64_t directory = 0;  ///< set once, before anything is shared
    std::atomic<std::uint64_t> next_file{1};
    /// The number of open SSTables that have ever been found damaged, worn or unreadable. While it is 0, nobody has to
    /// search for them.
    const std::shared_ptr<std::atomic<std::size_t>> troubled_files = std::make_shared<std::atomic<std::size_t>>(0);
    BlockCache cache;
    const std::shared_ptr<IndexCache> index_cache;
    const std::shared_ptr<ArenaPool> spare;  ///< snapshots may keep a memtable longer than the engine lives
};

}  // namespace ashlar::lsm
