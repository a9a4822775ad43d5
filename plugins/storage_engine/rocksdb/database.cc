#include "database.h"

#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/wal_filter.h>

#include <algorithm>
#include <utility>

#include "errors.h"
#include "join_operator.h"
#include "open_with_queue.h"
#include "read_scope.h"

namespace ashlar::rocks {
namespace {

std::string base_name(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
}

Error refusal_to_start(Error cause) {
    if (cause.code == Code::corrupt)
        cause.detail += ". Restore the data directory, or empty it so that the node is rebuilt from the other replicas";
    return cause;
}

}  // namespace

/// After a failed flush or compaction, RocksDB would reject writes and recover on a thread of its own. Nothing is lost
/// when only a new SSTable could not be written, so the error is cleared, and the engine retries the job.
class Database::Listener final : public rocksdb::EventListener {
public:
    explicit Listener(Database& database) : database_(database) {}

    void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
        database_.job_outcome_ = database_.note_failure(*status);
        using enum rocksdb::BackgroundErrorReason;
        if (reason == kFlush || reason == kFlushNoWAL || reason == kCompaction) *status = rocksdb::Status::OK();
    }
    void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason, rocksdb::Status, bool* recover) override {
        *recover = false;
    }
    void OnTableFileCreated(const rocksdb::TableFileCreationInfo& file) override {
        if (!file.status.ok()) return;
        JobCounts& counts = database_.counts_;
        const bool is_compaction = file.reason == rocksdb::TableFileCreationReason::kCompaction;
        (is_compaction ? counts.compacted_bytes : counts.flushed_bytes) += file.file_size;
        counts.flushes += is_compaction ? 0 : 1;
    }

private:
    Database& database_;
};

/// Counts the log bytes replayed at startup in the metric replayed_bytes, which the node shows as its progress.
class Database::ReplayCounter final : public rocksdb::WalFilter {
public:
    ReplayCounter(EngineFigures& figures, Meter& meter)
        : figures_(figures), progress_(meter.counter("replayed_bytes")) {}
    const char* Name() const override { return "AshlarReplay"; }
    WalProcessingOption LogRecordFound(unsigned long long, const std::string&, const rocksdb::WriteBatch& batch,
                                       rocksdb::WriteBatch*, bool*) override {
        ++figures_.replayed_records;
        figures_.replayed_bytes += batch.GetDataSize();
        progress_.set(static_cast<std::int64_t>(figures_.replayed_bytes));
        return WalProcessingOption::kContinueProcessing;
    }

private:
    EngineFigures& figures_;
    Meter::Counter& progress_;
};

Database::Database(Host& host)
    : disk_(host.disk()),
      files_(std::make_shared<HostFiles>(disk_, [this] { flush_during_compaction(); })),
      env_(files_, clock_, jobs_),
      replay_counter_(std::make_unique<ReplayCounter>(replayed_, host.meter())) {}

Database::~Database() {
    if (!db_) return;
    rocksdb::CancelAllBackgroundWork(db_.get(), false);
    // RocksDB waits for its scheduled jobs when it closes, so run them here. After the cancellation they do nothing.
    while (jobs_.run(JobQueue::flush) || jobs_.run(JobQueue::compaction)) continue;
    db_.reset();
}

