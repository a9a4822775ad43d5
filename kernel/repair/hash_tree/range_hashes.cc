#include "repair/hash_tree/range_hashes.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace ashlar::repair {
namespace {

/// The cost of a scan that finds nothing, in tokens.
constexpr std::size_t scan_cost = 8;

class GatherWork final : public Work {
public:
    GatherWork(std::shared_ptr<const Snapshot> snapshot, TableId table, const TokenRange& tokens, const Keep& keep,
               const Joiner& joiner, const TokenSize& large_from)
        : snapshot_(std::move(snapshot)),
          table_(table),
          tokens_(tokens),
          joiner_(joiner),
          keep_(keep),
          large_from_(large_from) {}

    void run() noexcept override {
        found_ = scan_bucket(*snapshot_, table_, tokens_, joiner_, keep_, RangeHashes::tokens_max, large_from_);
    }
    Result<void> finish() noexcept override { return found_ ? Result<void>() : Result<void>(found_.error()); }
    const ScannedBucket& found() const { return *found_; }

private:
    std::shared_ptr<const Snapshot> snapshot_;
    TableId table_;
    TokenRange tokens_;
    const Joiner& joiner_;
    Keep keep_;
    TokenSize large_from_;
    Result<ScannedBucket> found_ = ScannedBucket{};
};

}  // namespace

void RangeHashes::ask(const port::Turn& turn, HashRequest request, Then then) {
    if (waiting_.size() >= waiting_max) return then(turn, fail(Code::overloaded, "too many hash requests are waiting"));
    Waiting& last = waiting_.emplace_back();
    last.request = std::move(request);
    last.then = std::move(then);
    if (!last.request.by_token) last.report.pieces.resize(last.request.pieces.size());
    if (!last.request.pieces.empty()) last.left = last.request.pieces.front();
    go_on(turn);
}

void RangeHashes::go_on(const port::Turn& turn) {
    while (!scanning_ && !stopped_ && !waiting_.empty()) {
        Scan next;
        if (!advance(waiting_.front(), next)) return scan(turn, next);
        answer(turn, {});
    }
}

bool RangeHashes::advance(Waiting& front, Scan& next) {
    BucketTree& tree = forest_.tree(front.request.table);
    while (front.piece < front.request.pieces.size()) {
        const Keep keep = front.keep();
        if (front.request.by_token) {
            next = Scan{front.left, keep};
            return false;
        }
        const BucketTree::Step step = tree.first_of(front.left, keep);
        if (!step.known) {
            const BucketTree::Step bucket = tree.bucket_of(front.left.first, keep);
            if (bucket.known && bucket.content.keys == 0) {  // so is each of its parts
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
            // Its partitions have permits of their own, so what this reads counts as if there were none.
            if (front.wide && tree.is_divided(bucket.tokens)) {
                next = Scan{bucket.tokens, Keep{keep.now, WallTime{0}}, true};
                return false;
            }
            // Only a scan of the whole bucket makes it and its parts known. While it is written all the time, only the
            // requested part is scanned, for this report alone.
            next = Scan{front.wide && pays(front.request.table, bucket.tokens) ? bucket.tokens : step.tokens, keep};
            return false;
        }
        front.report.pieces[front.piece] += step.content;
        pass(front, step.tokens.last);
    }
    return true;
}

void RangeHashes::scan(const port::Turn& turn, const Scan& next) {
    const TableId table = waiting_.front().request.table;
    ++waiting_.front().report.scans;
    scanning_ = true;
    ++scans_;
    const std::uint32_t begun = forest_.tree(table).begin(next.tokens);
    auto work = std::make_unique<GatherWork>(engine_.snapshot(), table, next.tokens, next.keep, joiner_, large_from_);
    const GatherWork* gathered = work.get();
    works_.start(turn, port::WorkQueue::read, std::move(work),
                 [this, table, next, begun, gathered](const port::Turn& later, const Result<void>& outcome) {
                     scanning_ = false;
                     if (stopped_) return;
                     if (!outcome) {
                         answer(later, outcome);
                     } else {
                         Waiting& front = waiting_.front();
                         const ScannedBucket& found = gathered->found();
                         forest_.tree(table).learn(next.tokens, begun, found.tokens, found.through, found.forgot);
                         large_.learn(table, {next.tokens.first, found.through}, found.large);
                         remember(table, next, found);
                         account(front, next.tokens, found);
                         scanned(front, next, found);
                     }
                     go_on(later);
                 });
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
        // It was written meanwhile, and held nothing before: the next scan finds something to split.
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
        // The bucket holds more than one scan returns. Unless it has been split, another scan would end there, too.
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
