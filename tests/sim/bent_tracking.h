// Wraps a storage engine to inject bugs that keep some writes out of the Merkle trees.
//
// To update its trees, a node looks up each key of a batch of writes in two engine snapshots, one from before the batch
// and one from after it. For a key that the bug skips, this wrapper answers both lookups with the current entry, so the
// trees see no change. The wrapper may also affect a snapshot that was taken for another purpose, but its reader then
// merely sees newer data.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/forwarding_engine.h"
#include "swarm.h"

namespace ashlar::sim {

class BentTracking final : public base::ForwardingEngine {
public:
    BentTracking(StorageEngine& engine, Sabotage sabotage, std::size_t batch_keys)
        : ForwardingEngine(engine), sabotage_(sabotage), batch_keys_(batch_keys) {}

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        for (const Write& write : batch) note(write.key);
        return engine_.apply(batch);
    }
    Result<Sequence> apply_update(const Write& write, Sequence seen) noexcept override {
        note(write.key);
        return engine_.apply_update(write, seen);
    }
    std::shared_ptr<const Snapshot> snapshot() noexcept override {
        const auto taken = std::make_shared<BentSnapshot>(*this);
        latest_ = taken;
        return taken;
    }

private:
    using Name = std::pair<TableId, Bytes>;

    struct BentSnapshot final : Snapshot {
        explicit BentSnapshot(BentTracking& of) : owner(of), straight(of.engine_.snapshot()) {}
        Result<Found> get(const EntryKey& key) const noexcept override {
            const Name name{key.table, Bytes(key.key)};
            if (std::exchange(owner.hidden_, std::nullopt) != name) {
                if (!untracked.contains(name)) return straight->get(key);
                owner.hidden_ = name;
            }
            current = owner.engine_.snapshot();
            return current->get(key);
        }
        Result<std::unique_ptr<Cursor>> scan(const ScanRange& range) const noexcept override {
            return straight->scan(range);
        }

        BentTracking& owner;
        std::shared_ptr<const Snapshot> straight;
        mutable std::shared_ptr<const Snapshot> current;  ///< Keeps the result of the last get() alive.
        std::size_t writes = 0;                           ///< The writes since the snapshot was taken.
        std::set<Name> tracked, untracked;
    };

    void note(const EntryKey& key) {
        if (!latest_.expired()) batches_.push_back(std::exchange(latest_, {}));
        std::erase_if(batches_, [](const auto& batch) { return batch.expired(); });
        const Name name{key.table, Bytes(key.key)};
        for (const auto& held : batches_) {
            BentSnapshot& batch = *held.lock();
            const bool is_dropped =
                sabotage_ == Sabotage::skip_first_write ? batch.writes == 0 : batch.writes >= batch_keys_;
            ++batch.writes;
            if (!batch.tracked.contains(name)) (is_dropped ? batch.untracked : batch.tracked).insert(name);
        }
    }

    Sabotage sabotage_;
    std::size_t batch_keys_;
    std::weak_ptr<BentSnapshot> latest_;                ///< The last snapshot, if no write has followed it yet.
    std::vector<std::weak_ptr<BentSnapshot>> batches_;  ///< The snapshots taken just before a batch of writes.
    std::optional<Name> hidden_;                        ///< A skipped key whose second lookup is still to come.
};

}  // namespace ashlar::sim
