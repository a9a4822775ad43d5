// Computes the hashes of token ranges, and keeps the Merkle trees up to date.
//
// Requests are answered in order, and each answer includes all writes that were applied before the request. The writes
// reach the trees in batches (written_keys.h), and whatever the trees do not know is scanned. One batch or one scan
// runs at a time, and several threads share a batch if the disk is slow. A scan reads the snapshot with which the last
// batch ended, so its result stays valid while the bucket is being written. While the node has clients, scans are
// throttled (base/background_pace.h).
//
// If a stale leaf (bucket) is larger than the requested range, only the requested part is scanned, until such parts
// have cost as much as the whole bucket. A bucket with keys of several partitions is scanned whole, which splits it. If
// a scan fails, so does the request, because an incomplete hash could hide a difference. Event loop only.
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

/// Requests the hash of each range in `pieces` at the time in `keep`, or the hash of each token in a single range.
struct HashRequest {
    TableId table;
    Keep keep;
    bool by_token = false;  ///< Requests a hash per token, which always needs a scan.
    std::vector<TokenRange> pieces;
    std::vector<WallTime> permits{};           ///< If not empty, a tombstone purge cutoff per range, overriding `keep`.
    std::size_t scans_most = ~std::size_t{0};  ///< Ranges that need more scans than this are reported as unknown.
};
struct HashReport {
    std::vector<Content> pieces;       ///< One for each requested range.
    std::vector<std::size_t> unknown;  ///< Indices of ranges that would have taken more scans than allowed.
    std::size_t scans = 0;             ///< The number of scans that this request needed.
    std::uint64_t scanned_bytes = 0;   ///< The bytes that those scans read (BucketScan::bytes).
    std::vector<TokenContent> tokens;  ///< With `by_token`, the content of at most tokens_max tokens, sorted.
    Token through = 0;                 ///< With `by_token`, `tokens` is complete up to this token.
    /// With `by_token`, the tree's content for the range before the scan, if it was known.
    std::optional<Content> expected;
};

class RangeHashes {
public:
    static constexpr std::size_t tokens_max = 16'384;
    static constexpr std::size_t waiting_max = 256;
    /// Written keys are looked up and hashed once there are batch_keys of them, or after batch_delay. All replicas fill
    /// their batches at the same moment, so a batch must be small enough not to delay client requests.
    static constexpr std::size_t batch_keys = 12;
    static constexpr Duration batch_delay = milliseconds(500);

    using Then = std::function<void(const port::Turn&, const Result<HashReport>&)>;

    RangeHashes(HashTrees& forest, StorageEngine& engine, const Joiner& joiner, port::Works& works,
                base::BackgroundPace& pace, Meter& meter, TokenSize large_from = {}, std::size_t lookup_threads = 1);

    /// Calls `then` with the report, at once if no read is needed. It reports overloaded if too many requests are
    /// waiting.
    void ask(const port::Turn& turn, HashRequest request, Then then);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// While this is set, scans are not throttled for the sake of clients.
    void hurry(bool hurries) { hurries_ = hurries; }
    /// Stops all reading. Requests that are waiting get no response.
    void stop() { stopped_ = true; }
    /// Returns the largest key groups that scans have found, among those that reach `large_from`.
    std::vector<wire::LargeGroup> large_groups(tables::Catalogue& catalogue) {
        return large_.groups(catalogue, large_from_);
    }

private:
    struct Waiting {
        HashRequest request;
        Then then;
        HashReport report;
        std::size_t piece = 0;     ///< The range being hashed.
        TokenRange left;           ///< The part of that range that has yet to be hashed.
        bool wide = true;          ///< A stale bucket may be scanned whole, though only a part is requested.
        bool is_current = false;   ///< The tree includes the writes from before the request.
        bool is_advanced = false;  ///< The tree includes the expiries and purges that are due in this range.
        Keep keep() const;
    };
    /// The range that must be scanned next for the oldest waiting request.
    struct Scan {
        TokenRange tokens;
        Keep keep;
        bool divides = false;  ///< The bucket spans several partitions, and is scanned only to split it.
        bool finer = false;    ///< Only a part of a valid bucket is requested, so the scan splits it.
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
    /// Applies the pending writes to the trees, reading their new entries from a snapshot that was taken just now.
    void update_trees(const port::Turn& turn, std::shared_ptr<const Snapshot> now);
    /// Adds the hashes that the tree knows to the report. Returns false if `next` must be scanned first.
    bool advance(Waiting& front, Scan& next);
    void begin_scan(const port::Turn& turn, const Scan& next);
    void continue_scan(const port::Turn& turn);
    void end_scan();
    /// Whether to scan a stale bucket whole, though only a part is requested.
    bool pays(TableId table, const TokenRange& bucket) const;
    void account(const Waiting& front, const TokenRange& tokens, const ScannedBucket& found);
    /// Caches the per-token hashes of a bucket that has just been scanned completely.
    void remember(TableId table, const Scan& done, const ScannedBucket& found);
    void scanned(Waiting& front, const Scan& done, const ScannedBucket& found);
    /// Notes that the current range has been hashed up to `last`.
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
    /// The cost, in tokens, of the last scan of a whole bucket and of the scans of its parts since then.
    struct Cost {
        std::size_t whole = 0;
        std::size_t parts = 0;
    };
    static constexpr std::size_t costs_most = 4096;

    RecentBuckets recent_;
    /// The costs of buckets that are larger than a requested range, by table and first token.
    std::map<std::pair<TableId, Token>, Cost> costs_;
    std::deque<Waiting> waiting_;
    std::unique_ptr<RunningScan> scan_;
    base::Throttle throttle_;
    Instant scan_at_{0};               ///< The next step of a scan must wait until then.
    Instant update_at_ = port::never;  ///< When the pending writes are applied, even if they are few.
    Instant full_batch_at_{0};         ///< Even a full batch of writes is not applied before this time.
    bool working_ = false;
    bool hurries_ = false;
    bool stopped_ = false;
    Meter::Counter &scans_, &scanned_bytes_, &tracked_keys_;
};

}  // namespace ashlar::repair
