// The Merkle tree of one table, which remembers the hashes of token ranges so that they need not be read again.
//
// The leaves are called *buckets*. A bucket is either the whole token space, or a quarter of a bucket that had too many
// keys or keys of several partitions, so the tree knows the hash of each partition. The boundaries do not depend on the
// replicas, and after a ring change only buckets that now span partitions are scanned. Replicas may have split their
// buckets differently, because they compare ranges, whose hashes do not depend on the buckets.
//
// A bucket's hash is either *known* or *stale*. A scan makes it known (begin(), then learn()), and from then on it is
// updated for writes (update()) and for expiries and purges (advance()). It becomes stale again when the bucket has to
// be split, after an untracked change (mark()), or after about as many writes as the bucket has keys. The last rule
// costs about one scanned entry per write, and keeps bulk loads from being tracked key by key.
//
// A bucket takes 96 bytes, and the inner nodes add a third to that. No operation can fail. Event loop only.
//
// Source: G. DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007, section 4.7 (Merkle trees
// per key range). Unlike Dynamo's, these trees have fixed boundaries and a commutative hash, to survive ring changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/types.h"
#include "repair/hash_tree/bucket_scan.h"
#include "repair/hash_tree/entry_timeline.h"
#include "repair/hash_tree/transition_queue.h"

namespace ashlar::repair {

class BucketTree {
public:
    /// A bucket with more than `full` keys is split in four, and four siblings with fewer than `full` / 4 keys in total
    /// are merged again. `full` must be at least 4.
    explicit BucketTree(std::uint32_t full = 2000) : full_(full), nodes_(1) {}

    /// Buckets with at least this many keys may hold a large key group, and are scanned more often to measure it.
    void watch_from(std::uint32_t keys) { watched_ = keys; }
    /// Sets how many future expiries, and how many future purges, each bucket queues. It must be at least 1.
    void limit_transitions(std::size_t capacity) { capacity_ = capacity; }

    /// The first tokens of all partitions, ascending.
    using Partitions = std::shared_ptr<const std::vector<Token>>;
    /// Sets the partitions. A bucket that has keys and spans several of them is split when it is next scanned.
    void divide(Partitions partitions) { partitions_ = std::move(partitions); }
    /// Whether these tokens belong to several partitions.
    bool is_divided(const TokenRange& tokens) const;

    /// Counts a write to the token's bucket. After enough writes the bucket becomes stale, since a rescan is cheaper.
    void count_write(Token token);
    /// Whether the hash of the token's bucket is valid, and so needs an update() for each entry that changes.
    bool follows(Token token) const { return nodes_[bucket_with(token).node].fresh; }
    /// Replaces one entry in the hash of its bucket, unless the bucket is stale.
    void update(Token token, const EntryTimeline& before, const EntryTimeline& after);
    /// Applies the expiries and tombstone purges that are due as of `keep` to the hashes in a range. Call it before
    /// querying the range for that time. Afterwards, the hashes for times before those changes are no longer known.
    void advance(const TokenRange& range, const Keep& keep) { advance(Place{0, whole_circle}, range, keep); }
    /// Makes the token's bucket stale, because one of its entries has changed and no update() will follow.
    void mark(Token token);
    /// Makes all buckets that overlap the range stale.
    void mark_range(const TokenRange& range);

    /// One step of a walk through a range: the longest prefix of the range that a single tree node covers.
    struct Step {
        TokenRange tokens;   ///< The prefix.
        bool known = false;  ///< If this is false, `content` is invalid and the tokens must be scanned.
        Content content;
    };
    Step first_of(const TokenRange& range, const Keep& keep) const;
    /// Applies the due expiries and purges in a range, and returns whether its hash is then known without a scan.
    bool knows(TokenRange range, const Keep& keep);
    /// The whole bucket that holds a token.
    Step bucket_of(Token token, const Keep& keep) const;

    /// Notes that a scan of these tokens is beginning, and returns a scan ID to pass to learn().
    std::uint32_t begin(const TokenRange& tokens);
    /// Stores the result of the scan `begun`, so that the buckets within `tokens` get valid hashes. A bucket stays
    /// stale if mark() was called for it during the scan, or if the scan ended early. Buckets with too many keys are
    /// split even then. With `finer`, any bucket that is not nearly empty is split, because another replica is asking
    /// for parts of it.
    void learn(const TokenRange& tokens, std::uint32_t begun, const ScannedBucket& found, bool finer = false);

    /// Splits a range along bucket boundaries into at most `most` ranges, where `most` is at least 4. A range within
    /// one bucket is returned whole.
    std::vector<TokenRange> cut(const TokenRange& range, std::size_t most) const;

