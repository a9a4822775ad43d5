// Computes hashes of token ranges. What the hash tree does not know is scanned, one scan at a time, on the read queue.
//
// Requests are answered in order. What a scan finds goes into the tree, so the next request is answered from memory,
// and so is one for a part of a bucket that was scanned recently. If a stale bucket is larger than the requested range,
// only the requested part is scanned, until such parts have cost as much as the whole bucket. So a bucket with constant
// writes is not scanned whole for every partition in it, and a quiet one is soon known. A bucket of several partitions
// is scanned whole, which splits it. Loop only. If a scan fails (a block that cannot be read), the request fails: an
// incomplete hash would prove something false.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "port/works.h"
#include "repair/hash_tree/bucket_scan.h"
#include "repair/hash_tree/forest.h"
#include "repair/hash_tree/large_tokens.h"
#include "repair/hash_tree/recent_buckets.h"

namespace ashlar::repair {

/// Requests the content of each range as of `keep`, or the content of each token in a single range.
struct HashRequest {
    TableId table;
    Keep keep;
    bool by_token = false;
    std::vector<TokenRange> pieces;
    std::vector<WallTime> permits{};           ///< one for each range instead of keep.forget_before; or none
    std::size_t scans_most = ~std::size_t{0};  ///< what then is still unknown is reported as that
};
struct HashReport {
    std::vector<Content> pieces;       ///< one for each requested range
    std::vector<std::size_t> unknown;  ///< indices of ranges that would have taken more scans than allowed
    std::size_t scans = 0;             ///< that this request took
    std::vector<TokenContent> tokens;  ///< by_token: sorted, at most tokens_max
    Token through = 0;                 ///< by_token: complete up to here
};

class RangeHashes {
public:
    static constexpr std::size_t tokens_max = 16'384;
    static constexpr std::size_t waiting_max = 256;

    using Then = std::function<void(const port::Turn&, const Result<HashReport>&)>;

    RangeHashes(HashTrees& forest, StorageEngine& engine, const Joiner& joiner, port::Works& works,
                TokenSize large_from = {})
        : forest_(forest), engine_(engine), joiner_(joiner), works_(works), large_from_(large_from) {}

    /// `then` gets the report later, or within the call if everything is known; overloaded: too many requests wait.
    void ask(const port::Turn& turn, HashRequest request, Then then);
    /// Scans nothing more; waiting requests get no answer.
    void stop() { stopped_ = true; }
    /// Scans begun since the start.
    std::uint64_t scans() const { return scans_; }
    /// The largest groups of keys that they have met, of those that reach `large_from`.
    std::vector<wire::LargeGroup> large_groups(tables::Catalogue& catalogue) {
        return large_.groups(catalogue, large_from_);
    }

private:
    struct Waiting {
        HashRequest request;
        Then then;
        HashReport report;
        std::size_t piece = 0;  ///< the range being hashed
        TokenRange left;        ///< what is left of it
        bool wide = true;       ///< a stale bucket may be scanned whole, though only a part is requested
        Keep keep() const {
            return request.permits.empty() ? request.keep : Keep{request.keep.now, request.permits[piece]};
        }
    };
    /// What to read next for the first request.
    struct Scan {
        TokenRange tokens;
        Keep keep;
        bool divides = false;  ///< a bucket of several partitions: read for the tree alone
    };
    void go_on(const port::Turn& turn);
    /// Adds what is known. False: `next` must be scanned first.
    bool advance(Waiting& front, Scan& next);
    void scan(const port::Turn& turn, const Scan& next);
    /// Whether to scan a stale bucket whole, though only a part is requested.
    bool pays(TableId table, const TokenRange& bucket) const;
    void account(const Waiting& front, const TokenRange& tokens, const ScannedBucket& found);
    /// Caches the tokens of a bucket that this scan has made known.
    void remember(TableId table, const Scan& done, const ScannedBucket& found);
    void scanned(Waiting& front, const Scan& done, const ScannedBucket& found);
    /// The current range is complete up to `last`.
    static void pass(Waiting& front, Token last);
    static void next_piece(Waiting& front);
    void answer(const port::Turn& turn, const Result<void>& outcome);

    HashTrees& forest_;
    StorageEngine& engine_;
    const Joiner& joiner_;
    port::Works& works_;
    TokenSize large_from_;
    LargeTokens large_;
    /// In tokens: the cost of the last scan of the whole bucket, and of the scans of its parts since.
    struct Cost {
        std::size_t whole = 0;
        std::size_t parts = 0;
    };
    static constexpr std::size_t costs_most = 4096;

    RecentBuckets recent_;
    std::map<std::pair<TableId, Token>, Cost> costs_;  ///< of buckets larger than the requested range, by first token
    std::deque<Waiting> waiting_;
    bool scanning_ = false;
    bool stopped_ = false;
    std::uint64_t scans_ = 0;
};

}  // namespace ashlar::repair
