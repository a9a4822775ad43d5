// RocksDB's write-ahead log files, buffered in memory.
//
// RocksDB appends to its log, and begins a new file, on the thread that writes. That is the event loop, which may not
// call the disk. So it appends to a buffer, and write() moves the buffers to the disk on a worker thread.
#pragma once

#include <rocksdb/file_system.h>

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "ashlar/storage_engine.h"
#include "deferred_disk.h"
#include "seals.h"

namespace ashlar::rocks {

/// Returns the number of a log file, or 0 if the name is not that of a log file.
std::uint64_t log_number(const std::string& name);

class CommitLog {
public:
    struct Extent {
        std::string name;
        std::uint64_t bytes = 0;
    };

    CommitLog(Disk& disk, DeferredDisk& metadata) : disk_(disk), metadata_(metadata) {}

    /// Begins a log file in memory, without any call to the disk.
    std::unique_ptr<rocksdb::FSWritableFile> create(const std::string& name);
    std::uint64_t bytes() const;

    /// Writes all buffered records, and returns the sizes of the files. Each file is synced before the next one is
    /// created, so writes become durable in order. It fails with no_space if it may be retried, and otherwise with io.
    Result<std::vector<Extent>> write(SyncDepth depth);
    Result<void> remove(const std::string& name);

private:
    struct Segment {
        std::string name;
        Bytes buffer;                      ///< Guarded by buffer_mutex_.
        std::uint64_t bytes = 0;           ///< Guarded by buffer_mutex_.
        std::unique_ptr<SealedFile> file;  ///< This and the following members are guarded by file_mutex_.
        Bytes unwritten;
        bool is_synced = true;
    };
    class Buffer;

    Result<void> append_unwritten(Segment& segment);

    Disk& disk_;
    DeferredDisk& metadata_;
    std::mutex file_mutex_;            ///< Held across file calls, so the event loop never takes it.
    mutable std::mutex buffer_mutex_;  ///< Never held across a file call.
    std::map<std::uint64_t, std::shared_ptr<Segment>> segments_;
    Result<void> failure_;
};

}  // namespace ashlar::rocks