    /// Estimates the number of keys in a range. A stale bucket counts with the keys that it had when it was last known.
    std::uint64_t keys_about(const TokenRange& range) const { return keys_about(Place{0, whole_circle}, range); }

    /// The size of the entries in some ranges, as a table's storage quota counts it.
    struct Size {
        std::uint64_t bytes = 0;
        WallTime expires = no_moment;     ///< Without writes, `bytes` does not change before this time.
        std::vector<TokenRange> unknown;  ///< These parts are not included, and must be scanned.
    };
    /// Adds the size of a range as of `now` to `size`. Unlike a hash, a size is not affected by purging tombstones.
    void add_size(const TokenRange& range, WallTime now, Size& size);
    /// Adds a write to the total bytes written, which bounds how much the table has grown since it was last measured.
    void note_written(std::uint64_t bytes) { written_bytes_ += bytes; }
    std::uint64_t written_bytes() const { return written_bytes_; }

    std::size_t buckets() const { return buckets_; }
    std::uint32_t full() const { return full_; }

    /// A bucket with a valid hash, in the form in which it is saved to disk (tree_saver.h).
    struct Bucket {
        TokenRange tokens;
        Content content;
    };
    /// Appends the buckets that have valid hashes and have changed since they were last returned. Each changed bucket
    /// uses up one unit of the budget `most`. Returns true if all changed buckets were visited.
    bool take_changed(std::size_t& most, std::vector<Bucket>& out) {
        return take_changed(Place{0, whole_circle}, most, out);
    }
    void note_all_changed();
    /// Fills a new tree with saved buckets, which must not overlap. take_changed() does not return them.
    void restore(std::span<const Bucket> buckets);

private:
    struct Node {
        Content content;  ///< Valid only while `fresh` is set.
        /// The bucket's future expiries and purges, if it has had any since its scan.
        std::unique_ptr<TransitionQueue> transitions;
        std::uint32_t quarters = 0;     ///< The index of the first of four children, or 0 for a bucket.
        std::uint32_t scan = 0;         ///< The ID of the latest scan since the bucket was invalidated, or 0.
        std::uint32_t writes_left = 0;  ///< The bucket becomes stale after this many more writes.
        bool fresh = false;
        bool has_changed = true;  ///< This bucket, or one below this node, is yet to be seen by take_changed().
    };
    /// The part of a scan's result that lies in one range.
    struct Findings {
        const ScannedBucket& scan;
        std::span<const TokenContent> tokens;
        std::span<const TokenTransition> transitions;
        Findings in(const TokenRange& range) const;
    };
    /// A node with its token range.
    struct Place {
        std::uint32_t node = 0;
        TokenRange tokens;
    };

    void mark_range(const Place& place, const TokenRange& range);
    std::uint64_t keys_about(const Place& place, const TokenRange& range) const;
    void add_size(const Place& place, const TokenRange& range, WallTime now, Size& size) const;
    Place quarter(const Place& parent, unsigned which) const;
    Place quarter_with(const Place& parent, Token token) const;
    Place bucket_with(Token token) const;
    /// The buckets that lie within a range, in order.
    void list_within(const Place& place, const TokenRange& range, std::vector<Place>& out) const;
    void fill(const Place& place, const Findings& found, bool splits);
    std::uint32_t writes_allowed(const Place& bucket) const;
    std::size_t transitions_allowed(const Content& bucket) const;
    /// Makes a bucket stale, and returns it. A scan of it that is in progress stays valid.
    Node& outdate(Token token);
    /// Returns false if the bucket did not hold the entry `before`.
    bool replace(Node& bucket, const EntryTimeline& before, const EntryTimeline& after) const;
    void advance(const Place& place, const TokenRange& range, const Keep& keep);
    void cut_in_four(const Place& place);
    void make_one(std::uint32_t node);
    /// Whether a bucket with this many keys must be split.
    bool is_too_large(const TokenRange& tokens, std::uint64_t keys) const {
        return tokens.first != tokens.last && (keys > full_ || (keys != 0 && is_divided(tokens)));
    }
    void renew_above(Token token);
    void renew(const Place& place);
    void renew_all(std::uint32_t node);
    void add_up(std::uint32_t node);
    bool take_changed(const Place& place, std::size_t& most, std::vector<Bucket>& out);

    std::uint32_t full_;
    std::uint32_t watched_ = ~std::uint32_t{0};
    std::size_t capacity_ = 16;
    Partitions partitions_;  ///< If this is null, all tokens form one partition.
    std::uint32_t scans_ = 0;
    std::vector<Node> nodes_;           ///< The first element is the root.
    std::vector<std::uint32_t> spare_;  ///< Groups of four children that are free again.
    std::size_t buckets_ = 1;
    std::uint64_t written_bytes_ = 0;
};

}  // namespace ashlar::repair
