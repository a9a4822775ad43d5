// Computes the hashes of token ranges, and keeps the Merkle trees up to date.
//
// Requests are answered in order, and each answer includes all writes that were applied before the request. The writes
// reach the trees in batches (written_keys.h), and whatever the trees do not know is scanned. One batch or one scan
// runs at a time, and several threads share a batch if the disk is slow. A scan reads the snapshot with which the last
// batch ended, so its result stays valid while the bucket is being written. While the node has clients, scans are
// throttled (base/background_pace.h).
//
// If a stale bucket is larger than the requested range, only the requested part is scanned, until such parts have cost
// as much as the whole bucket. A bucket with keys of several partitions is scanned whole, which splits it. If a scan
// fails, so does the request, because an incomplete hash would prove something false. Loop only.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "base/background_pace.h"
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
    bool by_token = false;  ///< the range is scanned even if the tree knows it
    std::vector<TokenRange> pieces;
    std::vector<WallTime> permits{};           ///< one for each range instead of keep.forget_before; or none
    std::size_t scans_most = ~std::size_t{0};  ///< what then is still unknown is reported as that
};
struct HashReport {
    std::vector<Content> pieces;       ///< one for each requested range
    std::vector<std::size_t> unknown;  ///< indices of ranges that would have taken more scans than allowed
    std::size_t scans = 0;             ///< that this request took
    std::uint64_t scanned_bytes = 0;   ///< by those scans (BucketScan::bytes)
    std::vector<TokenContent> tokens;  ///< by_token: sorted, at most tokens_max
    Token through = 0;                 ///< by_token: complete up to here
    std::optional<Content> expected;   ///< by_token: what the tree had for the range before the scan, if it knew
};

class RangeHashes {
public:
    static constexpr std::size_t tokens_max = 16'384;
    static constexpr std::size_t waiting_max = 256;
    /// Written keys are looked up when there are this many, or after this time. The replicas reach that number at the
    /// same moment, so a batch must be short enough not to delay requests.
    static constexpr std::size_t batch_keys = 12;
    static constexpr Duration batch_delay = milliseconds(500);

    using Then = std::function<void(const port::Turn&, const Result<HashReport>&)>;

    RangeHashes(HashTrees& forest, StorageEngine& engine, const Joiner& joiner, port::Works& works,
                base::BackgroundPace& pace, Meter& meter, TokenSize large_from = {}, std::size_t lookup_threads = 1);

    /// `then` gets the report later, or within the call if everything is known; overloaded: too many requests wait.
    void ask(const port::Turn& turn, HashRequest request, Then then);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// While this is set, scans are not throttled for the sake of clients.
    void hurry(bool hurries) { hurries_ = hurries; }
    /// Reads nothing more; waiting requests get no answer.
    void stop() { stopped_ = true; }
    /// The largest groups of keys that scans have met, of those that reach `large_from`.
    std::vector<wire::LargeGroup> large_groups(tables::Catalogue& catalogue) {
        return large_.groups(catalogue, large_from_);
    }

private:
    struct Waiting {
        HashRequest request;
        Then then;
        HashReport report;
        std::size_t piece = 0;     ///< the range being hashed
        TokenRange left;           ///< what is left of it
        bool wide = true;          ///< a stale bucket may be scanned whole, though only a part is requested
        bool is_current = false;   ///< the tree includes the writes from before the request
        bool is_advanced = false;  ///< the tree includes the transitions that are due in this range
        Keep keep() const;
    };
    /// What to read next for the first request.
    struct Scan {
        TokenRange tokens;
        Keep keep;
        bool divides = false;  ///< a bucket of several partitions: read for the tree alone
        bool finer = false;    ///< a known bucket of which only a part is requested
    };
    struct RunningScan {
        Scan wanted;
        std::shared_ptr<const Snapshot> snapshot;
        std::uint32_t begun = 0;
        BucketScan reader;
        bool is_complete = false;
    };
    void go_on(const port::Turn& turn);
    std::uint32_t pressure_milli() const { return hurries_ ? 0 : pace_.pressure_milli(); }
    Instant scan_due() const { return hurries_ ? Instant{0} : scan_at_; }
    /// Moves the waiting writes into the trees, as of a snapshot that was taken just now.
    void update_trees(const port::Turn& turn, std::shared_ptr<const Snapshot> now);
    /// Adds what is known. False: `next` must be scanned first.
    bool advance(Waiting& front, Scan& next);
    void begin_scan(const port::Turn& turn, const Scan& next);
    void continue_scan(const port::Turn& turn);
    void end_scan();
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
    base::BackgroundPace& pace_;
    TokenSize large_from_;
    std::size_t lookup_threads_most_;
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
    std::unique_ptr<RunningScan> scan_;
    base::Throttle throttle_;
    Instant scan_at_{0};               ///< the next step of a scan must wait until then
    Instant update_at_ = port::never;  ///< when the waiting writes have waited long enough
    Instant full_batch_at_{0};         ///< until then a full batch keeps growing
    bool working_ = false;
    bool hurries_ = false;
    bool stopped_ = false;
    Meter::Counter &scans_, &scanned_bytes_, &tracked_keys_;
};

}  // namespace ashlar::repair
