#include "node/watermark_writer.h"

#include <algorithm>
#include <utility>

#include "base/work_of.h"

namespace ashlar::node {

Watermark WatermarkWriter::current(bool is_final, WallTime now) const {
    return Watermark::of(changes_.state(), engine_.synced(), dots_.last(), is_final, now, start_);
}

void WatermarkWriter::pump(const port::Turn& turn, Duration tombstone_grace) {
    if (files_ == nullptr || turn.now.steady < not_before_) return;
    const bool has_writes = engine_.synced() != written_;
    // Wait one interval before recording newly reserved version counters, so that one write can cover other changes.
    if (changes_.state().counter_lease == written_lease_) lease_at_ = turn.now.steady + interval;
    const bool has_new_lease = lease_at_ <= turn.now.steady;
    // Hearing from a member again can allow tombstones to be purged, so it schedules a renewal just as a write does.
    const bool has_news = std::exchange(unheard_, start_.unheard.size()) != start_.unheard.size();
    if (has_writes || has_news || idle_renewal_at_.us < 0)
        idle_renewal_at_ = turn.now.steady + std::max(Duration{tombstone_grace.us / 2}, idle_interval_min);
    const bool renews = !has_writes && idle_renewal_at_ <= turn.now.steady;
    if (!has_writes && !has_new_lease && !renews) return;
    not_before_ = port::never;
    const Watermark watermark = current(false, turn.now.wall);
    // Do not write the copy in engine/, because a hung disk there would block the queue that writes the node metadata.
    works_.start(turn, port::WorkQueue::ledger,
                 base::work_of([files = files_, watermark] { return files->write(watermark); }),
                 [this, renews, synced = watermark.synced, lease = watermark.lease](const port::Turn& later,
                                                                                    const Result<void>& outcome) {
                     if (outcome) written_ = synced;
                     if (outcome) written_lease_ = lease;
                     if (outcome && renews) idle_renewal_at_ = port::never;
                     not_before_ = later.now.steady + interval;
                 });
}

void WatermarkWriter::mark_outdated(const port::Turn& turn) {
    if (files_ == nullptr) return;
    works_.start(turn, port::WorkQueue::ledger, base::work_of([files = files_] { return files->mark_outdated(); }),
                 [](const port::Turn&, const Result<void>&) {});
}

void WatermarkWriter::finish(const port::Turn& turn, std::function<void(const port::Turn&, bool)> then) {
    if (files_ == nullptr) return then(turn, true);
    const Watermark watermark = current(true, turn.now.wall);
    works_.start(turn, port::WorkQueue::ledger,
                 base::work_of([files = files_, watermark] { return files->write_both(watermark); }),
                 [this, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
                     if (!outcome) log_.write(LogLevel::warn, "cannot write the watermark: " + outcome.error().detail);
                     then(later, static_cast<bool>(outcome));
                 });
}

}  // namespace ashlar::node
