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

/// The directory name that RocksDB is given. It is a placeholder, because a Disk has no path.
inline constexpr View database_path = "engine";

class HostFiles final : public rocksdb::FileSystem {
public:
    /// `on_table_write` is called for each piece of an SSTable that is written, at which time RocksDB holds no lock.
    HostFiles(Disk& disk, std::function<void()> on_table_write)
        : disk_(disk), metadata_(disk), log_(disk, metadata_), on_table_write_(std::move(on_table_write)) {}

    DeferredDisk& metadata() { return metadata_; }
    CommitLog& log() { return log_; }
    /// Ends recovery, during which new SSTables may wait in memory for disk space. From now on they go straight to the
    /// disk.
    void end_recovery() { is_recovering_ = false; }
    /// Counts the blocks that lookups and scans have read from the disk.
    std::uint64_t block_reads() const { return block_reads_; }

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
    Bytes options_file_;  ///< This file exists only in memory, and only while the database is being opened.
    std::atomic<std::uint64_t> block_reads_ = 0;
};

}  // namespace ashlar::rocks
