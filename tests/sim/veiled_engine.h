// An engine behind a veil: sometimes it says needs_disk although memory could tell (its contract allows it), and,
// when a test plants the bug, it acknowledges before it has synced, or loses what only removes.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "ashlar/storage_engine.h"
#include "features/serial/forgotten_ids.h"
#include "key_watch.h"
#include "kit/serial_entry.h"
#include "swarm.h"
#include "tables/hint_record.h"
#include "veiled_load.h"

namespace ashlar::sim {

class VeiledEngine final : public StorageEngine {
public:
    /// `moves`: whether partitions are on their way.
    VeiledEngine(std::string node, StorageEngine& engine, std::uint64_t seed, std::uint64_t foggy, Sabotage sabotage,
                 std::function<bool()> moves)
        : node_(std::move(node)),
          engine_(engine),
          random_(seed),
          foggy_(foggy),
          sabotage_(sabotage),
          moves_(std::move(moves)) {}

    /// Under a planted bug, `observer` is shown every write.
    void observe(std::function<void(const Write&)> observer) { observer_ = std::move(observer); }
    void on_discard(std::function<void(const BadBlock&)> discarded) { discarded_ = std::move(discarded); }

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        if (observer_) std::ranges::for_each(batch, observer_);
        if (is_dirty_mark(batch.front().key)) {
            if (sabotage_ == Sabotage::drop_dirty_marks) return engine_.applied();
            return report(engine_.apply(batch));
        }
        if (sabotage_ == Sabotage::drop_tombstones && only_tombstones(batch.front().entry)) return applied_;
        if (sabotage_ == Sabotage::skip_expiry && only_expires(batch.front())) return applied_;
        if (sabotage_ == Sabotage::forget_tombstones_early)
            for (const Write& write : batch)
                if (write.key.token != tables::hint_token) tables_.insert(write.key.table);
        std::vector<Write> plain;
        if (sabotage_ == Sabotage::forget_request_records) {
            plain.assign(batch.begin(), batch.end());
            for (Write& write : plain)
                if (write.key.table != tables::hint_table) write.entry = kit::without_records(write.entry);
            batch = plain;
        }
        std::vector<Bytes> entries;
        if (sabotage_ == Sabotage::one_mark_for_ids) {
            plain.assign(batch.begin(), batch.end());
            entries.reserve(plain.size());
            for (Write& write : plain) write.entry = entries.emplace_back(without_spans(write.entry));
            batch = plain;
        }
        for (const Write& write : batch) watch_write(node_, write);
        return note(engine_.apply(batch));
    }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        if (sabotage_ != Sabotage::none) return apply(std::span<const Write>(&write, 1));
        watch_write(node_, write);
        return note(engine_.apply_update(write, seen));
    }
    std::unique_ptr<Work> sync(SyncDepth depth) noexcept override {
        if (!skips_syncs()) return engine_.sync(depth);
        pretended_ = applied_;
        return std::make_unique<Pretence>();
    }
    Result<Found> get(const EntryKey& key) noexcept override {
        if (random_.below(1'000'000) >= foggy_) return engine_.get(key);
        Found found;
        found.state = Found::State::needs_disk;
        return found;
    }
    std::shared_ptr<const Snapshot> snapshot() noexcept override { return engine_.snapshot(); }
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override {
        return random_.below(1'000'000) >= foggy_ ? engine_.scan_now(range) : nullptr;
    }
    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override {
        forget(now);
        show_late_entries(now);
        return engine_.maintain(budget_bytes, now);
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        return engine_.checkpoint(directory);
    }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return engine_.scrub(); }
    std::vector<BadBlock> rewriting() const noexcept override {
        return sabotage_ == Sabotage::hide_read_errors ? std::vector<BadBlock>() : engine_.rewriting();
    }
    bool may_hold(TableId table) const noexcept override { return engine_.may_hold(table); }
    std::vector<BadBlock> bad_blocks() const noexcept override {
        return sabotage_ == Sabotage::keep_unreadable_blocks ? std::vector<BadBlock>() : engine_.bad_blocks();
    }
    Result<void> give_up(const BadBlock& bad) noexcept override {
        auto done = engine_.give_up(bad);
        if (done && discarded_) discarded_(bad);
        return done;
    }
    Result<void> retire(const Retirement& retirement) noexcept override {
        watch_retirement(node_, retirement);
        ++retirements_;
        return engine_.retire(retirement);
    }
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override {
        // The other injected bugs act on apply(), which must therefore see all entries.
        const bool fakes = sabotage_ == Sabotage::show_load_late;
        if (sabotage_ != Sabotage::none && !fakes) return nullptr;
        std::unique_ptr<BulkLoad> load = engine_.load(table, tokens);
        if (load == nullptr) return nullptr;
        using Fate = VeiledLoad::Fate;
        Fate fate = fakes ? Fate::is_faked : Fate::commits;
        if (random_.below(1'000'000) < foggy_) fate = random_.one_in(2) ? Fate::waits_once : Fate::is_cancelled;
        return std::make_unique<VeiledLoad>(std::move(load), fate, [this](std::vector<LoadedEntry> entries) {
            for (const LoadedEntry& entry : entries) watch_write(node_, entry.write());
            if (loaded_) loaded_(entries.size());
            if (sabotage_ == Sabotage::show_load_late) late_.insert(late_.end(), entries.begin(), entries.end());
        });
    }
    /// Calls `loaded` with the number of entries whenever a load has been committed.
    void on_load(std::function<void(std::size_t)> loaded) { loaded_ = std::move(loaded); }
    std::optional<TableSizes> table_sizes() const noexcept override { return engine_.table_sizes(); }
    EngineStats stats() const noexcept override {
        EngineStats stats = engine_.stats();
        if (skips_syncs()) stats.synced = stats.applied;
        stats.synced = std::max(stats.synced, pretended_);
        return stats;
    }
    EngineFigures figures() const noexcept override { return engine_.figures(); }
    void health(EngineHealth& out) const noexcept override {
        engine_.health(out);
        if (sabotage_ == Sabotage::hide_read_errors) out.damaged_files = 0;
    }
    TableId table_of(const BadBlock& bad) const noexcept override { return engine_.table_of(bad); }
    /// Grows with every write and retirement. Not every engine counts the latter as applied.
    std::uint64_t changes() const { return engine_.applied() + retirements_; }
    /// Calls `rejected` whenever the engine rejects a write, as it does until its flushes and compactions catch up.
    void on_rejection(std::function<void()> rejected) { rejected_ = std::move(rejected); }