void Database::configure(Host& host, const Tuning& tuning) {
    cache_ = rocksdb::NewLRUCache(tuning.block_cache_bytes, 0);
    rocksdb::BlockBasedTableOptions table;
    table.block_cache = cache_;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
    // Indexes and filters are divided into partitions, which share the block cache. Only their directories stay in
    // memory.
    table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
    table.partition_filters = true;
    // ReadScope verifies checksums itself, which needs this format and one block per read. Scans use ReadAhead instead.
    table.format_version = 5;
    table.checksum = rocksdb::kXXH3;
    table.max_auto_readahead_size = 0;

    options_.env = &env_;
    options_.info_log = std::make_shared<SilentLogger>();
    options_.listeners = {std::make_shared<Listener>(*this)};
    options_.wal_filter = replay_counter_.get();
    options_.merge_operator = std::make_shared<JoinOperator>(host.joiner());
    options_.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    options_.table_properties_collector_factories = {make_usage_collectors(host.joiner(), *clock_)};
    options_.compression = tuning.compression == "lz4"    ? rocksdb::kLZ4Compression
                           : tuning.compression == "zstd" ? rocksdb::kZSTD
                                                          : rocksdb::kNoCompression;

    // The engine switches memtables and rejects writes itself (see Memtables), so disable RocksDB's own limits.
    options_.write_buffer_size = std::size_t{16} << 30;
    options_.max_write_buffer_number = 1 << 20;
    options_.level0_slowdown_writes_trigger = options_.level0_stop_writes_trigger = 1 << 20;
    options_.soft_pending_compaction_bytes_limit = options_.hard_pending_compaction_bytes_limit = 0;
    options_.arena_block_size = std::min<std::size_t>(tuning.memtable_bytes / 8, 1 << 20);
    options_.allow_concurrent_memtable_write = false;

    options_.num_levels = FileSummary::level_count;
    options_.level_compaction_dynamic_level_bytes = true;
    options_.target_file_size_base = tuning.memtable_bytes / 2;
    options_.max_bytes_for_level_base = tuning.memtable_bytes * 4;
    options_.max_compaction_bytes = tuning.memtable_bytes * 8;
    options_.compaction_readahead_size = 256 << 10;
    options_.max_manifest_file_size = tuning.memtable_bytes / 8;
    options_.ttl = 0;

    // Replay may stop at a damaged record without an error. All synced bytes of the log have been verified already
    // (seals.h), so the record can only be in the unsynced tail.
    options_.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    options_.avoid_flush_during_shutdown = true;
    // Closing a cursor on the event loop must not delete files.
    options_.avoid_unnecessary_blocking_io = true;
    // Turn off the features for which RocksDB would start threads of its own.
    options_.max_file_opening_threads = 1;
    options_.max_bgerror_resume_count = 0;
    options_.stats_dump_period_sec = options_.stats_persist_period_sec = 0;
    options_.db_host_id.clear();
    require_options_file(options_, false);
}

Result<std::shared_ptr<Database>> Database::open(Host& host, const Tuning& tuning) {
    const auto names = host.disk().list("");
    if (!names) return names.error();
    const bool is_new = std::ranges::count(*names, "CURRENT") == 0;
    std::int64_t log_bytes = 0;
    for (const std::string& name : *names) {
        if (is_new && (name.ends_with(".sst") || name.find(".log") != std::string::npos))
            return refusal_to_start(
                fail(Code::corrupt, "the file CURRENT is missing although the directory contains data files"));
        if (log_number(name) == 0) continue;
        if (const auto log = host.disk().open(name)) log_bytes += static_cast<std::int64_t>((*log)->size());
    }
    host.meter().counter("replay_bytes").set(log_bytes);

    auto database = std::make_shared<Database>(host);
    database->configure(host, tuning);
    database->options_.create_if_missing = is_new;
    const auto opened = open_with_queue(database->options_, std::string(database_path), database->jobs_, database->db_);
    if (!opened.ok()) return refusal_to_start(error_of(opened));
    database->files_->end_recovery();
    if (auto summarised = database->summarise(); !summarised) return refusal_to_start(summarised.error());

    DeferredDisk& metadata = database->files_->metadata();
    (void)metadata.sync_directory("");
    if (auto written = metadata.catch_up(); !written && (is_new || written.error().code != Code::no_space))
        return written.error();
    return database;
}

std::uint64_t Database::property(const std::string& name) const {
    std::uint64_t value = 0;
    db_->GetIntProperty(name, &value);
    return value;
}

std::shared_ptr<const FileSummary> Database::summary() const {
    const std::lock_guard lock(mutex_);
    return summary_;
}

Result<void> Database::summarise() {
    Result<FileSummary> summary = FileSummary::of(*db_);
    if (!summary) return summary.error();
    auto next = std::make_shared<const FileSummary>(std::move(*summary));
    const std::lock_guard lock(mutex_);
    std::erase_if(damaged_, [&](const std::string& name) { return !next->files.contains(name); });
    summary_ = std::move(next);
    return {};
}

