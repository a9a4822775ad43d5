// The hash tree of one table: remembers the hashes of token ranges, so that they need not be read again.
//
// Buckets divide the token space at fixed borders: a bucket is the whole space, or a quarter of a bucket that had too
// many keys, or keys of several partitions. So the tree knows the hash of each partition, and a write makes that of one
// unknown. The borders do not depend on ownership: after a change of the ring only buckets that no longer lie in one
// partition are scanned. Replicas may have split their buckets differently. They compare ranges, and the hash of a
// range does not depend on the buckets.
//
// A write only marks its bucket stale: one walk of at most 32 steps, without a read, a hash or an allocation. A stale
// bucket is scanned when it is next compared: begin(), then learn() with what the scan found. A write meanwhile leaves
// the bucket stale. A bucket is also stale from the moment when one of its values expires or one of its tombstones may
// be purged.
//
// Memory: 56 bytes for each bucket, and a third of that for the inner nodes: 75 MB for 1,000,000 buckets. Loop only.
// Nothing here fails.
//
// Source: G. DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007, section 4.7 (Merkle trees
// per key range); the fixed borders and the commutative hash are ours, for rings that change.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/types.h"
#include "repair/hash_tree/set_hash.h"

namespace ashlar::repair {

inline constexpr TokenRange whole_circle{0, ~Token{0}};
inline constexpr WallTime no_moment{std::numeric_limits<std::int64_t>::max()};

/// What is known of a set of entries: equal hashes mean equal sets.
struct Content {
    SetHash sum;
    std::uint32_t keys = 0;
    std::uint32_t tombstones = 0;    ///< of them: keys with nothing but tombstones
    WallTime expires = no_moment;    ///< the first moment at which a value expires
    WallTime forgotten = no_moment;  ///< the first permit (Keep::forget_before) that purges one of its tombstones

    /// Whether this is still true as of `keep`.
    bool holds(const Keep& keep) const { return keep.now < expires && keep.forget_before <= forgotten; }
    Content& operator+=(const Content& other) {
        sum += other.sum;
        keys += other.keys;
        tombstones += other.tombstones;
        expires = std::min(expires, other.expires);
        forgotten = std::min(forgotten, other.forgotten);
        return *this;
    }
};

/// All entries of one token, as a scan found them.
struct TokenContent {
    Token token = 0;
    Content content;
};

class BucketTree {
public:
    /// A bucket with more than `full` keys is split in four. Four neighbours with less than a quarter of `full` between
    /// them are merged again. `full`: at least 4.
    explicit BucketTree(std::uint32_t full = 2000) : full_(full), nodes_(1) {}

    /// The first tokens of all partitions, ascending.
    using Partitions = std::shared_ptr<const std::vector<Token>>;
    /// From now on a bucket with keys lies in one of these, as soon as it has been scanned.
    void divide(Partitions partitions) { partitions_ = std::move(partitions); }
    /// Whether these tokens belong to several partitions.
    bool is_divided(const TokenRange& tokens) const;

    /// An entry of this token was written.
    void mark(Token token);
    /// Anything in this range may have changed.
    void mark_range(const TokenRange& range);

    /// The first part of a range that has one answer.
    struct Step {
        TokenRange tokens;   ///< begins where the range does, ends within it
        bool known = false;  ///< `content` is valid; else the tokens must be scanned
        Content content;
    };
    Step first_of(const TokenRange& range, const Keep& keep) const;
    /// Whether no scan is needed to answer for a range.
    bool knows(TokenRange range, const Keep& keep) const;
    /// The whole bucket that holds a token.
    Step bucket_of(Token token, const Keep& keep) const;

    /// A scan of these tokens begins now; returns the number to pass to learn().
    std::uint32_t begin(const TokenRange& tokens);
    /// Takes what that scan found, sorted by token and complete up to `through`. The content becomes known if the
    /// tokens are a whole bucket, and no write and no other scan has touched it since. If one has, the result still
    /// shows whether the bucket must be split: smaller buckets are written less often. A scan that ends before its
    /// bucket does is useful only if it found more than `full` keys. `forgot`: entries were left out because they may
    /// be purged.
    void learn(const TokenRange& tokens, std::uint32_t begun, std::span<const TokenContent> found, Token through,
               bool forgot = false);

    /// Divides the range along the buckets into at most `most` (at least 4) ranges; only itself if it is in one bucket.
    std::vector<TokenRange> cut(const TokenRange& range, std::size_t most) const;

    /// About how many keys are in a range, as the last scans found them. Nothing is known of a bucket never scanned.
    std::uint64_t keys_about(const TokenRange& range) const { return keys_about(Place{0, whole_circle}, range); }

    std::size_t buckets() const { return buckets_; }
    std::uint32_t full() const { return full_; }

    /// A bucket as it is saved on disk (tree_codec.h).
    struct Bucket {
        TokenRange tokens;
        bool known = false;  ///< without regard to permits: it has no tombstone, and none was left out
        Content content;     ///< valid if known
    };
    Bucket bucket_at(Token token) const;
    /// Restores a saved tree: put() all its buckets in order, then grown(). False: no tree has such a bucket.
    bool put(const Bucket& bucket);
    void grown() { renew_all(0); }
    /// Buckets that bucket_at() calls known.
    std::size_t known_buckets() const;

private:
    struct Node {
        Content content;             ///< of a bucket, or of an inner node, if it is fresh
        std::uint32_t quarters = 0;  ///< the first of its four children; 0: this is a bucket
        std::uint32_t scan = 0;      ///< of a bucket: the newest scan begun since the last write; 0: none
        bool fresh = false;
        bool forgot = false;  ///< of a bucket: its scan left out what may be purged
    };
    /// A node with its token range.
    struct Place {
        std::uint32_t node = 0;
        TokenRange tokens;
    };

    void mark_range(const Place& place, const TokenRange& range);
    std::uint64_t keys_about(const Place& place, const TokenRange& range) const;
    Place quarter(const Place& parent, unsigned which) const;
    Place quarter_with(const Place& parent, Token token) const;
    /// The bucket with exactly this range, if there is one.
    std::optional<Place> find(const TokenRange& bucket) const;
    void fill(const Place& place, std::span<const TokenContent> found, Token through, bool forgot);
    void cut_in_four(const Place& place);
    void make_one(std::uint32_t node);
    /// Whether a bucket with so many keys must be split.
    bool is_too_large(const TokenRange& tokens, std::uint64_t keys) const {
        return tokens.first != tokens.last && (keys > full_ || (keys != 0 && is_divided(tokens)));
    }
    void renew_above(Token token);
    void renew(const Place& place);
    void renew_all(std::uint32_t node);
    void add_up(std::uint32_t node);
    /// A token with more keys than a bucket is read again after a start, which tells its name (large_tokens.h).
    bool lasts(const Node& bucket) const {
        return bucket.fresh && !bucket.forgot && bucket.content.tombstones == 0 && bucket.content.keys <= full_;
    }

    std::uint32_t full_;
    Partitions partitions_;  ///< none: one for all tokens
    std::uint32_t scans_ = 0;
    std::vector<Node> nodes_;           ///< the first covers the whole table
    std::vector<std::uint32_t> spare_;  ///< groups of four children that are free again
    std::size_t buckets_ = 1;
};

}  // namespace ashlar::repair
