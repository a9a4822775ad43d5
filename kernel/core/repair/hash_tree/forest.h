// The Merkle trees of all tables of this node, and the writes that they do not include yet.
//
// A table gets its tree when its hashes are first requested, unless the tree was loaded from disk. Writes to a table
// without a tree are not tracked, and internal records such as hints have no tree. Written keys are collected in a
// batch, which RangeHashes applies to the trees. A write that does not fit into the batch makes its leaf (bucket) stale
// instead. Event loop only.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/bucket_tree.h"
#include "repair/hash_tree/saved_buckets.h"
#include "repair/hash_tree/written_keys.h"

namespace ashlar::repair {

class HashTrees {
public:
    /// The upper limit on the keys per bucket. A bucket must be small enough for one scan to read all of it.
    static constexpr std::uint32_t full_most = 16'000;

    /// A bucket with more than `full` keys is split (BucketTree). A batch holds at most `waiting_most` writes.
    explicit HashTrees(std::uint32_t full = 2000, std::size_t waiting_most = 32'768)
        : full_(std::min(full, full_most)), waiting_most_(waiting_most) {}

    /// Notes the keys of these writes. Call it before the engine applies them. It is harmless if they are rejected.
    void track(std::span<const Write> batch, StorageEngine& engine);
    /// Marks a range as stale, for example after a block was discarded. Table {0} stands for all tables.
    void mark_range(TableId table, const TokenRange& tokens);

    /// The number of tracked writes that are waiting for begin_update().
    std::size_t waiting() const { return waiting_.keys().size(); }
    /// Whether the tree of a table includes all writes so far.
    bool is_current(TableId table) const {
        return !waiting_.touches(table) && (updating_ == nullptr || !updating_->touches(table));
    }
    /// Takes the batch of pending writes, and returns those of its keys whose buckets have valid hashes. Only one
    /// update may be in progress, and no scan may deliver its result before end_update().
    std::shared_ptr<const WrittenKeys> begin_update();
    /// Applies the changes of the keys that begin_update() returned.
    void end_update(const std::vector<std::optional<WrittenKeys::Change>>& changes);
    /// Sets how many threads share the lookups of each further batch.
    void plan_lookups(std::size_t threads) { lookup_threads_ = threads; }

    BucketTree& tree(TableId table);
    /// Passes the first tokens of all partitions, in ascending order, to every tree (BucketTree::divide).
    void divide(BucketTree::Partitions partitions);
    /// Sets the tables that have key groups, and the number of keys from which a bucket may hold a large group.
    void watch(std::set<TableId> tables, std::uint32_t keys);
    /// Removes the tree of a dropped table.
    void forget(TableId table) { trees_.erase(table); }
    std::size_t buckets() const;
    /// Divides the memory for queued expiries and purges among the existing buckets. Call it from time to time.
    void share_transition_memory();

    std::uint32_t full() const { return full_; }
    const std::map<TableId, BucketTree>& trees() const { return trees_; }

    SavedBuckets& saved() { return saved_; }
    /// Replaces the trees with the buckets of a saved file.
    void restore(SavedBuckets saved);
    /// Returns buckets that have changed since this function last returned them, and that include all writes so far. It
    /// visits at most `most` changed buckets, and sets `has_more` if there are others.
    std::vector<SavedBucket> take_changed(std::size_t most, bool& has_more);
    /// Makes take_changed() return every bucket that has a valid hash again.
    void note_all_changed();
    /// Invalidates everything that was saved, so that all buckets are saved again.
    void save_again();

private:
    static constexpr std::size_t transitions_least = 32, transitions_most = 512;

    BucketTree* find(TableId table);
    void configure(TableId table, BucketTree& tree) const;

    std::uint32_t full_;
    std::size_t waiting_most_;
    std::set<TableId> watched_tables_;
    std::uint32_t watched_keys_ = 0;
    std::size_t transitions_ = transitions_most;  ///< The number of expiries, and of purges, that a bucket may queue.
    BucketTree::Partitions partitions_;
    std::map<TableId, BucketTree> trees_;
    SavedBuckets saved_;
    std::size_t lookup_threads_ = 1;
    WrittenKeys waiting_;
    std::shared_ptr<WrittenKeys> updating_;
};

}  // namespace ashlar::repair
