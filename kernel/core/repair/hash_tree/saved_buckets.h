// Remembers which Merkle tree buckets are in the file of saved trees, and invalidates them before their data changes.
//
// The file is never updated in place. Instead, the first change to a saved bucket is preceded by a dirty mark, which is
// an ordinary write to the storage engine. Writes become durable in order, so no change survives a crash without its
// mark. Every bucket in the file is therefore either correct or overlapped by a mark with a later sequence number,
// however old the bucket is, and saving needs no sync on the write path. Event loop only.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/content.h"

namespace ashlar::repair {

struct SavedBucket {
    TableId table;
    TokenRange tokens;
    Content content;
    Sequence as_of = 0;  ///< The sequence number of the last engine write that the content includes.
};

struct DirtyMark {
    TableId table;  ///< {0} stands for all tables.
    TokenRange tokens;
    Sequence sequence = 0;  ///< The mark's sequence number. Buckets saved before it are invalid.
};

/// Calls `visit` for each record in the engine that invalidates saved buckets (a dirty mark). It may block.
Result<void> read_dirty_marks(const Snapshot& snapshot, const std::function<void(const DirtyMark&)>& visit);

class SavedBuckets {
public:
    using Buckets = std::map<std::pair<TableId, Token>, SavedBucket>;
    /// Further buckets are not saved, which bounds the size of the file.
    static constexpr std::size_t buckets_most = 2 << 20;

    /// Invalidates the saved buckets that the batch touches, and writes all pending dirty marks to the engine. The
    /// batch may be applied only if this succeeds.
    Result<void> prepare(std::span<const Write> batch, StorageEngine& engine);
    /// Invalidates the buckets in a range of one table, or of all tables if `table` is {0}.
    void invalidate(TableId table, const TokenRange& tokens);
    /// Invalidates every bucket in the file, including those that this object has not loaded.
    void invalidate_file();
    /// Invalidates the buckets in a range whose data will change outside the order of writes, and saves none there
    /// until release() is called with the same range.
    void hold(TableId table, const TokenRange& tokens);
    void release(TableId table, const TokenRange& tokens);
    /// Lets the engine purge a dirty mark that is no longer needed.
    void discard(const DirtyMark& mark) { obsolete_.push_back(mark); }

    /// Prepares to save a bucket, by invalidating any larger saved bucket that contains it. Returns false if the bucket
    /// need not be saved, because the file already has the same content or is full, or must not be saved.
    bool make_way(const SavedBucket& bucket);
    /// Adds a bucket in place of those that overlap it.
    void add(const SavedBucket& bucket);
    /// Removes the buckets that a dirty mark invalidates, and returns whether there were any.
    bool erase(const DirtyMark& mark);

    const Buckets& buckets() const { return buckets_; }

private:
    Buckets::iterator first_overlapping(TableId table, const TokenRange& tokens);
    bool overlaps(Buckets::const_iterator at, TableId table, const TokenRange& tokens) const;

    Buckets buckets_;  ///< They are indexed by table and first token, and do not overlap.
    std::vector<DirtyMark> owed_, obsolete_;
    std::vector<std::pair<TableId, TokenRange>> held_;
};

}  // namespace ashlar::repair
