// RocksDB's file system, implemented on the host's Disk.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "commit_log.h"
#include "deferred_disk.h"

namespace ashlar::rocks {

/// A Disk has no path, so this is what RocksDB is told that its directory is called.
inline constexpr View database_path = "engine";

/// While an instance exists, this thread reads only from the page cache, and each read uses up one of `reads_left`.
class NonBlockingReads {
public:
    explicit NonBlockingReads(int& reads_left) { reads_left_ = &reads_left; }
    ~NonBlockingReads() { reads_left_ = nullptr; }
    NonBlockingReads(const NonBlockingReads&) = delete;
    NonBlockingReads& operator=(const NonBlockingReads&) = delete;

    static bool is_active() { return reads_left_ != nullptr; }
    static bool take_read() { return (*reads_left_)-- > 0; }

private:
    static inline thread_local int* reads_left_ = nullptr;
};

class HostFiles final : public rocksdb::FileSystem {
public:
    /// `on_table_write` is called for each piece of an SSTable that is written, at which time RocksDB holds no lock.
    HostFiles(Disk& disk, std::function<void()> on_table_write)
        : disk_(disk), metadata_(disk), log_(disk, metadata_), on_table_write_(std::move(on_table_write)) {}

    DeferredDisk& metadata() { return metadata_; }
    CommitLog& log() { return log_; }
    /// From now on, SSTables are written directly, because they are too many to keep in memory.
    void end_recovery() { is_recovering_ = false; }
    /// Counts the reads of single blocks. Compactions read larger pieces.
    std::uint64_t block_reads() const { return block_reads_; }
    static constexpr std::size_t compaction_read_bytes = 256 << 10;

    using Status = rocksdb::IOStatus;
    using Path = const std::string&;
    using Io = const rocksdb::IOOptions&;
    using Options = const rocksdb::FileOptions&;
    using Debug = rocksdb::IODebugContext*;

    const char* Name() const override { return "AshlarDisk"; }
    Status NewSequentialFile(Path, Options, std::unique_ptr<rocksdb::FSSequentialFile>*, Debug) override;
    Status NewRandomAccessFile(Path, Options, std::unique_ptr<rocksdb::FSRandomAccessFile>*, Debug) override;
    Status NewWritableFile(Path, Options, std::unique_ptr<rocksdb::FSWritableFile>*, Debug) override;
    Status NewDirectory(Path, Io, std::unique_ptr<rocksdb::FSDirectory>*, Debug) override;
    Status FileExists(Path, Io, Debug) override;
    Status GetChildren(Path, Io, std::vector<std::string>*, Debug) override;
    Status DeleteFile(Path, Io, Debug) override;
    Status GetFileSize(Path, Io, std::uint64_t*, Debug) override;
    Status RenameFile(Path, Path, Io, Debug) override;
    Status GetAbsolutePath(Path, Io, std::string*, Debug) override;
    Status IsDirectory(Path, Io, bool*, Debug) override;
    // The directory already exists, and the node has locked it.
    Status CreateDir(Path, Io, Debug) override { return Status::OK(); }
    Status CreateDirIfMissing(Path, Io, Debug) override { return Status::OK(); }
    Status DeleteDir(Path, Io, Debug) override { return Status::NotSupported(); }
    Status LockFile(Path, Io, rocksdb::FileLock**, Debug) override;
    Status UnlockFile(rocksdb::FileLock*, Io, Debug) override;
    Status GetFileModificationTime(Path, Io, std::uint64_t*, Debug) override { return Status::NotSupported(); }
    Status GetTestDirectory(Io, std::string*, Debug) override { return Status::NotSupported(); }

private:
    Disk& disk_;
    DeferredDisk metadata_;
    CommitLog log_;
    std::function<void()> on_table_write_;
    bool is_recovering_ = true;
    std::atomic<std::uint64_t> block_reads_ = 0;
};

}  // namespace ashlar::rocks