private:
    Result<Sequence> note(Result<Sequence> applied) {
        if (applied) applied_ = *applied;
        return report(std::move(applied));
    }
    Result<Sequence> report(Result<Sequence> applied) const {
        if (!applied && rejected_) rejected_();
        return applied;
    }

    static bool is_dirty_mark(const EntryKey& key) {
        return key.table == tables::hint_table && key.token == tables::dirty_mark_token;
    }
    bool skips_syncs() const {
        return sabotage_ == Sabotage::acknowledge_before_sync || (sabotage_ == Sabotage::fill_unsynced && moves_());
    }
    class Pretence final : public Work {
        void run() noexcept override {}
        Result<void> finish() noexcept override { return {}; }
    };
    void show_late_entries(WallTime now) {
        if (late_.empty()) late_since_ = now;
        if (now < late_since_ + milliseconds(500)) return;
        for (const LoadedEntry& entry : std::exchange(late_, {})) {
            const Write write = entry.write();
            (void)engine_.apply({&write, 1});
        }
    }
    /// Each time everything is written anew: so often that it is early, and so seldom that it ends.
    void forget(WallTime now) {
        if (tables_.empty() || (forgot_at_ <= now && now < forgot_at_ + seconds(2))) return;
        forgot_at_ = now;
        for (TableId table : tables_) (void)engine_.retire(Retirement{TokenRange{1, ~Token{0}}, table, false, now});
    }
    /// Whether the entry of a serial table ends the value that is held, and does nothing else.
    bool only_expires(const Write& write) {
        const auto found = engine_.snapshot()->get(write.key);
        const auto made = kit::open_serial(write.entry), held = kit::open_serial(found ? found->entry() : View());
        return made && held && !made->has_value && held->expires.us != 0 && made->records == held->records;
    }
    static Bytes without_spans(View bytes) {
        auto entry = kit::open_serial(bytes);
        if (!entry) return Bytes(bytes);
        entry->records.remove_prefix(serial::ForgottenIds::bytes_in(entry->records));
        return kit::write_serial(*entry);
    }
    static bool only_tombstones(View entry) {
        kit::StoredVersion version;
        for (kit::EntryWalk walk(kit::without_records(entry)); walk.next(version);) {
            if (version.kind == VersionKind::value) return false;
        }
        return true;
    }

    std::string node_;
    StorageEngine& engine_;
    std::function<void(const BadBlock&)> discarded_;
    Sequence applied_ = 0;
    std::uint64_t retirements_ = 0;
    std::set<TableId> tables_;  ///< whose tombstones are forgotten early
    WallTime forgot_at_{0};
    SeededRandom random_;
    std::uint64_t foggy_;
    Sabotage sabotage_;
    std::function<bool()> moves_;
    std::function<void(const Write&)> observer_;
    std::function<void()> rejected_;
    Sequence pretended_ = 0;
    std::function<void(std::size_t)> loaded_;
    std::vector<LoadedEntry> late_;  ///< Committed entries that are not visible yet.
    WallTime late_since_{0};
};

}  // namespace ashlar::sim
