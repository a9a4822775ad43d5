// A wrapper through which the modules of a node use the storage engine. It reports every write and every dropped range
// to the Merkle trees, and every write to the observers that modules have added.
//
// All writes and bulk loads pass through here, so none can be missed, and the engine itself knows nothing of the trees.
// A write costs a copy of its key, and the first write to a saved bucket also a dirty mark. Event loop only.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/forwarding_engine.h"
#include "repair/hash_tree/forest.h"
#include "tables/write_observer.h"

namespace ashlar::repair {

class WriteTrackingEngine final : public base::ForwardingEngine {
public:
    WriteTrackingEngine(StorageEngine& engine, HashTrees& forest, bool are_trees_saved = false)
        : ForwardingEngine(engine), forest_(forest), are_trees_saved_(are_trees_saved) {}
    tables::WriteObservers& observers() { return observers_; }

    Result<Sequence> apply(std::span<const Write> batch) noexcept override;
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override;
    Result<void> retire(const Retirement& retirement) noexcept override;
    Result<void> give_up(const BadBlock& bad) noexcept override;
    /// Returns nullptr if an observer needs to see the individual writes.
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override;

private:
    void notify(std::span<const Write> batch) const {
        for (tables::WriteObserver* observer : observers_)
            if (observer->is_active) observer->written(batch);
    }
    bool may_lose_marks_in(const BadBlock& bad, TableId table);

    HashTrees& forest_;
    bool are_trees_saved_;
    tables::WriteObservers observers_;
    /// For each damaged block (file and offset), the sequence number of the write that invalidated all saved buckets.
    std::map<std::pair<std::string, std::uint64_t>, Sequence> replacing_marks_;
};

}  // namespace ashlar::repair
