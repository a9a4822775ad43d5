#include "maintenance.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "function_work.h"

namespace ashlar::rocks {
namespace {

constexpr Duration check_interval = seconds(1), retry_interval = seconds(5);
constexpr Duration max_compaction_pause = seconds(64), flush_interval = seconds(86'400);

/// Whether `time` lies within `span` before now. A future time does not, so a clock that is set back delays nothing.
bool is_recent(const std::optional<WallTime>& time, Duration span, WallTime now) {
    return time && *time <= now && now < *time + span;
}

}  // namespace

DiskReport write_log(Database& database, SyncDepth depth) {
    const auto written = database.files().log().write(depth);
    return {written ? Result<void>() : written.error(), database.disk().free_bytes()};
}

Maintenance::Maintenance(Host& host, const Tuning& tuning, std::shared_ptr<Database> database, Writer& writer)
    : joiner_(host.joiner()),
      database_(std::move(database)),
      writer_(writer),
      schedule_(tuning.sweep_interval),
      purged_entries_(host.meter().metric("ashlar_rocksdb_purged_entries_total", "Tombstones purged by sweeps.")),
      swept_bytes_(host.meter().metric("ashlar_rocksdb_swept_bytes_total", "Bytes read by sweeps.")) {}

std::unique_ptr<Work> Maintenance::next(std::uint64_t budget_bytes, WallTime now) {
    database_->clock().set(now);
    if (writer_.gate().stopped()) return nullptr;
    writer_.retirements().advance();
    if (!writer_.gate().is_blocked()) {
        if (auto work = reclaim_deleted_ranges(now)) return work;
        if (auto work = flush(now)) return work;
        if (auto work = compact(now)) return work;
    }
    if (!is_recent(reads_retried_at_, retry_interval, now) && database_->damaged_files() != 0) return retry_reads(now);
    if (!is_recent(disk_checked_at_, check_interval, now)) return start(now, nullptr, nullptr);
    return writer_.gate().is_full() ? nullptr : sweep(budget_bytes, now);
}

std::unique_ptr<Work> Maintenance::start(WallTime now, Job job, Then then) {
    struct Report {
        DiskReport disk;
        std::optional<Result<void>> job;
    };
    const auto run = [database = database_, job = std::move(job), is_blocked = writer_.gate().is_blocked()] {
        if (is_blocked) return Report{write_log(*database, SyncDepth::written), {}};
        Report report;
        DeferredDisk& metadata = database->files().metadata();
        if (job && metadata.catch_up()) report.job = job(*database);
        report.disk = {metadata.catch_up(), database->disk().free_bytes()};
        return report;
    };
    const auto finish = [this, now, then = std::move(then),
                         was_blocked = writer_.gate().is_blocked()](Report& report) -> Result<void> {
        disk_checked_at_ = now;
        // If a sync failed while this Work ran, the Work's success must not unblock writes. Only a later sync can.
        const bool is_outdated = !was_blocked && writer_.gate().is_blocked() && report.disk.outcome;
        if (!is_outdated) (void)writer_.gate().update(report.disk);
        writer_.memtables().forget_flushed();
        if (writer_.gate().stopped()) return *writer_.gate().stopped();
        if (!report.job) return {};
        lacks_space_ = !*report.job && report.job->error().code == Code::no_space;
        if (then) then(*report.job);
        return *report.job;
    };
    return make_work(run, finish);
}

/// Deletes the SSTables that lie within deleted ranges, which frees space even if there is too little for a compaction.
/// The flush that follows lets compactions remove the rest.
std::unique_ptr<Work> Maintenance::reclaim_deleted_ranges(WallTime now) {
    const std::vector<Retirements::Deletion> deletions = writer_.retirements().ready_deletions();
    if (deletions.empty()) return nullptr;
    const auto job = [deletions](Database& database) -> Result<void> {
        if (auto synced = database.files().log().write(SyncDepth::synced); !synced) return synced.error();
        for (const Retirements::Deletion& deletion : deletions) {
            if (deletion.is_rewritten) continue;
            if (auto deleted = database.delete_files_in(key_range(deletion.table, deletion.tokens)); !deleted)
                return deleted;
        }
        return {};
    };
    return start(now, job, [this, count = deletions.size()](const Result<void>& outcome) {
        if (!outcome) return;
        writer_.retirements().forget_deletions(count);
        writer_.memtables().freeze();
        compaction_pause_ = {};
    });
}

std::unique_ptr<Work> Maintenance::retry_reads(WallTime now) {
    reads_retried_at_ = now;
    const auto run = [database = database_]() -> Result<void> {
        database->disk().retry_reads();
        return {};
    };
    return make_work(run, std::identity());
}

std::unique_ptr<Work> Maintenance::flush(WallTime now) {
    // An idle node never fills its memtable, whose entries may replace much larger ones on the disk.
    if (!is_recent(flush_period_began_at_, flush_interval, now) && std::exchange(flush_period_began_at_, now))
        writer_.memtables().freeze();
    // RocksDB does not schedule a failed flush again by itself.
    if (writer_.memtables().frozen_count() != 0 && !database_->jobs().has(JobQueue::flush))
        writer_.memtables().freeze();
    if (!database_->jobs().has(JobQueue::flush)) return nullptr;
    return start(
        now, [](Database& database) { return database.run_job(JobQueue::flush); }, nullptr);
}

std::unique_ptr<Work> Maintenance::compact(WallTime now) {
    const bool has_more_space = writer_.gate().free_bytes() / 2 > free_bytes_at_failure_;
    if (is_recent(compaction_failed_at_, compaction_pause_, now) && !has_more_space) return nullptr;
    const auto then = [this, now](const Result<void>& outcome) {
        compaction_failed_at_ = now;
        free_bytes_at_failure_ = writer_.gate().free_bytes();
        compaction_pause_ =
            outcome ? Duration{} : std::clamp(compaction_pause_ + compaction_pause_, seconds(1), max_compaction_pause);
    };
    if (database_->jobs().has(JobQueue::compaction))
        return start(
            now, [](Database& database) { return database.run_job(JobQueue::compaction); }, then);

    const auto summary = database_->summary();
    for (const std::string& name : summary->worth_compacting) {
        // Skip the file while an older snapshot exists, because a compaction must keep whatever that snapshot can see.
        const bool is_needed =
            database_->property(rocksdb::DB::Properties::kNumSnapshots) != 0 &&
            database_->property(rocksdb::DB::Properties::kOldestSnapshotSequence) < summary->files.at(name).newest;
        if (!is_needed)
            return start(
                now, [name](Database& database) { return database.compact_file(name); }, then);
    }
    return nullptr;
}

std::unique_ptr<Work> Maintenance::sweep(std::uint64_t budget_bytes, WallTime now) {
    if (!sweep_) {
        if (is_recent(sweeps_checked_at_, check_interval, now)) return nullptr;
        const std::optional<TableId> table = schedule_.pick_due(writer_.usage(), now);
        if (!table) {
            sweeps_checked_at_ = now;
            return nullptr;
        }
        sweep_ = std::make_shared<Sweep>();
        sweep_->remaining.table = *table;
    }
    const auto run = [sweep = sweep_, snapshot = writer_.snapshot(), &joiner = joiner_,
                      permits = writer_.retirements().permits(sweep_->remaining.table), now,
                      budget_bytes] { return sweep->read(*snapshot, joiner, permits, now, budget_bytes); };
    const auto finish = [this, seen = writer_.applied(), deleted_ranges = writer_.deleted_ranges(),
                         read_before = sweep_->read_bytes](const Result<void>& outcome) {
        swept_bytes_.add(static_cast<std::int64_t>(sweep_->read_bytes - read_before));
        // Discard the sweep's changes if a range was deleted meanwhile, because storing them could bring deleted keys
        // back.
        if (outcome && deleted_ranges == writer_.deleted_ranges())
            purged_entries_.add(static_cast<std::int64_t>(writer_.store(*sweep_, seen)));
        if (!outcome || sweep_->is_complete) end_sweep();
        return outcome;
    };
    return make_work(run, finish);
}

void Maintenance::end_sweep() {
    schedule_.record(*sweep_);
    // If the sweep shrank the data by over 10%, flush now. Only a compaction frees that space on disk, and an idle node
    // would never get to one without the flush.
    if (sweep_->saved_bytes * 10 > sweep_->read_bytes) writer_.memtables().freeze();
    sweep_.reset();
}

}  // namespace ashlar::rocks
