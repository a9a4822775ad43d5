#include "repair/hash_tree/range_hashes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/work_of.h"

namespace ashlar::repair {
namespace {

/// The fixed cost of a scan, expressed as the number of tokens that could be read in the same time.
constexpr std::size_t scan_cost = 8;
/// Hashing this many bytes disturbs clients about as much as sending one byte to another node does.
constexpr std::uint64_t scanned_bytes_per_cost = 8;
/// Scans are never throttled below this multiple of the rebalancing rate, because moved data must be hashed too.
constexpr std::uint64_t scanned_bytes_per_moved_byte = 4;

/// The minimum pause between batches. At high write rates, larger batches save wake-ups and repeated lookups.
constexpr Duration batch_pause = milliseconds(4);
/// Each thread gets at least this many lookups, because fewer are not worth waking it.
constexpr std::size_t lookups_per_thread_least = 4;

static_assert(HashTrees::full_most < RangeHashes::tokens_max);

}  // namespace

RangeHashes::RangeHashes(HashTrees& forest, StorageEngine& engine, const Joiner& joiner, port::Works& works,
                         base::BackgroundPace& pace, Meter& meter, TokenSize large_from, std::size_t lookup_threads)
    : forest_(forest),
      engine_(engine),
      joiner_(joiner),
      works_(works),
      pace_(pace),
      large_from_(large_from),
      lookup_threads_most_(lookup_threads),
      scans_(
          meter.metric("ashlar_repair_scans_total", "Merkle tree buckets that were scanned to compute their hashes.")),
      scanned_bytes_(
          meter.metric("ashlar_repair_scanned_bytes_total", "Approximate bytes read by scans of Merkle tree buckets.")),
      tracked_keys_(meter.metric("ashlar_repair_tracked_keys_total",
                                 "Written keys that were looked up to update a Merkle tree without a scan.")) {}

Keep RangeHashes::Waiting::keep() const {
    const WallTime permit = request.permits.empty() ? request.keep.forget_before : request.permits[piece];
    return hashing_keep(request.keep.now, permit);
}

void RangeHashes::ask(const port::Turn& turn, HashRequest request, Then then) {
    if (waiting_.size() >= waiting_max) return then(turn, fail(Code::overloaded, "too many hash requests are waiting"));
    Waiting& last = waiting_.emplace_back();
    last.request = std::move(request);
    last.then = std::move(then);
    if (!last.request.by_token) last.report.pieces.resize(last.request.pieces.size());
    if (!last.request.pieces.empty()) last.left = last.request.pieces.front();
    go_on(turn);
}

void RangeHashes::pump(const port::Turn& turn) {
    if (forest_.waiting() != 0 && update_at_ == port::never) update_at_ = turn.now.steady + batch_delay;
    if (forest_.waiting() >= batch_keys) update_at_ = std::min(update_at_, std::max(full_batch_at_, turn.now.steady));
    go_on(turn);
}

Instant RangeHashes::due() const {
    if (working_ || stopped_) return port::never;
    if (scan_ != nullptr) return scan_due();
    return waiting_.empty() ? update_at_ : std::min(update_at_, scan_due());
}

void RangeHashes::go_on(const port::Turn& turn) {
    while (!working_ && !stopped_) {
        const bool may_scan = scan_due() <= turn.now.steady;
        if (scan_ != nullptr) return may_scan ? continue_scan(turn) : void();
        Waiting* front = waiting_.empty() ? nullptr : &waiting_.front();
        if (front != nullptr && !std::exchange(front->is_current, true) && !forest_.is_current(front->request.table)) {
            update_trees(turn, engine_.snapshot());
            continue;
        }
        Scan next;
        if (front != nullptr && advance(*front, next))
            answer(turn, {});
        else if (front != nullptr && may_scan)
            begin_scan(turn, next);
        else if (update_at_ <= turn.now.steady)
            update_trees(turn, engine_.snapshot());
        else
            return;
    }
}

void RangeHashes::update_trees(const port::Turn& turn, std::shared_ptr<const Snapshot> now) {
    update_at_ = port::never;
    full_batch_at_ = turn.now.steady + batch_pause;
    std::shared_ptr<const WrittenKeys> keys = forest_.begin_update();
    if (keys->empty()) return forest_.end_update({});
    tracked_keys_.add(static_cast<std::int64_t>(keys->keys().size()));
    working_ = true;
    struct Lookups {
        std::vector<std::optional<WrittenKeys::Change>> changes;
        std::size_t threads, running;
        Instant began;
    };
    const std::size_t count = keys->keys().size();
    const std::size_t threads = std::clamp<std::size_t>(count / lookups_per_thread_least, 1, keys->threads());
    const auto lookups = std::make_shared<Lookups>(Lookups{{}, threads, threads, turn.now.steady});
    lookups->changes.resize(count);
    const auto then = [this, lookups](const port::Turn& later, const Result<void>&) {
        if (--lookups->running != 0) return;
        working_ = false;
        forest_.end_update(lookups->changes);
        // Choose the number of threads for the next batch so that a batch like this one takes at most `batch_pause`.
        const auto pauses = static_cast<std::size_t>((later.now.steady - lookups->began).us) * lookups->threads /
                            static_cast<std::size_t>(batch_pause.us);
        forest_.plan_lookups(std::min(pauses + 1, lookup_threads_most_));
        if (!waiting_.empty()) waiting_.front().is_advanced = false;
        go_on(later);
    };
    for (std::size_t share = 0; share < threads; ++share) {
        auto work = base::work_of([lookups, keys, share, snapshot = share == 0 ? now : engine_.snapshot(),
                                   &joiner = joiner_]() -> Result<void> {
            keys->find_changes(share, lookups->threads, *snapshot, joiner, lookups->changes);
            return {};
        });
        works_.start(turn, port::WorkQueue::background_read, std::move(work), then);
    }
}

bool RangeHashes::advance(Waiting& front, Scan& next) {
    BucketTree& tree = forest_.tree(front.request.table);
    while (front.piece < front.request.pieces.size()) {
        const Keep keep = front.keep();
        if (!std::exchange(front.is_advanced, true)) tree.advance(front.left, keep);
        if (front.request.by_token) {
            next = Scan{front.left, keep};
            return false;
        }
        const BucketTree::Step step = tree.first_of(front.left, keep);
        if (!step.known) {
            const BucketTree::Step bucket = tree.bucket_of(front.left.first, keep);
            if (bucket.known && bucket.content.keys == 0) {  // Every part of an empty bucket is empty too.
                pass(front, step.tokens.last);
                continue;
            }
            const auto part =
                bucket.known ? recent_.part(front.request.table, step.tokens, keep, bucket) : std::nullopt;
            if (part) {
                front.report.pieces[front.piece] += *part;
                pass(front, step.tokens.last);
                continue;
            }
            if (front.report.scans == front.request.scans_most) {
                front.report.unknown.push_back(front.piece);
                next_piece(front);
                continue;
            }
            // The partitions in this bucket may have different tombstone purge cutoffs, so this scan uses no cutoff.
            if (front.wide && tree.is_divided(bucket.tokens)) {
                next = Scan{bucket.tokens, Keep{keep.now, WallTime{0}}, true};
                return false;
            }
            // Only a scan of the whole bucket updates the tree. A scan of a part serves only this request.
            const bool whole = front.wide && pays(front.request.table, bucket.tokens);
            next = Scan{whole ? bucket.tokens : step.tokens, keep, false, bucket.known};
            return false;
        }
        front.report.pieces[front.piece] += step.content;
        pass(front, step.tokens.last);
    }
    return true;
}

/// Starts a scan on a new snapshot. The pending writes are applied to the trees as of that same snapshot.
void RangeHashes::begin_scan(const port::Turn& turn, const Scan& next) {
    const TableId table = waiting_.front().request.table;
    ++waiting_.front().report.scans;
    scans_.add();
    scan_ =
        std::make_unique<RunningScan>(RunningScan{next, engine_.snapshot(), forest_.tree(table).begin(next.tokens),
                                                  BucketScan(table, next.tokens, next.keep, tokens_max, large_from_)});
    if (forest_.waiting() != 0) update_trees(turn, scan_->snapshot);
}

void RangeHashes::continue_scan(const port::Turn& turn) {
    working_ = true;
    const std::uint64_t budget = pressure_milli() == 0 ? ~std::uint64_t{0} : base::BackgroundPace::step_bytes;
    auto work = base::work_of([&scan = *scan_, &joiner = joiner_, budget]() -> Result<void> {
        const auto is_complete = scan.reader.step(*scan.snapshot, joiner, budget);
        if (!is_complete) return is_complete.error();
        scan.is_complete = *is_complete;
        return {};
    });
    auto stepped = [this, before = scan_->reader.bytes()](const port::Turn& later, const Result<void>& outcome) {
        working_ = false;
        const std::uint64_t bytes = scan_->reader.bytes() - before, cost = bytes / scanned_bytes_per_cost;
        scanned_bytes_.add(static_cast<std::int64_t>(bytes));
        pace_.worked(cost);
        scan_at_ = later.now.steady + throttle_.pause_after(later.now.steady, cost, pressure_milli(),
                                                            pace_.longest_step(bytes / scanned_bytes_per_moved_byte));
        const TokenRange tokens = scan_->wanted.tokens;
        if (stopped_ || !outcome) scan_.reset();
        if (stopped_) return;
        if (!outcome) {
            // The bad block may lie outside the requested range, so a wider scan is repeated for that range alone.
            Waiting& front = waiting_.front();
            const bool was_wider = tokens.first < front.left.first || front.left.last < tokens.last;
            if (!was_wider || !std::exchange(front.wide, false)) answer(later, outcome);
        } else if (scan_->is_complete) {
            end_scan();
        }
        go_on(later);
    };
    works_.start(turn, port::WorkQueue::background_read, std::move(work), std::move(stepped));
}

void RangeHashes::end_scan() {
    const std::unique_ptr<RunningScan> ended = std::move(scan_);
    const Scan& done = ended->wanted;
    const ScannedBucket& found = ended->reader.found();
    Waiting& front = waiting_.front();
    const TableId table = front.request.table;
    BucketTree& tree = forest_.tree(table);
    front.report.scanned_bytes += ended->reader.bytes();
    if (front.request.by_token) {
        tree.advance(done.tokens, done.keep);
        const BucketTree::Step known = tree.first_of(done.tokens, done.keep);
        if (known.known && known.tokens == done.tokens) front.report.expected = known.content;
        // Per-token hashes are requested after a mismatch, which cached hashes may have caused, so discard those.
        recent_.forget(table, done.tokens);
    }
    tree.learn(done.tokens, ended->begun, found, done.finer);
    large_.learn(table, {done.tokens.first, found.through}, found.large);
    remember(table, done, found);
    account(front, done.tokens, found);
    scanned(front, done, found);
}

bool RangeHashes::pays(TableId table, const TokenRange& bucket) const {
    const auto at = costs_.find({table, bucket.first});
    return at == costs_.end() || at->second.parts >= at->second.whole;
}

void RangeHashes::account(const Waiting& front, const TokenRange& tokens, const ScannedBucket& found) {
    if (front.request.by_token) return;
    const TableId table = front.request.table;
    const TokenRange bucket = forest_.tree(table).bucket_of(tokens.first, front.keep()).tokens;
    if (tokens != bucket) {
        const auto at = costs_.find({table, bucket.first});
        if (at != costs_.end()) at->second.parts += scan_cost + found.tokens.size();
    } else if (tokens.first < front.left.first || front.left.last < tokens.last) {
        if (costs_.size() >= costs_most) costs_.clear();
        costs_[{table, bucket.first}] = Cost{found.tokens.size(), 0};
    }
}

void RangeHashes::remember(TableId table, const Scan& done, const ScannedBucket& found) {
    const BucketTree::Step bucket = forest_.tree(table).bucket_of(done.tokens.first, done.keep);
    if (bucket.known && bucket.tokens == done.tokens && found.through == done.tokens.last)
        recent_.remember(table, done.tokens, done.keep, found.tokens);
}

void RangeHashes::scanned(Waiting& front, const Scan& done, const ScannedBucket& found) {
    if (done.divides) {
        front.is_advanced = false;
        // If the bucket was invalidated during the scan and is still unsplit, scan only the requested part next.
        const BucketTree::Step now = forest_.tree(front.request.table).bucket_of(done.tokens.first, done.keep);
        front.wide = now.known || now.tokens != done.tokens;
        return;
    }
    if (front.request.by_token) {
        front.report.tokens = found.tokens;
        front.report.through = found.through;
        front.piece = front.request.pieces.size();
        return;
    }
    if (found.through < front.left.first) {
        // The scan ended before it reached the requested range. Unless it split the bucket, scan only that range next.
        front.wide = forest_.tree(front.request.table).bucket_of(front.left.first, done.keep).tokens != done.tokens;
        return;
    }
    const Token last = std::min(found.through, front.left.last);
    for (const TokenContent& token : found.tokens)
        if (front.left.first <= token.token && token.token <= last) front.report.pieces[front.piece] += token.content;
    pass(front, last);
}

void RangeHashes::pass(Waiting& front, Token last) {
    front.wide = true;
    if (last != front.left.last)
        front.left.first = last + 1;
    else
        next_piece(front);
}

void RangeHashes::next_piece(Waiting& front) {
    front.wide = true;
    front.is_advanced = false;
    if (++front.piece < front.request.pieces.size()) front.left = front.request.pieces[front.piece];
}

void RangeHashes::answer(const port::Turn& turn, const Result<void>& outcome) {
    Waiting front = std::move(waiting_.front());
    waiting_.pop_front();
    if (outcome)
        front.then(turn, std::move(front.report));
    else
        front.then(turn, outcome.error());
}

}  // namespace ashlar::repair
