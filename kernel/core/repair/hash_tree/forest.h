// The Merkle trees of all tables of this node, and the writes that they do not include yet.
//
// A table gets its tree at the first request, with every bucket stale, unless a start has restored it. Writes to a
// table without a tree are not tracked, and the node's own records (tables/hint_record.h) never have one. A write that
// does not fit into the batch makes its bucket stale instead. RangeHashes moves the batches into the trees. Event loop
// only.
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
    /// A bucket that one scan cannot read to its end would never become known, so it must be split.
    static constexpr std::uint32_t full_most = 16'000;

    /// A bucket with more than `full` keys is split (BucketTree). A batch holds at most `waiting_most` writes.
    explicit HashTrees(std::uint32_t full = 2000, std::size_t waiting_most = 32'768)
        : full_(std::min(full, full_most)), waiting_most_(waiting_most) {}

    /// Call this before the engine applies the writes. It does no harm if the engine then rejects them.
    void track(std::span<const Write> batch, StorageEngine& engine);
    /// Marks a range as stale, for example after a block was discarded. Table {0} stands for all tables.
    void mark_range(TableId table, const TokenRange& tokens);

    /// The number of tracked writes that are waiting for begin_update().
    std::size_t waiting() const { return waiting_.keys().size(); }
    /// Whether the tree of a table includes all writes so far.
    bool is_current(TableId table) const {
        return !waiting_.touches(table) && (updating_ == nullptr || !updating_->touches(table));
    }
    /// Takes the waiting writes, and returns those of their keys that lie in known buckets. Only one update may be in
    /// progress, and no scan may end before it does.
    std::shared_ptr<const WrittenKeys> begin_update();
    /// Applies the changes of the keys that begin_update() returned.
    void end_update(const std::vector<std::optional<WrittenKeys::Change>>& changes);
    /// Sets how many threads share the lookups of each further batch.
    void plan_lookups(std::size_t threads) { lookup_threads_ = threads; }

    BucketTree& tree(TableId table);
    /// Passes the first tokens of all partitions, in ascending order, to every tree (BucketTree::divide).
    void divide(BucketTree::Partitions partitions);
    /// Names the tables with key groups, and the number of keys from which a group may be large.
    void watch(std::set<TableId> tables, std::uint32_t keys);
    /// Removes the tree of a dropped table.
    void forget(TableId table) { trees_.erase(table); }
    std::size_t buckets() const;
    /// Divides the memory for expiries and purges among the present buckets. Call it from time to time.
    void share_transition_memory();

    std::uint32_t full() const { return full_; }
    const std::map<TableId, BucketTree>& trees() const { return trees_; }

    SavedBuckets& saved() { return saved_; }
    /// Replaces the trees with the buckets of a saved file.
    void restore(SavedBuckets saved);
    /// Returns buckets that have changed since this function last returned them, and that include all writes so far. It
    /// visits at most `most` changed buckets, and sets `has_more` if there are others.
    std::vector<SavedBucket> take_changed(std::size_t most, bool& has_more);
    /// Makes take_changed() return every known bucket again.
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
