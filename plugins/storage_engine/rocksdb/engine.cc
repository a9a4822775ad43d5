#include "engine.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "checkpoint.h"
#include "function_work.h"
#include "kit/bytes.h"
#include "kit/text.h"
#include "maintenance.h"
#include "scrub.h"
#include "writer.h"

namespace ashlar::rocks {
namespace {

class Engine final : public StorageEngine {
public:
    Engine(Host& host, const Tuning& tuning, std::shared_ptr<Database> database, Sequence applied)
        : tuning_(tuning),
          database_(std::move(database)),
          writer_(host, tuning, database_, applied),
          maintenance_(host, tuning, database_, writer_),
          writes_(host.meter().metric("ashlar_rocksdb_writes_total", "Entries written by the engine.")),
          refusals_(host.meter().metric("ashlar_rocksdb_refused_batches_total", "Write batches that were rejected.")) {
        // Writes replayed from the log may never have been synced, so they count as durable only after this succeeds.
        const bool is_flushed = writer_.gate().update(write_log(*database_, SyncDepth::synced)).has_value();
        synced_ = is_flushed ? applied : 0;
        if (!is_flushed) written_changes_ = synced_changes_ = std::nullopt;
        each_metric(
            [&](View name, std::uint64_t, View metric, View help) { host.meter().describe(name, metric, help, {}); });
    }

    Result<Sequence> apply(std::span<const Write> batch) noexcept override { return write(batch, false); }
    Result<Sequence> apply_update(const Write& update, Sequence seen) noexcept override {
        return write({&update, 1}, !writer_.memtables().is_written_since(update.key, seen));
    }
    Result<void> retire(const Retirement& retirement) noexcept override { return writer_.retire(retirement); }

    std::unique_ptr<Work> sync(SyncDepth depth) noexcept override {
        if ((depth == SyncDepth::synced ? synced_changes_ : written_changes_) == writer_.changes()) return nullptr;
        const auto run = [database = database_, depth, stopped = writer_.gate().stopped()] {
            return stopped ? DiskReport{*stopped} : write_log(*database, depth);
        };
        const auto finish = [this, depth, changes = writer_.changes(),
                             applied = writer_.applied()](const DiskReport& report) -> Result<void> {
            if (auto stored = writer_.gate().update(report); !stored) return stored;
            written_changes_ = changes;
            if (depth == SyncDepth::written) return {};
            synced_changes_ = changes;
            synced_ = applied;
            ++syncs_;
            return {};
        };
        return make_work(run, finish);
    }

    Result<Found> get(const EntryKey& key) noexcept override { return writer_.read(key); }
    std::shared_ptr<const Snapshot> snapshot() noexcept override { return writer_.snapshot(); }
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override {
        return scan_without_blocking(*database_, writer_.tables(), range);
    }

    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override {
        return maintenance_.next(budget_bytes, now);
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        return make_work([database = database_, directory] { return write_checkpoint(*database, directory); },
                         std::identity());
    }
    bool files_are_immutable() const noexcept override { return true; }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return make_scrub(database_); }

    TableId table_of(const BadBlock& bad) const noexcept override {
        const auto summary = database_->summary();
        const auto file = summary->files.find(bad.file);
        return file == summary->files.end() ? TableId{} : file->second.table;
    }

    bool may_hold(TableId table) const noexcept override { return writer_.tables().contains(table); }
    Sequence applied() const noexcept override { return writer_.applied(); }
    Sequence synced() const noexcept override { return synced_; }

    std::optional<TableSizes> table_sizes() const noexcept override {
        TableSizes out;
        for (const auto& [table, usage] : writer_.usage()) out[table] = usage.size;
        return out;
    }

    EngineStats stats() const noexcept override {
        const auto files = database_->summary();
        EngineStats out;
        for (const auto& [table, usage] : writer_.usage()) out.entries_estimate += usage.size.keys;
        out.memory_bytes = writer_.memtables().bytes() + files->index_bytes + database_->cache_bytes();
        out.disk_bytes = files->bytes;
        out.log_bytes = database_->files().log().bytes();
        out.applied = writer_.applied();
        out.synced = synced_;
        if (const Result<void> open = writer_.gate().check(); !open) out.why_not = open.error().detail;
        out.writable = out.why_not.empty();
        each_metric([&](View name, std::uint64_t value, View, View) {
            out.facts.emplace_back(name, static_cast<std::int64_t>(value));
        });
        return out;
    }

    EngineFigures figures() const noexcept override {
        EngineFigures out = database_->replayed();
        out.disk_free_bytes = writer_.gate().free_bytes();
        out.disk_nearly_full = writer_.gate().is_nearly_full();
        return out;
    }

    void health(EngineHealth& out) const noexcept override {
        out.is_stopped = writer_.gate().stopped().has_value();
        out.is_disk_full = writer_.gate().is_full() || (is_overloaded_ && maintenance_.lacks_space());
        out.disk_reserve_bytes = tuning_.disk_reserve_bytes;
        const std::uint64_t flushes =
            writer_.memtables().frozen_bytes() * 100 / (max_frozen_memtables * tuning_.memtable_bytes);
        const std::uint64_t overload = std::max(unflushed_percent(), uncompacted_percent());
        out.maintenance_backlog_percent = std::min<std::uint64_t>(std::max(flushes, overload), 100);
        out.write_slowdown_percent = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(overload, 50, 100) - 50) * 2;
        out.damaged_files = database_->damaged_files();
        out.compacted_bytes = database_->counts().compacted_bytes;
        out.cache_misses = database_->files().block_reads();
    }

private:
    /// At 100, writes are rejected. One memtable that is flushed while the next one fills stays below 50.
    std::uint64_t unflushed_percent() const {
        const std::uint64_t bytes = writer_.memtables().bytes(), one = tuning_.memtable_bytes;
        return (std::max(bytes, one) - one) * 100 / (max_frozen_memtables * one);
    }

