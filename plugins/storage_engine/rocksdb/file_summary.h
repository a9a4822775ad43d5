// What the engine knows about the SSTables, as of the latest flush or compaction.
#pragma once

#include <rocksdb/db.h>

#include <array>
#include <map>
#include <string>
#include <vector>

#include "table_usage.h"

namespace ashlar::rocks {

struct FileSummary {
    static constexpr std::size_t level_count = 7;
    struct Level {
        std::uint64_t files = 0, bytes = 0;
    };
    struct File {
        std::size_t level = 0;
        std::uint64_t blocks = 0;
        bool deletes_range = false;
        rocksdb::SequenceNumber newest = 0;
    };

    /// Builds the summary without reading from the disk. No flush or compaction may run at the same time.
    static Result<FileSummary> of(rocksdb::DB& db);

    std::map<std::string, File> files;
    std::array<Level, level_count> levels;
    Usage usage;
    std::uint64_t bytes = 0, index_bytes = 0;
    /// The files whose compaction frees space: they delete a range, or consist mostly of deletions. RocksDB can mark
    /// such files itself, but it picks among them at random, which the simulator could not replay.
    std::vector<std::string> worth_compacting;
};

}  // namespace ashlar::rocks