Result<Found> Database::get(View stored_key, const rocksdb::Snapshot* snapshot, int* reads_left) {
    rocksdb::ReadOptions options;
    options.snapshot = snapshot;
    Found found;
    JoinOperator::joined_parts = 0;
    options.verify_checksums = false;  // The ReadScope verifies the checksums instead.
    ReadScope scope(reads_left);
    const rocksdb::Status status = scope.outcome(db_->Get(options, stored_key, &found.owned));
    if (status.IsNotFound()) return Found{};
    if (!status.ok()) return note_failure(status);
    found.state = Found::State::present;
    return found;
}

/// Finds the name of a corrupt SSTable in the error's text, which is the only place where RocksDB reports it.
Error Database::note_failure(const rocksdb::Status& status) {
    Error error = error_of(status);
    if (const std::size_t suffix = error.detail.find(".sst"); status.IsCorruption() && suffix != std::string::npos)
        note_damage(base_name(error.detail.substr(0, suffix + 4)));
    return error;
}

void Database::note_damage(const std::string& file) {
    const std::lock_guard lock(mutex_);
    if (summary_->files.contains(file)) damaged_.insert(file);
}

std::uint64_t Database::damaged_files() const {
    std::set<std::string> files = disk_.unreadable_files();
    const std::lock_guard lock(mutex_);
    files.insert(damaged_.begin(), damaged_.end());
    return files.size();
}

Result<void> Database::run_job(JobQueue::Priority priority) {
    is_compacting_ = priority == JobQueue::compaction;
    counts_.compactions += jobs_.run(priority) && priority == JobQueue::compaction ? 1 : 0;
    return finish_job();
}

Result<void> Database::compact_file(const std::string& name) {
    rocksdb::CompactionOptions options;
    options.compression = options_.compression;
    options.output_file_size_limit = options_.target_file_size_base;
    const auto known = summary();
    const std::size_t from = known->files.at(name).level;
    std::size_t level = from;
    while (level + 1 < FileSummary::level_count && known->levels[++level].files == 0) continue;
    // A file of level 0 may overlap a whole level. Stopping above a large one divides it into files that overlap less.
    if (from == 0 && level > 1 && known->levels[level].bytes > options_.max_compaction_bytes) --level;
    is_compacting_ = true;
    ++counts_.compactions;
    return finish_job(db_->CompactFiles(options, {name}, static_cast<int>(level)));
}

Result<void> Database::delete_files_in(const KeyRange& range) {
    // Skip the range if one of its files holds a range tombstone, which may also cover keys in other files.
    std::vector<rocksdb::LiveFileMetaData> live;
    db_->GetLiveFilesMetaData(&live);
    const auto known = summary();
    for (const rocksdb::LiveFileMetaData& file : live) {
        const auto summarised = known->files.find(file.relative_filename);
        const bool may_delete_range = summarised == known->files.end() || summarised->second.deletes_range;
        if (may_delete_range && file.level != 0 && range.first <= file.smallestkey && file.largestkey <= range.end)
            return {};
    }
    const rocksdb::Slice first(range.first), end(range.end);
    return finish_job(rocksdb::DeleteFilesInRange(db_.get(), db_->DefaultColumnFamily(), &first, &end, false));
}

Result<void> Database::finish_job(const rocksdb::Status& status) {
    is_compacting_ = false;
    const Result<void> summarised = summarise();
    if (Result<void> outcome = std::exchange(job_outcome_, {}); !outcome) return outcome;
    return status.ok() ? summarised : note_failure(status);
}

/// Runs pending flushes from within a compaction, which cannot be paused and may take so long that the memtables would
/// fill up. To RocksDB, this nested call looks like a flush on another thread.
void Database::flush_during_compaction() {
    if (!is_compacting_ || !job_outcome_) return;
    is_compacting_ = false;
    if (jobs_.run(JobQueue::flush)) (void)summarise();
    is_compacting_ = true;
}

}  // namespace ashlar::rocks
