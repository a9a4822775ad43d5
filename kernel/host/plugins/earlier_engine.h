// A storage engine whose module was built for an earlier contract. Those end before methods that StorageEngine has
// today, and are the same up to there: so their modules go on working, and what they lack is made of what they have.
#pragma once

#include <string_view>

#include "ashlar/fingerprint.h"
#include "ashlar/plugin.h"
#include "base/forwarding_engine.h"

namespace ashlar::host {

class EarlierEngine final : public base::ForwardingEngine {
public:
    EarlierEngine(StorageEngine& engine, const Descriptor& module)
        : ForwardingEngine(engine),
          has_figures_(module.contract != std::string_view(fingerprint::storage_engine_0_2)),
          has_updates_(module.contract == std::string_view(fingerprint::storage_engine_0_6)) {}
    static bool is_needed(const Descriptor& module) {
        const std::string_view built_for = module.contract;
        return built_for != fingerprint::storage_engine &&
               (built_for == fingerprint::storage_engine_0_6 || built_for == fingerprint::storage_engine_0_4 ||
                built_for == fingerprint::storage_engine_0_2);
    }
    EngineFigures figures() const noexcept override {
        return has_figures_ ? engine_.figures() : figures_in(engine_.stats());
    }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        return has_updates_ ? engine_.apply_update(write, seen) : engine_.apply(std::span<const Write>(&write, 1));
    }
    std::unique_ptr<Cursor> scan_now(const ScanRange&) noexcept override { return nullptr; }

private:
    bool has_figures_;  ///< StorageEngine::figures()
    bool has_updates_;  ///< StorageEngine::apply_update()
};

}  // namespace ashlar::host
