// The storage engine as the modules of a node see it: whatever they write or drop is reported to the Merkle trees, and
// whatever they write also to the change feeds and watches.
//
// All writes pass through here, so none can be missed, and the engine itself knows nothing of the trees. A write costs
// a copy of its key. Loop only, like the engine.
#pragma once

#include "base/forwarding_engine.h"
#include "repair/hash_tree/forest.h"
#include "tables/feed_reads.h"

namespace ashlar::repair {

class WriteTrackingEngine final : public base::ForwardingEngine {
public:
    WriteTrackingEngine(StorageEngine& engine, HashTrees& forest) : ForwardingEngine(engine), forest_(forest) {}
    void connect(tables::WriteObserver& observer) { observer_ = &observer; }

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        forest_.track(batch, engine_);
        Result<Sequence> applied = engine_.apply(batch);
        if (is_observed() && applied) observer_->written(batch);
        return applied;
    }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        forest_.track(std::span<const Write>(&write, 1), engine_);
        Result<Sequence> applied = engine_.apply_update(write, seen);
        if (is_observed() && applied) observer_->written(std::span<const Write>(&write, 1));
        return applied;
    }
    Result<void> retire(const Retirement& retirement) noexcept override {
        auto retired = engine_.retire(retirement);
        // A purge changes no hash: whether a tombstone counts depends on the permit alone (BucketTree).
        if (!retired || !retirement.whole) return retired;
        // For a dropped table, no tree is the same as one that is all stale.
        if (retirement.tokens == whole_circle)
            forest_.forget(retirement.table);
        else
            forest_.mark_range(retirement.table, retirement.tokens);
        return retired;
    }
    Result<void> give_up(const BadBlock& bad) noexcept override {
        auto given_up = engine_.give_up(bad);
        if (given_up) forest_.mark_range(TableId{}, bad.tokens);
        return given_up;
    }

private:
    bool is_observed() const { return observer_ != nullptr && observer_->is_active; }

    HashTrees& forest_;
    tables::WriteObserver* observer_ = nullptr;
};

}  // namespace ashlar::repair