    /// The number of level-0 files alone would hide a backlog, because RocksDB compacts that level first and lets the
    /// next ones grow. The upper levels normally hold a ninth as much as the last one, so what exceeds a third counts
    /// like level-0 files. It never causes a rejection, and therefore does not count in full.
    std::uint64_t uncompacted_percent() const {
        const auto files = database_->summary();
        const std::uint64_t last = files->levels.back().bytes, allowed = last + last / 3;
        // Slower writes would not help a compaction that fails on a damaged file.
        const std::uint64_t surplus = database_->damaged_files() == 0 ? std::max(files->bytes, allowed) - allowed : 0;
        return std::max(files->levels[0].files * 100 / max_level0_files,
                        std::min<std::uint64_t>(surplus * 100 / (max_level0_files * tuning_.memtable_bytes), 75));
    }

    Result<Sequence> write(std::span<const Write> batch, bool complete) {
        Result<Sequence> sequence = writer_.apply(batch, complete);
        is_overloaded_ = !sequence && sequence.error().code == Code::overloaded;
        if (sequence) {
            writes_.add(static_cast<std::int64_t>(batch.size()));
            return sequence;
        }
        refusals_.add();
        if (sequence.error().code == Code::no_space) maintenance_.check_disk_soon();
        if (!is_overloaded_ || !maintenance_.lacks_space()) return sequence;
        return fail(Code::no_space, "the disk is too full for flushes and compactions: free some space or drop tables");
    }

    /// Passes each metric's name in `ashlar status`, its value, its Prometheus name and its help text.
    void each_metric(const std::function<void(View, std::uint64_t, View, View)>& on_metric) const {
        const auto files = database_->summary();
        for (std::size_t level = 0; level < files->levels.size(); ++level) {
            const std::string label = kit::text("{level=\"", level, "\"}");
            on_metric(kit::text("level_", level, "_tables"), files->levels[level].files,
                      "ashlar_rocksdb_tables" + label, "Number of SSTables.");
            on_metric(kit::text("level_", level, "_bytes"), files->levels[level].bytes,
                      "ashlar_rocksdb_table_bytes" + label, "Size of the SSTables.");
        }
        const JobCounts& counts = database_->counts();
        on_metric("frozen_memtables", writer_.memtables().frozen_count(), "ashlar_rocksdb_frozen_memtables",
                  "Memtables waiting to be flushed.");
        on_metric("flushes", counts.flushes, "ashlar_rocksdb_flushes_total", "Memtable flushes.");
        on_metric("flushed_bytes", counts.flushed_bytes, "ashlar_rocksdb_flushed_bytes_total",
                  "Bytes written by flushes.");
        on_metric("compactions", counts.compactions, "ashlar_rocksdb_compactions_total", "Compactions.");
        on_metric("pending_compaction_bytes",
                  database_->property(rocksdb::DB::Properties::kEstimatePendingCompactionBytes),
                  "ashlar_rocksdb_pending_compaction_bytes",
                  "RocksDB's estimate of how much it has to rewrite to bring all levels within their target sizes.");
        on_metric("block_cache_bytes", database_->cache_bytes(), "ashlar_rocksdb_block_cache_bytes",
                  "Memory in use by the block cache.");
        on_metric("index_bytes", files->index_bytes, "ashlar_rocksdb_index_bytes",
                  "Memory in use by the indexes and Bloom filters of the SSTables, apart from the block cache.");
        on_metric("snapshots", database_->property(rocksdb::DB::Properties::kNumSnapshots), "ashlar_rocksdb_snapshots",
                  "Snapshots in use.");
        on_metric("log_syncs", syncs_, "ashlar_rocksdb_log_syncs_total", "Syncs of the commit log.");
    }

    const Tuning tuning_;
    std::shared_ptr<Database> database_;
    Writer writer_;
    Maintenance maintenance_;
    Sequence synced_ = 0;
    /// The value of Writer::changes() at the last log write and at the last sync. Both are empty if the sync at startup
    /// failed, which forces another attempt.
    std::optional<std::uint64_t> written_changes_ = 0, synced_changes_ = 0;
    std::uint64_t syncs_ = 0;
    bool is_overloaded_ = false;
    Meter::Counter& writes_;
    Meter::Counter& refusals_;
};

}  // namespace

Result<std::unique_ptr<StorageEngine>> make_engine(Host& host, const Settings& settings) {
    const Tuning tuning(settings);
    auto database = Database::open(host, tuning);
    if (!database) return database.error();
    const Result<Found> own_writes = (*database)->get(own_writes_key, nullptr);
    if (!own_writes) return own_writes.error();
    const Sequence applied = (*database)->db().GetLatestSequenceNumber() - kit::Reader(own_writes->entry()).u64();
    return std::unique_ptr<StorageEngine>(std::make_unique<Engine>(host, tuning, std::move(*database), applied));
}

}  // namespace ashlar::rocks
