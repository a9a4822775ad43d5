#include "repair/hash_tree/tree_saver.h"

#include <utility>

#include "base/work_of.h"
#include "kit/invariant.h"

namespace ashlar::repair {
namespace {

/// Collecting this many buckets takes a fraction of a millisecond on the event loop.
constexpr std::size_t buckets_per_step = 512;
/// A chunk of this many buckets is about a megabyte.
constexpr std::size_t buckets_per_chunk = 16'384;
/// Bounds the memory of one save, and ends it if buckets keep changing faster than they are collected.
constexpr std::size_t buckets_per_save = 8 * buckets_per_chunk;
constexpr Duration pause_after_failure = seconds(30);

}  // namespace

void TreeSaver::pump(const port::Turn& turn) {
    if (file_ == nullptr) return;
    if (stage_ == Stage::resting && save_at_ <= turn.now.steady) stage_ = Stage::collecting;
    if (stage_ == Stage::collecting) {
        if (collect()) return;
        stage_ = Stage::awaiting_sync;
        if (engine_.synced() < as_of_) commits_.note(turn, limits_.sync == Sync::never ? Sync::never : Sync::interval);
    }
    if (stage_ == Stage::awaiting_sync && as_of_ <= engine_.synced()) write(turn);
}

void TreeSaver::finish(const port::Turn& turn, std::function<void(const port::Turn&)> then) {
    if (file_ == nullptr) return then(turn);
    finished_ = std::move(then);
    finish_by_ = turn.now.steady + patience;
    while (collect()) continue;
    stage_ = Stage::writing;
    if (as_of_ <= engine_.synced()) return write(turn);
    commits_.after_all([this](const port::Turn& synced) { write(synced); });
    commits_.pump(turn);
}

bool TreeSaver::collect() {
    SavedBuckets& saved = forest_.saved();
    const Sequence applied = engine_.applied();
    bool has_more = false;
    std::vector<SavedBucket> changed;
    if (saved.prepare({}, engine_)) changed = forest_.take_changed(buckets_per_step, has_more);
    std::erase_if(changed, [&saved](const SavedBucket& bucket) { return !saved.make_way(bucket); });
    // The records that invalidate the old saved buckets (dirty marks) must be written before the new ones are saved.
    if (!changed.empty() && !saved.prepare({}, engine_)) {
        forest_.note_all_changed();
        changed.clear();
        has_more = false;
    }
    for (SavedBucket& bucket : changed) {
        bucket.as_of = engine_.applied();
        saved.add(bucket);
        collected_.push_back(bucket);
    }
    if (!changed.empty() || engine_.applied() != applied) as_of_ = engine_.applied();
    return has_more && collected_.size() < buckets_per_save;
}

void TreeSaver::write(const port::Turn& turn) {
    stage_ = Stage::writing;
    const TreeHeader header = header_();
    if (std::exchange(written_header_, header) != header) in_file_.reset();
    if (collected_.empty() && (in_file_ || forest_.saved().buckets().empty())) return end(turn);
    kit::invariant(as_of_ <= engine_.synced(), "a saved Merkle tree includes only writes that are durable");
    std::vector<SavedBucket> buckets = std::exchange(collected_, {});
    if (!in_file_ || *in_file_ > 2 * forest_.saved().buckets().size() + buckets_per_chunk)
        return rewrite(turn, std::nullopt);
    *in_file_ += buckets.size();
    run(
        turn, [file = file_, buckets = std::move(buckets), now = turn.now.wall] { return file->append(buckets, now); },
        std::nullopt);
}

void TreeSaver::rewrite(const port::Turn& turn, std::optional<Place> from) {
    const SavedBuckets::Buckets& all = forest_.saved().buckets();
    std::vector<SavedBucket> buckets;
    auto at = from ? all.lower_bound(*from) : all.begin();
    for (; at != all.end() && buckets.size() < buckets_per_chunk; ++at) buckets.push_back(at->second);
    const bool is_first = !from, is_last = at == all.end();
    in_file_ = (is_first ? 0 : in_file_.value_or(0)) + buckets.size();
    auto step = [file = file_, header = written_header_, buckets = std::move(buckets), now = turn.now.wall, is_first,
                 is_last] {
        Result<void> done = is_first ? file->begin(header) : Result<void>();
        if (done) done = file->append(buckets, now);
        return done && is_last ? file->publish() : done;
    };
    run(turn, std::move(step), is_last ? std::nullopt : std::optional(at->first));
}

void TreeSaver::run(const port::Turn& turn, std::function<Result<void>()> step, std::optional<Place> next) {
    auto work = base::work_of([file = file_, step = std::move(step)] {
        Result<void> done = step();
        if (!done) file->abandon();
        return done;
    });
    auto then = [this, next](const port::Turn& later, const Result<void>& outcome) {
        if (outcome && next && later.now.steady <= finish_by_) return rewrite(later, next);
        if (!outcome && !has_failed_)
            log_.write(LogLevel::warn, "cannot save the Merkle trees, so the next start may have to scan more data: " +
                                           outcome.error().detail);
        has_failed_ = !outcome;
        if (has_failed_) in_file_.reset();
        end(later);
    };
    works_.start(turn, port::WorkQueue::ledger, std::move(work), std::move(then));
}

void TreeSaver::end(const port::Turn& turn) {
    stage_ = Stage::resting;
    save_at_ = turn.now.steady + (has_failed_ ? pause_after_failure : limits_.tree_save_interval);
    if (finished_) std::exchange(finished_, nullptr)(turn);
}

}  // namespace ashlar::repair
