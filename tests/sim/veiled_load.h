// A bulk load behind the veil (veiled_engine.h). Its commit is sometimes put off or cancelled, as the contract allows,
// and it carries the injected bug of loads.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/work_of.h"
#include "swarm.h"

namespace ashlar::sim {

/// An entry of a load that owns its bytes.
struct LoadedEntry {
    Token token = 0;
    TableId table;
    Bytes key, entry;

    Write write() const { return {EntryKey{token, table, key}, entry}; }
};

class VeiledLoad final : public BulkLoad {
public:
    enum class Fate : std::uint8_t { commits, waits_once, is_cancelled, is_faked };
    /// Receives the entries when a commit has reported success. With Fate::is_faked, the engine does not have them.
    using Committed = std::function<void(std::vector<LoadedEntry>)>;

    VeiledLoad(std::unique_ptr<BulkLoad> load, Fate fate, Committed committed)
        : load_(std::move(load)), fate_(fate), committed_(std::move(committed)) {}

    Result<void> add(std::span<const Write> page) noexcept override {
        for (const auto& [key, entry] : page) entries_.push_back({key.token, key.table, Bytes(key.key), Bytes(entry)});
        return load_->add(page);
    }
    bool is_full() const noexcept override { return load_->is_full(); }
    Result<void> seal() noexcept override { return load_->seal(); }
    std::unique_ptr<Work> commit() noexcept override {
        if (fate_ == Fate::waits_once) return fate_ = Fate::commits, nullptr;
        if (fate_ == Fate::is_cancelled)
            return base::work_of([]() -> Result<void> { return fail(Code::overloaded, "the load was cancelled"); });
        auto work = fate_ == Fate::is_faked ? base::work_of([] { return Result<void>(); }) : load_->commit();
        return work == nullptr ? nullptr : std::make_unique<Commit>(*this, std::move(work));
    }

private:
    class Commit final : public Work {
    public:
        Commit(VeiledLoad& load, std::unique_ptr<Work> work) : load_(load), work_(std::move(work)) {}
        void run() noexcept override { work_->run(); }
        Result<void> finish() noexcept override {
            Result<void> outcome = work_->finish();
            if (outcome) load_.committed_(std::move(load_.entries_));
            return outcome;
        }

    private:
        VeiledLoad& load_;
        std::unique_ptr<Work> work_;
    };

    std::unique_ptr<BulkLoad> load_;
    Fate fate_;
    Committed committed_;
    std::vector<LoadedEntry> entries_;
};

}  // namespace ashlar::sim
