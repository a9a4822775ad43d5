// Chooses the next piece of background work. Event loop only.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "database.h"
#include "sweep.h"
#include "writer.h"

namespace ashlar::rocks {

/// Writes the commit log and DeferredDisk's postponed changes, and measures the free space. Runs on a worker thread.
DiskReport write_log(Database& database, SyncDepth depth);

class Maintenance {
public:
    Maintenance(Host& host, const Tuning& tuning, std::shared_ptr<Database> database, Writer& writer);

    /// Returns the next Work, or null. `budget_bytes` limits only tombstone sweeps, because RocksDB cannot pause a
    /// flush or a compaction.
    std::unique_ptr<Work> next(std::uint64_t budget_bytes, WallTime now);
    /// Makes the next Work measure the free space, however recently that was done.
    void check_disk_soon() { disk_checked_at_.reset(); }
    /// Whether the latest flush or compaction failed for lack of space.
    bool lacks_space() const { return lacks_space_; }

private:
    using Job = std::function<Result<void>(Database&)>;
    using Then = std::function<void(const Result<void>&)>;

    /// Returns a Work that runs `job` and checks the free space. While earlier changes are still waiting for disk space
    /// (WriteGate::is_blocked()), the Work retries them instead of running the job.
    std::unique_ptr<Work> start(WallTime now, Job job, Then then);
    std::unique_ptr<Work> reclaim_deleted_ranges(WallTime now);
    std::unique_ptr<Work> retry_reads(WallTime now);
    std::unique_ptr<Work> flush(WallTime now);
    std::unique_ptr<Work> compact(WallTime now);
    std::unique_ptr<Work> sweep(std::uint64_t budget_bytes, WallTime now);
    void end_sweep();

    const Joiner& joiner_;
    std::shared_ptr<Database> database_;
    Writer& writer_;
    std::optional<WallTime> disk_checked_at_, sweeps_checked_at_, flush_period_began_at_;
    std::optional<WallTime> reads_retried_at_;

    /// A compaction that keeps failing is retried less and less often, unless more space has become free.
    WallTime compaction_failed_at_;
    Duration compaction_pause_;
    std::uint64_t free_bytes_at_failure_ = 0;
    bool lacks_space_ = false;

    SweepSchedule schedule_;
    std::shared_ptr<Sweep> sweep_;
    Meter::Counter& purged_entries_;
    Meter::Counter& swept_bytes_;
};

}  // namespace ashlar::rocks
