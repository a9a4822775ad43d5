// Wraps a storage engine that was built for an earlier revision of the plugin interface. Its virtual table lacks the
// methods that were added later, so the wrapper gives them their default behaviour.
#pragma once

#include "ashlar/plugin.h"
#include "base/forwarding_engine.h"

namespace ashlar::host {

class EarlierEngine final : public base::ForwardingEngine {
public:
    EarlierEngine(StorageEngine& engine, const Descriptor& module)
        : ForwardingEngine(engine), revision_(module.revision) {}
    static bool is_needed(const Descriptor& module) { return module.revision < revision::storage_engine; }

    EngineFigures figures() const noexcept override {
        return revision_ >= 2 ? engine_.figures() : StorageEngine::figures();
    }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        return revision_ >= 3 ? engine_.apply_update(write, seen) : StorageEngine::apply_update(write, seen);
    }
    std::unique_ptr<Cursor> scan_now(const ScanRange& range) noexcept override {
        return revision_ >= 4 ? engine_.scan_now(range) : nullptr;
    }
    void health(EngineHealth& out) const noexcept override {
        revision_ >= 5 ? engine_.health(out) : StorageEngine::health(out);
    }
    TableId table_of(const BadBlock& bad) const noexcept override {
        return revision_ >= 7 ? engine_.table_of(bad) : TableId{};
    }
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override {
        return revision_ >= 8 ? engine_.load(table, tokens) : nullptr;
    }

private:
    std::uint32_t revision_;
};

}  // namespace ashlar::host
