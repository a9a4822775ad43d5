#include "lsm.h"

#include <algorithm>

#include "bulk_load.h"
#include "checkpoint.h"
#include "damage.h"
#include "kit/text.h"
#include "log_record.h"
#include "lookup.h"
#include "old_backup.h"
#include "scrub.h"
#include "snapshot.h"
#include "sync.h"

namespace ashlar::lsm {

namespace {
// A batch is one frame's worth of the log and of the memtable: beyond this it is no batch any more.
constexpr std::uint64_t batch_bytes_max = 256u << 20;
// What the log may need beside the records: headers of frames and of a new segment.
constexpr std::uint64_t log_slack_bytes = 4096;
// That a larger one finds no room does not make a disk full.
constexpr std::uint64_t usual_write_bytes = 64u << 10;
}  // namespace

Lsm::Lsm(Host& host, const Tuning& tuning)
    : random_(host.random()),
      context_(host, tuning),
      inserter_(host.joiner()),
      applied_count_(
          host.meter().metric("ashlar_lsm_writes_total", "Entries written by the engine.", "lsm_applied_writes")),
      refused_count_(host.meter().metric("ashlar_lsm_refused_batches_total", "Write batches that were rejected.")) {}

Lsm::~Lsm() = default;

Result<std::unique_ptr<Lsm>> Lsm::open(Host& host, const Tuning& tuning) {
    std::unique_ptr<Lsm> made(new Lsm(host, tuning));
    auto recovered = recover(made->context_, made->random_, host.meter());
    if (!recovered) return recovered.error();
    made->state_ = std::move(recovered->state);
    made->maintenance_ = std::make_unique<Maintenance>(*made->state_, std::move(recovered->manifest));
    made->each_fact(
        true, [&](View name, std::uint64_t, View metric, View help) { host.meter().describe(name, metric, help, {}); });
    return made;
}

Result<std::unique_ptr<StorageEngine>> make_lsm(Host& host, const Settings& settings) {
    if (auto backup = open_old_backup(host); !backup || *backup != nullptr) return backup;
    auto made = Lsm::open(host, tuning_from(settings));
    if (!made) return made.error();
    return std::unique_ptr<StorageEngine>(std::move(*made));
}

/// Whether a batch may come in; makes room in memory if that needs no waiting.
Result<void> Lsm::admit(std::uint64_t bytes) {
    State& s = *state_;
    if (s.closed) return *s.closed;
    if (bytes > batch_bytes_max)
        return fail(Code::invalid_request,
                    kit::text("the batch has ", bytes, " bytes, but the limit is ", batch_bytes_max, " bytes"));
    if (const std::uint64_t needed = bytes + log_slack_bytes;
        s.space.below(context_.tuning.disk_reserve_bytes + needed)) {
        s.refused_for_room = true;
        s.refused_bytes = std::min(needed, usual_write_bytes);
        s.tell_fullness();
        return fail(
            Code::no_space,
            kit::text("the disk has ", s.space.seen, " bytes free, of which ", context_.tuning.disk_reserve_bytes,
                      " are reserved (disk_reserve_bytes): free some disk space or drop tables"));
    }
    if (const Error* waits = s.in_the_way()) return *waits;
    bool full = s.active->bytes() >= context_.tuning.memtable_bytes;
    if (s.buffer.bytes() >= context_.tuning.memtable_bytes * 2)
        return fail(Code::overloaded,
                    kit::text(s.buffer.bytes(), " bytes are waiting to be written to the commit log: retry later"));
    if (!full) return {};
    if (s.version->frozen.size() >= context_.tuning.frozen_max)
        return fail(Code::overloaded, kit::text(s.version->frozen.size(),
                                                " memtables are waiting to be flushed (frozen_max): retry later"));
    if (std::size_t tables = s.version->flushed_tables(context_.tuning); tables >= context_.tuning.l0_stop_tables)
        return fail(maintenance_->starving() ? Code::no_space : Code::overloaded,
                    kit::text(tables, " level-0 SSTables are waiting for compaction (l0_stop_tables)",
                              maintenance_->starving()
                                  ? ", but the disk is too full to compact them: free some disk space or drop tables"
                                  : ": retry later"));
    s.freeze();
    return {};
}

Result<Sequence> Lsm::apply(std::span<const Write> batch, Sequence seen) noexcept {
    State& s = *state_;
    std::uint64_t bytes = batch_record_bound(batch);
    if (auto admitted = admit(bytes); !admitted) {
        refused_count_.add();
        return admitted.error();
    }
    if (batch.empty()) return s.applied;
    Sequence first = s.applied + 1;
    if (auto done =
            inserter_.prepare(*s.active, batch, first, *s.version->range_tombstones, seen, s.version->loaded_at);
        !done)
        return done.error();
    s.buffer.add_batch(batch, first);
    inserter_.publish(*s.active);
    s.note_used(batch);
    s.applied += batch.size();
    s.refused_bytes = 0;
    s.space.taken += bytes;
    applied_count_.add(static_cast<std::int64_t>(batch.size()));
    return s.applied;
}

std::unique_ptr<Work> Lsm::sync(SyncDepth depth) noexcept {
    State& s = *state_;
    if ((depth == SyncDepth::synced ? s.synced : s.written) >= s.applied) return nullptr;
    if (s.closed && s.log_failed) return make_failure(*s.closed);
    if (s.log == nullptr) return make_failure(fail(Code::invalid_request, "a sync is already in progress"));
    return make_sync(s, depth);
}

Result<Found> Lsm::get(const EntryKey& key) noexcept {
    State& s = *state_;
    return look_up(*s.version, *s.active, s.applied, key, Reach::memory, context_.joiner, context_.cache);
}

std::shared_ptr<const Snapshot> Lsm::snapshot() noexcept {
    auto moment = std::make_shared<const Moment>(state_->moment());
    state_->snapshots.add(moment);
    return make_snapshot(context_.joiner, context_.cache, std::move(moment));
}

std::unique_ptr<Cursor> Lsm::scan_now(const ScanRange& range) noexcept {
    return scan_memory(context_.joiner, context_.cache, state_->moment(), range);
}

std::unique_ptr<Work> Lsm::maintain(std::uint64_t budget_bytes, WallTime now) noexcept {
    return maintenance_->next(budget_bytes, now);
}

std::unique_ptr<Work> Lsm::checkpoint(const std::string& directory) noexcept {
    return make_checkpoint(*state_, random_.next(), directory);
}

std::unique_ptr<ScrubWork> Lsm::scrub() noexcept {
    return make_scrub(*state_, *maintenance_, random_.next());
}

std::vector<BadBlock> Lsm::rewriting() const noexcept {
    return maintenance_->rewriting();
}

Result<void> Lsm::retire(const Retirement& retirement) noexcept {
    State& s = *state_;
    if (s.closed) return *s.closed;
    if (retirement.tokens.last < retirement.tokens.first)
        return fail(Code::invalid_request, "the token range ends before it begins");
    s.applied += 1;
    s.buffer.add_retirement(retirement, s.applied);
    s.add_retirement(retirement, s.applied);
    maintenance_->cancel_loads(retirement.table, retirement.tokens);
    if (!retirement.whole) {
        maintenance_->note_permit();
        return {};
    }
    // What was damaged may be hidden by now: it may be written anew.
    forgive_deleted(*s.version);
    maintenance_->survey();
    return {};
}

std::vector<BadBlock> Lsm::bad_blocks() const noexcept {
    return bad_blocks_of(*state_->version);
}

/// Not in the log: a start that finds the block bad again gives it up again. The next edit of the manifest keeps it.
Result<void> Lsm::give_up(const BadBlock& bad) noexcept {
    State& s = *state_;
    if (s.closed) return *s.closed;
    auto table = file_of(*s.version, bad);
    if (!table) return table.error();
    auto range_tombstones = range_tombstones_for(*s.version, **table, bad, s.retired.permits);
    if (!range_tombstones) return range_tombstones.error();
    // To conceal what that writes as well would take all that was written until it began.
    if (std::ranges::any_of(*range_tombstones, [this](const RangeTombstone& h) { return maintenance_->rewrites(h); }))
        return fail(Code::overloaded, kit::text("data older than ", bad.file, " is being rewritten"));
    // What stays visible must also survive a restart, because the node will not fetch it again. Hiding these entries
    // instead could delete the only copy of their latest writes, so they are logged once more.
    const Moment moment = s.moment();
    for (const RangeTombstone& h : *range_tombstones)
        for (const Write& write : entries_divided_by(h, moment))
            if (auto logged = apply({&write, 1}); !logged) return fail(Code::overloaded, logged.error().detail);
    for (const RangeTombstone& h : *range_tombstones) {
        add_range_tombstone(s.retired.range_tombstones, h);
        maintenance_->cancel_loads(h.table, h.tokens);
    }
    s.publish_range_tombstones();
    forgive_deleted(*s.version);
    maintenance_->survey();
    return {};
}

TableId Lsm::table_of(const BadBlock& bad) const noexcept {
    return table_of_block(*state_->version, bad);
}

std::unique_ptr<BulkLoad> Lsm::load(TableId table, TokenRange tokens) noexcept {
    return make_load(*state_, *maintenance_, table, tokens);
}

bool Lsm::may_hold(TableId table) const noexcept {
    return state_->version->may_hold(table);
}

std::optional<TableSizes> Lsm::table_sizes() const noexcept {
    const Version& version = *state_->version;
    TableSizes out;
    const auto add = [&out](const Memtable& memtable) {
        for (const auto& [table, share] : memtable.shares()) out[table] += share;
    };
    add(*state_->active);
    for (const MemtablePtr& frozen : version.frozen) add(*frozen);
    for (const auto& level : version.levels)
        for (const TablePtr& file : level)
            for (const Portion& portion : file->facts().portions)
                if (!version.range_tombstones->hides_all(file->facts(), portion))
                    out[portion.table] +=
                        TableSize{portion.entries - portion.tombstones.entries - portion.blocked, portion.bytes};
    return out;
}

EngineFigures Lsm::figures() const noexcept {
    const State& s = *state_;
    const bool looked = s.space.seen != ~std::uint64_t{0};
    return {looked ? s.space.left() : 0, s.fullness() == Fullness::near, s.replayed.records, s.replayed.bytes};
}

void Lsm::health(EngineHealth& out) const noexcept {
    const State& s = *state_;
    out.is_stopped = s.closed.has_value();
    out.is_disk_full = s.fullness() == Fullness::full;
    out.disk_reserve_bytes = context_.tuning.disk_reserve_bytes;
    out.maintenance_backlog_percent = static_cast<std::uint32_t>(maintenance_->backlog_percent());
    out.write_slowdown_percent = static_cast<std::uint32_t>(maintenance_->slowdown_percent());
    for (const auto& level : s.version->troubled_levels())
        for (const TablePtr& table : level)
            out.damaged_files += table->damaged() || has_read_errors(*s.version, *table) ? 1 : 0;
    out.compacted_bytes = maintenance_->figures().compacted_bytes;
    out.cache_misses = context_.cache.misses() + context_.index_cache->misses();
}

void Lsm::each_fact(bool of_empty_levels, const TakeFact& take) const {
    const State& s = *state_;
    EngineHealth now;
    health(now);
    for (std::size_t level = 0; level < level_count; ++level) {
        const std::uint64_t bytes = s.version->levels[level].bytes();
        if (s.version->levels[level].empty() && !of_empty_levels) continue;
        const std::string label = kit::text("{level=\"", level, "\"}");
        take(kit::text("level_", level, "_tables"), s.version->levels[level].size(), "ashlar_lsm_tables" + label,
             "Number of SSTables.");
        take(kit::text("level_", level, "_bytes"), bytes, "ashlar_lsm_table_bytes" + label, "Size of the SSTables.");
    }
    const MaintenanceFigures& u = maintenance_->figures();
    take("frozen_memtables", s.version->frozen.size(), "ashlar_lsm_frozen_memtables",
         "Memtables waiting to be flushed.");
    take("maintenance_backlog_percent", maintenance_->backlog_percent(), "ashlar_lsm_maintenance_backlog_percent",
         "How far flushes and compactions are behind. From 50 on they are not throttled, and at 100 writes may fail.");
    take("write_slowdown_percent", now.write_slowdown_percent, "ashlar_lsm_write_slowdown_percent",
         "How much writes are delayed so that flushes and compactions can catch up. At 100, writes are rejected.");
    take("flushes", u.flushes, "ashlar_lsm_flushes_total", "Memtable flushes.");
    take("flushed_bytes", u.flushed_bytes, "ashlar_lsm_flushed_bytes_total", "Bytes written by flushes.");
    take("loads", u.loads, "ashlar_lsm_loads_total", "SSTables that were built directly from data of other nodes.");
    take("loaded_bytes", u.loaded_bytes, "ashlar_lsm_loaded_bytes_total", "Bytes written by bulk loads.");
    take("compactions", u.compactions, "ashlar_lsm_compactions_total", "Compactions.");
    take("compaction_read_bytes", u.read_bytes, "ashlar_lsm_compaction_read_bytes_total", "Bytes read by compactions.");
    take("compacted_bytes", u.compacted_bytes, "ashlar_lsm_compaction_written_bytes_total",
         "Bytes written by compactions.");
    take("examined_tables", maintenance_->examined_files(), "ashlar_lsm_examined_tables_total",
         "SSTables that were examined in order to choose compactions.");
    take("forgotten_entries", u.forgotten, "ashlar_lsm_purged_entries_total", "Tombstones purged by compactions.");
    take("damaged_tables", now.damaged_files, "ashlar_lsm_damaged_tables",
         "SSTables with a corrupt or unreadable block.");
    take("log_syncs", s.syncs, "ashlar_lsm_log_syncs_total", "Syncs of the commit log.");
    take("cache_hits", context_.cache.hits(), "ashlar_lsm_cache_hits_total", "Block cache hits.");
    take("cache_misses", context_.cache.misses(), "ashlar_lsm_cache_misses_total",
         "Block cache misses, which are read from disk.");
    take("index_cache_bytes", context_.index_cache->bytes(), "ashlar_lsm_index_cache_bytes",
         "Size of the indexes and Bloom filters that are cached.");
    take("index_cache_misses", context_.index_cache->misses(), "ashlar_lsm_index_cache_misses_total",
         "Indexes that were read from disk. If this keeps rising, index_cache_bytes is too small for the data.");
    take("snapshots", s.snapshots.size(), "ashlar_lsm_snapshots", "Snapshots in use.");
    take("hidden_ranges", s.retired.range_tombstones.size(), "ashlar_lsm_hidden_ranges",
         "Dropped token ranges whose data is still on disk.");
}

EngineStats Lsm::stats() const noexcept {
    const State& s = *state_;
    EngineStats out;
    out.applied = s.applied;
    out.synced = s.synced;
    out.entries_estimate = s.active->entries();
    out.memory_bytes = s.active->bytes() + context_.cache.bytes() + context_.index_cache->bytes() + s.buffer.bytes();
    for (const MemtablePtr& frozen : s.version->frozen) {
        out.entries_estimate += frozen->entries();
        out.memory_bytes += frozen->bytes();
    }
    auto fact = [&](std::string name, std::uint64_t value) {
        out.facts.emplace_back(std::move(name), static_cast<std::int64_t>(value));
    };
    for (const Level& level : s.version->levels) {
        out.disk_bytes += level.bytes();
        out.entries_estimate += level.entries();
        out.memory_bytes += level.memory_bytes();
    }
    for (const auto& [number, bytes] : s.segments) out.log_bytes += bytes;
    out.disk_bytes += maintenance_->manifest_bytes();
    each_fact(false, [&](View name, std::uint64_t value, View, View) { fact(std::string(name), value); });
    fact("disk_free_bytes", s.space.left());
    fact("disk_reserve_bytes", context_.tuning.disk_reserve_bytes);
    fact("disk_fullness", static_cast<std::uint64_t>(s.fullness()));
    if (s.closed)
        out.why_not = s.closed->detail;
    else if (const Error* waits = s.in_the_way())
        out.why_not = waits->detail;
    else if (s.fullness() == Fullness::full)
        out.why_not = kit::text("the disk is full: ", s.space.seen, " bytes are free, and ",
                                context_.tuning.disk_reserve_bytes, " are reserved");
    out.writable = out.why_not.empty();
    return out;
}

}  // namespace ashlar::lsm
