// The memory engine behaving like a disk engine, as a test wants it: look-ups that need a worker thread, syncs that
// take time or fail, writes that are refused.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "ashlar/storage_engine.h"
#include "tables/hint_record.h"

namespace ashlar::test {

class ScriptedEngine final : public StorageEngine {
public:
    explicit ScriptedEngine(std::unique_ptr<StorageEngine> inner) : inner_(std::move(inner)) {}

    bool needs_disk = false;
    std::optional<Error> refuse_writes;
    std::optional<Error> fail_reads;
    std::optional<Error> fail_sync;
    std::optional<Bytes> unreadable;  ///< a key in a damaged block
    std::size_t rotten_hints = 0;     ///< so many hint records, from the first on, are in a damaged block
    std::uint32_t syncs = 0;
    std::uint32_t applies = 0;
    std::vector<SyncDepth> depths;
    std::vector<Retirement> retirements;
    Bytes last_entry;
    /// Is called before each step of a snapshot's cursor, which then ignores cancellation as an old module would.
    std::function<void(const ScanRange&)> on_next;

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        if (refuse_writes) return *refuse_writes;
        ++applies;
        last_entry = Bytes(batch.back().entry);
        auto applied = inner_->apply(batch);
        if (applied) applied_ = *applied;
        return applied;
    }
    std::uint32_t updates = 0;  ///< The writes that an engine may store without merging them with its entry.
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        ++updates;
        return StorageEngine::apply_update(write, seen);
    }
    std::unique_ptr<Work> sync(SyncDepth depth) noexcept override {
        depths.push_back(depth);
        if (synced_ == applied_) return nullptr;
        ++syncs;
        return std::make_unique<Sync>(*this, depth, applied_);
    }
    Result<Found> get(const EntryKey& key) noexcept override {
        if (!needs_disk) return inner_->get(key);
        Found found;
        found.state = Found::State::needs_disk;
        return found;
    }
    std::shared_ptr<const Snapshot> snapshot() noexcept override {
        if (fail_reads) return std::make_shared<Broken>(*fail_reads);
        if (unreadable) return std::make_shared<Damaged>(inner_->snapshot(), *unreadable);
        if (rotten_hints != 0) return std::make_shared<Rotten>(inner_->snapshot(), rotten_hints);
        if (on_next) return std::make_shared<Observed>(inner_->snapshot(), on_next);
        return inner_->snapshot();
    }
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override {
        return needs_disk || fail_reads ? nullptr : inner_->scan_now(range);
    }
    std::uint32_t maintains = 0;  ///< times that the engine was asked for such work
    WallTime maintained_at{0};    ///< The time that the engine was given with the last of those calls.
    std::unique_ptr<Work> maintain(std::uint64_t, WallTime now) noexcept override {
        ++maintains;
        maintained_at = now;
        return nullptr;
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        return inner_->checkpoint(directory);
    }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return inner_->scrub(); }
    std::vector<BadBlock> worn;  ///< found by a scrub
    std::vector<BadBlock> rewriting() const noexcept override { return worn; }
    std::vector<BadBlock> bad;  ///< found by reads
    TableId bad_table;          ///< The table of those blocks.
    TableId table_of(const BadBlock&) const noexcept override { return bad.empty() ? TableId{} : bad_table; }
    std::vector<BadBlock> given_up;
    std::optional<TableId> unused;  ///< a table without entries
    bool may_hold(TableId table) const noexcept override { return table != unused; }
    std::vector<BadBlock> bad_blocks() const noexcept override { return bad; }
    std::optional<Error> refuse_discards;
    Result<void> give_up(const BadBlock& block) noexcept override {
        if (refuse_discards) return *refuse_discards;
        bad.clear();
        unreadable.reset();
        rotten_hints = 0;
        given_up.push_back(block);
        Retirement all;
        all.table = bad_table;
        all.tokens = block.tokens;
        all.whole = true;
        return inner_->retire(all);
    }
    Result<void> retire(const Retirement& retirement) noexcept override {
        retirements.push_back(retirement);
        return inner_->retire(retirement);
    }
    std::function<std::unique_ptr<BulkLoad>()> make_load;
    std::unique_ptr<BulkLoad> load(TableId, TokenRange) noexcept override { return make_load ? make_load() : nullptr; }
    EngineStats stats() const noexcept override {
        EngineStats stats = inner_->stats();
        stats.synced = synced_;
        stats.writable = !refuse_writes;
        return stats;
    }
    std::optional<EngineHealth> reported_health;
    void health(EngineHealth& out) const noexcept override {
        StorageEngine::health(out);
        if (reported_health) out = *reported_health;
    }

