#include "repair/scheduler/tree_verifier.h"

#include <algorithm>
#include <iterator>

#include "kit/hash.h"

namespace ashlar::repair {
namespace {

/// Each scan is charged at least this many bytes against the rate limit, which also limits scans of tiny buckets.
constexpr std::uint64_t verified_bytes_least = 64 << 10;
constexpr std::size_t searched_buckets_most = 1024;
constexpr Duration search_pause = seconds(1);
/// Verification starts up to this long after the node, so that the first comparisons have built the Merkle trees.
constexpr Duration first_pause_most = seconds(60);

std::uint64_t live_keys(const Content& content) {
    return content.keys - content.tombstones;
}

}  // namespace

TreeVerifier::TreeVerifier(RoundTools& tools, const PurgePermits& permits, std::uint64_t seed)
    : tools_(tools),
      permits_(permits),
      verified_keys_(
          tools.meter.metric("ashlar_repair_verified_keys_total",
                             "Keys that the background verification has read and checked against the Merkle trees.")),
      lost_keys_(tools.meter.metric("ashlar_repair_lost_keys_total",
                                    "Keys that the background verification found missing from this node's storage.")),
      origin_(kit::hash64({}, seed)) {}

void TreeVerifier::pump(const port::Turn& turn) {
    if (scan_at_.us == 0) scan_at_ = turn.now.steady + std::min(tools_.limits.verify_interval, first_pause_most);
    if (is_scanning_ || turn.now.steady < scan_at_) return;
    scan_at_ = turn.now.steady + search_pause;
    // A single node has no replica to repair from.
    if (tools_.catalogue.ring()->members.size() < 2 || !tools_.limits.repair_window.covers(turn.now.wall)) return;
    const std::optional<TokenRange> bucket = next_bucket(turn);
    if (!bucket) return;
    is_scanning_ = true;
    const Keep keep{turn.now.wall, permits_.known(table_, *bucket)};
    tools_.sums.ask(
        turn, HashRequest{table_, keep, true, {*bucket}},
        [this, table = table_, tokens = *bucket](const port::Turn& later, const Result<HashReport>& report) {
            scanned(later, table, tokens, report);
        });
}

std::optional<TokenRange> TreeVerifier::next_bucket(const port::Turn& turn) {
    const auto& trees = tools_.forest.trees();
    if (trees.empty()) return std::nullopt;
    // Like the first token, the first table to verify is chosen at random.
    if (table_.value == 0)
        table_ = std::next(trees.begin(), static_cast<std::ptrdiff_t>(origin_ % trees.size()))->first;
    for (std::size_t searched = 0; searched < searched_buckets_most; ++searched) {
        auto tree = trees.find(table_);
        if (!token_ || tree == trees.end()) {
            tree = trees.upper_bound(table_);
            if (tree == trees.end()) tree = trees.begin();
            table_ = tree->first;
            token_ = origin_;
        }
        const BucketTree::Step bucket = tree->second.bucket_of(*token_, Keep{turn.now.wall, WallTime{0}});
        const bool is_worth_it =
            tree->second.follows(*token_) && (bucket.content.keys != 0 || !bucket.content.is_timeless());
        token_ = bucket.tokens.last + 1;
        if (tree->second.bucket_of(*token_, {}).tokens.holds(origin_)) token_.reset();
        if (is_worth_it) return bucket.tokens;
        if (!token_) break;
    }
    return std::nullopt;
}

void TreeVerifier::scanned(const port::Turn& turn, TableId table, const TokenRange& bucket,
                           const Result<HashReport>& report) {
    is_scanning_ = false;
    // If the scan failed on a damaged block, the engine has recorded that block, and BadBlockRepair repairs it.
    if (!report) return;
    Content found;
    for (const TokenContent& token : report->tokens) found += token.content;
    verified_keys_.add(found.keys);
    scan_at_ = turn.now.steady + pause_after(turn.now.steady, found.keys, report->scanned_bytes);
    const std::optional<Content>& expected = report->expected;
    // The engine purges tombstones and expires values by itself, so a loss is reported only if live keys are missing.
    if (!expected || report->through != bucket.last || found.keys >= live_keys(*expected)) return;
    const std::uint64_t lost = live_keys(*expected) - found.keys;
    lost_keys_.add(static_cast<std::int64_t>(lost));
    const tables::ServedTable* served = tools_.catalogue.find(table);
    tools_.log.write(
        LogLevel::error,
        kit::text("at least ", lost, " keys of table ", served != nullptr ? served->table->name : "",
                  " have disappeared from this node's storage (tokens ", kit::hex16(bucket.first), " to ",
                  kit::hex16(bucket.last), "); anti-entropy will restore them from other replicas. Check the disk"));
}

Duration TreeVerifier::pause_after(Instant now, std::uint64_t keys, std::uint64_t bytes) {
    if (all_keys_ < keys || counted_at_ + seconds(60) <= now) {
        counted_at_ = now;
        all_keys_ = 0;
        for (const auto& [table, tree] : tools_.forest.trees()) all_keys_ += tree.keys_about(whole_circle);
    }
    const std::uint64_t share_ppm = std::min(keys, all_keys_) * 1'000'000 / std::max<std::uint64_t>(all_keys_, 1);
    const std::uint64_t spread_us =
        static_cast<std::uint64_t>(tools_.limits.verify_interval.us / 1000) * share_ppm / 1000;
    const std::uint64_t budget_us =
        std::max(bytes, verified_bytes_least) * 1'000'000 / tools_.limits.verify_bytes_per_second;
    return Duration{static_cast<std::int64_t>(std::max(spread_us, budget_us))};
}

}  // namespace ashlar::repair
