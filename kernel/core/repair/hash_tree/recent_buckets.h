// Caches what the latest scans of whole buckets found, token by token, so that a part of a known bucket is known, too.
//
// The tree has one hash for each bucket. A partition smaller than its bucket (a table of few keys has a single one)
// would otherwise be scanned for every comparison, though nothing was written. A cached scan is valid while the tree
// knows the bucket with the same hash. It is not used for a request with an earlier clock or permit than the scan had.
// Partitions in one bucket have permits of their own, and a tombstone that may be purged in one still counts in
// another. Bounded: the least recently used go first. A plain value; loop only; nothing here fails.
#pragma once

#include <cstddef>
#include <list>
#include <optional>
#include <vector>

#include "repair/hash_tree/bucket_tree.h"

namespace ashlar::repair {

class RecentBuckets {
public:
    static constexpr std::size_t buckets_most = 64;
    static constexpr std::size_t tokens_most = 65'536;  ///< of all buckets: 4 MB

    /// `tokens`: all tokens of the bucket as of `keep`, sorted.
    void remember(TableId table, const TokenRange& bucket, const Keep& keep, const std::vector<TokenContent>& tokens);
    /// Drops the buckets that overlap a range.
    void forget(TableId table, const TokenRange& range);
    /// The content of a part of a bucket that the tree knows (Step::known); nothing: it is not cached.
    std::optional<Content> part(TableId table, const TokenRange& part, const Keep& keep,
                                const BucketTree::Step& bucket);

private:
    struct Kept {
        TableId table;
        TokenRange bucket;
        Keep keep;
        Content whole;
        std::vector<TokenContent> tokens;
    };
    std::list<Kept> kept_;  ///< the most recently used first
    std::size_t tokens_ = 0;
};

}  // namespace ashlar::repair