private:
    class Sync final : public Work {
    public:
        Sync(ScriptedEngine& engine, SyncDepth depth, Sequence until) : engine_(engine), depth_(depth), until_(until) {}
        void run() noexcept override {}
        Result<void> finish() noexcept override {
            if (engine_.fail_sync) return *engine_.fail_sync;
            if (depth_ == SyncDepth::synced) engine_.synced_ = until_;
            return {};
        }

    private:
        ScriptedEngine& engine_;
        SyncDepth depth_;
        Sequence until_;
    };
    class Broken final : public Snapshot {
    public:
        explicit Broken(Error error) : error_(std::move(error)) {}
        Result<Found> get(const EntryKey&) const noexcept override { return error_; }
        Result<std::unique_ptr<Cursor>> scan(const ScanRange&) const noexcept override { return error_; }

    private:
        Error error_;
    };
    class Observed final : public Snapshot {
    public:
        using Observer = std::function<void(const ScanRange&)>;
        Observed(std::shared_ptr<const Snapshot> whole, Observer observer)
            : whole_(std::move(whole)), observer_(std::move(observer)) {}
        Result<Found> get(const EntryKey& key) const noexcept override { return whole_->get(key); }
        Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
            ScanRange endless = range;
            endless.cancelled = nullptr;
            auto cursor = std::make_unique<Reporting>();
            cursor->whole = std::move(*whole_->scan(endless));
            cursor->report = [observer = observer_, range] { observer(range); };
            return std::unique_ptr<Cursor>(std::move(cursor));
        }

    private:
        struct Reporting final : Cursor {
            Result<bool> next() noexcept override {
                report();
                return whole->next();
            }
            EntryKey key() const noexcept override { return whole->key(); }
            View entry() const noexcept override { return whole->entry(); }

            std::unique_ptr<Cursor> whole;
            std::function<void()> report;
        };
        std::shared_ptr<const Snapshot> whole_;
        Observer observer_;
    };
    /// A snapshot with one unreadable key.
    class Damaged final : public Snapshot {
    public:
        Damaged(std::shared_ptr<const Snapshot> whole, Bytes key) : whole_(std::move(whole)), key_(std::move(key)) {}
        Result<Found> get(const EntryKey& key) const noexcept override {
            if (key.key == View(key_)) return fail(Code::corrupt, "a block's checksum does not hold");
            return whole_->get(key);
        }
        Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
            return whole_->scan(range);
        }

    private:
        std::shared_ptr<const Snapshot> whole_;
        Bytes key_;
    };
    /// A snapshot whose first hint records are unreadable.
    class Rotten final : public Snapshot {
    public:
        Rotten(std::shared_ptr<const Snapshot> whole, std::size_t records)
            : whole_(std::move(whole)), records_(records) {}
        Result<Found> get(const EntryKey& key) const noexcept override { return whole_->get(key); }
        Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
            auto cursor = whole_->scan(range);
            if (!cursor || range.table != tables::hint_table) return cursor;
            ScanRange all = range;
            all.resume = false;
            auto bad = whole_->scan(all);
            Bytes last;
            for (std::size_t n = 0; n < records_ && *(*bad)->next(); ++n) last.assign((*bad)->key().key);
            return std::unique_ptr<Cursor>(std::make_unique<Skipping>(std::move(*cursor), std::move(last)));
        }

    private:
        class Skipping final : public Cursor {
        public:
            Skipping(std::unique_ptr<Cursor> whole, Bytes last) : whole_(std::move(whole)), last_(std::move(last)) {}
            Result<bool> next() noexcept override {
                if (std::exchange(is_behind_, false)) return more_;
                bool met = false;
                while ((more_ = *whole_->next()) && whole_->key().key <= View(last_)) met = true;
                is_behind_ = met;
                if (met) return fail(Code::corrupt, "a block's checksum does not hold");
                return more_;
            }
            EntryKey key() const noexcept override { return whole_->key(); }
            View entry() const noexcept override { return whole_->entry(); }

        private:
            std::unique_ptr<Cursor> whole_;
            Bytes last_;              ///< the last key in the damaged block
            bool is_behind_ = false;  ///< after the damaged block, on an entry that was not returned yet
            bool more_ = false;
        };
        std::shared_ptr<const Snapshot> whole_;
        std::size_t records_;
    };
    std::unique_ptr<StorageEngine> inner_;
    Sequence applied_ = 0;
    Sequence synced_ = 0;
};

}  // namespace ashlar::test
