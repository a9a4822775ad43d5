// The engine: commit log, memtable, table files, compaction, as one StorageEngine.
//
// This class only routes; each part lives in a file of its own (see docs/internals/disk.md for the formats and
// docs/internals/decisions/ for the choices). Loop only, as the contract says: what may block leaves as Work.
#pragma once

#include <functional>
#include <memory>

#include "ashlar/storage_engine.h"
#include "engine_context.h"
#include "maintenance.h"
#include "memtable_inserter.h"
#include "recovery.h"

namespace ashlar::lsm {

class Lsm final : public StorageEngine {
public:
    /// Opens or makes the engine of a disk. Blocking. Refuses: corrupt, unsupported, io, no_space.
    static Result<std::unique_ptr<Lsm>> open(Host& host, const Tuning& tuning);
    ~Lsm() override;

    Result<Sequence> apply(std::span<const Write> batch) noexcept override { return apply(batch, 0); }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        return apply(std::span<const Write>(&write, 1), seen);
    }
    std::unique_ptr<Work> sync(SyncDepth depth) noexcept override;
    Result<Found> get(const EntryKey& key) noexcept override;
    std::shared_ptr<const Snapshot> snapshot() noexcept override;
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override;
    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override;
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override;
    bool files_are_immutable() const noexcept override { return true; }
    std::unique_ptr<ScrubWork> scrub() noexcept override;
    std::vector<BadBlock> rewriting() const noexcept override;
    std::vector<BadBlock> bad_blocks() const noexcept override;
    Result<void> give_up(const BadBlock& bad) noexcept override;
    TableId table_of(const BadBlock& bad) const noexcept override;
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override;
    bool may_hold(TableId table) const noexcept override;
    Result<void> retire(const Retirement& retirement) noexcept override;
    EngineStats stats() const noexcept override;
    std::optional<TableSizes> table_sizes() const noexcept override;
    Sequence applied() const noexcept override { return state_->applied; }
    Sequence synced() const noexcept override { return state_->synced; }
    EngineFigures figures() const noexcept override;
    void health(EngineHealth& out) const noexcept override;

private:
    Lsm(Host& host, const Tuning& tuning);
    Result<Sequence> apply(std::span<const Write> batch, Sequence seen) noexcept;
    Result<void> admit(std::uint64_t bytes);
    /// The facts of stats() that only this engine has, each with its description for /metrics.
    using TakeFact = std::function<void(View name, std::uint64_t value, View metric, View help)>;
    void each_fact(bool of_empty_levels, const TakeFact& take) const;

    Random& random_;
    EngineContext context_;
    std::unique_ptr<State> state_;
    std::unique_ptr<Maintenance> maintenance_;
    MemtableInserter inserter_;
    Meter::Counter& applied_count_;
    Meter::Counter& refused_count_;
};

/// For the descriptor.
Result<std::unique_ptr<StorageEngine>> make_lsm(Host& host, const Settings& settings);

}  // namespace ashlar::lsm
