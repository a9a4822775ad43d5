// A storage engine that passes every call on to another engine. A wrapper derives from it and overrides some calls.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/storage_engine.h"

namespace ashlar::base {

class ForwardingEngine : public StorageEngine {
public:
    explicit ForwardingEngine(StorageEngine& engine) : engine_(engine) {}

    Result<Sequence> apply(std::span<const Write> batch) noexcept override { return engine_.apply(batch); }
    std::unique_ptr<Work> sync(SyncDepth depth) noexcept override { return engine_.sync(depth); }
    Result<Found> get(const EntryKey& key) noexcept override { return engine_.get(key); }
    std::shared_ptr<const Snapshot> snapshot() noexcept override { return engine_.snapshot(); }
    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override {
        return engine_.maintain(budget_bytes, now);
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        return engine_.checkpoint(directory);
    }
    bool files_are_immutable() const noexcept override { return engine_.files_are_immutable(); }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return engine_.scrub(); }
    std::vector<BadBlock> rewriting() const noexcept override { return engine_.rewriting(); }
    std::vector<BadBlock> bad_blocks() const noexcept override { return engine_.bad_blocks(); }
    Result<void> give_up(const BadBlock& bad) noexcept override { return engine_.give_up(bad); }
    bool may_hold(TableId table) const noexcept override { return engine_.may_hold(table); }
    Result<void> retire(const Retirement& retirement) noexcept override { return engine_.retire(retirement); }
    EngineStats stats() const noexcept override { return engine_.stats(); }
    std::optional<TableSizes> table_sizes() const noexcept override { return engine_.table_sizes(); }
    Sequence applied() const noexcept override { return engine_.applied(); }
    Sequence synced() const noexcept override { return engine_.synced(); }
    EngineFigures figures() const noexcept override { return engine_.figures(); }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        return engine_.apply_update(write, seen);
    }
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override { return engine_.scan_now(range); }
    void health(EngineHealth& out) const noexcept override { engine_.health(out); }
    TableId table_of(const BadBlock& bad) const noexcept override { return engine_.table_of(bad); }
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override {
        return engine_.load(table, tokens);
    }

protected:
    StorageEngine& engine_;
};

}  // namespace ashlar::base
