// An open RocksDB database and its helper objects, shared by the engine, its snapshots and its background tasks.
#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "ashlar/storage_engine.h"
#include "file_summary.h"
#include "host_env.h"
#include "host_files.h"
#include "job_queue.h"
#include "keys.h"
#include "tuning.h"
#include "versions.h"
#include "watched_disk.h"

namespace ashlar::rocks {

struct JobCounts {
    std::atomic<std::uint64_t> flushes = 0, flushed_bytes = 0, compactions = 0, compacted_bytes = 0;
};

class Database {
public:
    /// Opens the database and replays the commit log. On a full disk it still succeeds, and postpones its changes (see
    /// DeferredDisk).
    static Result<std::shared_ptr<Database>> open(Host& host, const Tuning& tuning);
    explicit Database(Host& host);
    ~Database();

    // These methods make no blocking call unless they read blocks.

    rocksdb::DB& db() const { return *db_; }
    const rocksdb::Options& options() const { return options_; }
    WatchedDisk& disk() const { return disk_; }
    HostFiles& files() const { return *files_; }
    HostClock& clock() const { return *clock_; }
    const JobQueue& jobs() const { return jobs_; }
    const JobCounts& counts() const { return counts_; }
    const EngineFigures& replayed() const { return replayed_; }
    std::uint64_t cache_bytes() const { return cache_->GetUsage(); }
    std::uint64_t property(const std::string& name) const;
    std::shared_ptr<const FileSummary> summary() const;

    /// Reads the current state if `snapshot` is null. With `reads_left`, it never blocks (see ReadScope).
    Result<Found> get(View stored_key, const rocksdb::Snapshot* snapshot, int* reads_left = nullptr);
    /// Converts a RocksDB failure to an Error, and remembers the SSTable that it names if that file is corrupt.
    Error note_failure(const rocksdb::Status& status);
    void note_damage(const std::string& file);
    /// Counts the files that are corrupt or cannot be read.
    std::uint64_t damaged_files() const;

    // The following methods are called only by maintenance tasks, which run one at a time.

    Result<void> run_job(JobQueue::Priority priority);
    /// Compacts a file into the next level that is in use, or rewrites it if it is in the last level.
    Result<void> compact_file(const std::string& name);
    /// Deletes the SSTables that lie wholly within a range, without reading them. The range must have been deleted
    /// durably before the oldest snapshot was taken, and nothing may have been written to it since.
    Result<void> delete_files_in(const KeyRange& range);

private:
    class Listener;
    class ReplayCounter;

    void configure(Host& host, const Tuning& tuning);
    Result<void> summarise();
    Result<void> finish_job(const rocksdb::Status& status = {});
    void flush_during_compaction();

    mutable WatchedDisk disk_;
    JobQueue jobs_;
    std::shared_ptr<HostFiles> files_;
    std::shared_ptr<HostClock> clock_ = std::make_shared<HostClock>();
    HostEnv env_;
    JobCounts counts_;
    EngineFigures replayed_;
    std::shared_ptr<rocksdb::Cache> cache_;
    std::unique_ptr<ReplayCounter> replay_counter_;
    rocksdb::Options options_;
    std::unique_ptr<rocksdb::DB> db_;
    Result<void> job_outcome_;
    bool is_compacting_ = false;

    mutable std::mutex mutex_;  ///< Guards the members below, and is never held across a file call.
    std::shared_ptr<const FileSummary> summary_ = std::make_shared<FileSummary>();
    std::set<std::string> damaged_;
};

}  // namespace ashlar::rocks
