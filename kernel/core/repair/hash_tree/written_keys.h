// A batch of written keys whose changes are not in the Merkle trees yet.
//
// Replicas apply writes without reading, so the write path does not know the entry that a write replaces. The batch
// therefore holds a snapshot of the engine from before its first write. Looking each key up in that snapshot and in a
// later one gives the change of its hash, however often the key was written in between. The lookups run on worker
// threads, each with snapshots of its own, and everything else on the event loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/entry_timeline.h"

namespace ashlar::repair {

class WrittenKeys {
public:
    static constexpr std::size_t key_bytes_most = 4 << 20;

    struct Key {
        Token token = 0;
        TableId table;
        std::uint32_t offset = 0, length = 0;  ///< The position of the key's bytes within the batch.
    };
    struct Change {
        EntryTimeline before, after;
    };

    /// Adds a key to the batch, before the key is written. Returns false if the batch would exceed key_bytes_most. The
    /// first call takes one snapshot for each of the `threads` that will do the lookups.
    bool add(const EntryKey& key, StorageEngine& engine, std::size_t threads);
    std::size_t threads() const { return before_.size(); }
    const std::vector<Key>& keys() const { return keys_; }
    bool empty() const { return keys_.empty(); }
    /// Whether a key of this table was ever added.
    bool touches(TableId table) const { return tables_.contains(table); }

    /// Sorts the keys in the engine's order and removes duplicates.
    void sort();
    void erase_if(const std::function<bool(const Key&)>& is_unwanted) { std::erase_if(keys_, is_unwanted); }
    /// Looks up one part of the keys, number `share` of `shares`, before and after the writes (the snapshot `later`).
    /// `shares` is at most threads(). `changes` has an element per key, which stays empty if the key cannot be read.
    void find_changes(std::size_t share, std::size_t shares, const Snapshot& later, const Joiner& joiner,
                      std::span<std::optional<Change>> changes) const;

private:
    EntryKey full_key(const Key& key) const {
        return {key.token, key.table, View(bytes_).substr(key.offset, key.length)};
    }

    std::vector<std::shared_ptr<const Snapshot>> before_;
    std::vector<Key> keys_;
    Bytes bytes_;
    std::set<TableId> tables_;
};

}  // namespace ashlar::repair
