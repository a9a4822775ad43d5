#include "tables/group_commit.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kit/invariant.h"

namespace ashlar::tables {
namespace {

constexpr Duration full_pause = milliseconds(100);
/// Half a sync is worth waiting for clients that would else wait for a whole one. Where a sync is faster than this,
/// most are back at once, and the others not worth more than `fast_wait`.
constexpr Duration fast_sync = milliseconds(1);
constexpr Duration fast_wait = microseconds(75);
/// A sync that seems to have taken longer than twice this fell into a pause of the node or of its disk.
constexpr Duration gather_most = milliseconds(500);

Duration gather_time(Duration sync) {
    const Duration half{sync.us / 2};
    return sync < fast_sync ? std::min(half, fast_wait) : std::min(half, gather_most);
}

constexpr Duration delay_update_pause = milliseconds(50);

/// The delay grows with the cube of the percentage, from 0.2 ms at 10% to 200 ms at 100%, because the delay that halves
/// the throughput depends on the number of clients, which varies over orders of magnitude.
Duration write_delay(std::uint32_t slowdown_percent) {
    const std::int64_t percent = std::min(slowdown_percent, 100u);
    return microseconds(percent * percent * percent / 5);
}

}  // namespace

void GroupCommit::note(const port::Turn& turn, Sync mode) {
    write_due_ = std::min(write_due_, turn.now.steady + limits_.write_interval);
    if (mode == Sync::interval) sync_due_ = std::min(sync_due_, turn.now.steady + limits_.sync_interval);
}

void GroupCommit::wait(Listener& whom, base::SlotId name, Sequence until) {
    // A retried write may wait for an older sequence than the newest waiter: keep the queue sorted.
    auto at = waiting_.end();
    while (at != waiting_.begin() && until < std::prev(at)->until) --at;
    waiting_.insert(at, Waiter{&whom, name, until});
}

void GroupCommit::after_all(After after) {
    after_.push_back(std::move(after));
    demanded_ = true;
}

Instant GroupCommit::due() const {
    if (under_way_ || failure_) return port::never;
    Instant due = std::min(write_due_, sync_due_);
    // Waiters are served at the end of the turn, without an alarm, except in the pause after a full disk.
    if (not_before_ != Instant{0} && (demanded_ || !waiting_.empty())) due = not_before_;
    if (gathers_) due = std::min(due, gathers_until_);
    return std::max(due, not_before_);
}

void GroupCommit::pump(const port::Turn& turn) {
    if (under_way_) return;
    if (failure_) {
        release(turn, ~Sequence{0}, *failure_);
        return;
    }
    if (turn.now.steady < not_before_) return;
    gathers_ = !demanded_ && !waiting_.empty() && waiting_.size() < group_ && turn.now.steady < gathers_until_;
    if (gathers_) return;
    if (demanded_ || !waiting_.empty() || sync_due_ <= turn.now.steady)
        start(turn, SyncDepth::synced);
    else if (write_due_ <= turn.now.steady)
        start(turn, SyncDepth::written);
}

void GroupCommit::update_write_delay(Instant now) {
    if (now < delay_update_at_) return;
    delay_update_at_ = now + delay_update_pause;
    EngineHealth health;
    engine_.health(health);
    write_delay_ = write_delay(health.write_slowdown_percent);
}

void GroupCommit::start(const port::Turn& turn, SyncDepth depth) {
    update_write_delay(turn.now.steady);
    write_due_ = port::never;
    not_before_ = Instant{0};
    if (depth == SyncDepth::synced) {
        sync_due_ = port::never;
        demanded_ = false;
        covered_ = std::move(after_);
        after_.clear();
    }
    began_ = turn.now.steady;  // also where the engine has nothing to do: the next sync need not wait then
    std::unique_ptr<Work> work = engine_.sync(depth);
    if (work == nullptr) {
        finished(turn, depth, {});
        return;
    }
    under_way_ = true;
    works_.start(turn, port::WorkQueue::sync, std::move(work),
                 [this, depth](const port::Turn& later, const Result<void>& outcome) {
                     under_way_ = false;
                     if (outcome && covered_.empty()) ++plain_syncs_;
                     finished(later, depth, outcome);
                 });
}

void GroupCommit::finished(const port::Turn& turn, SyncDepth depth, const Result<void>& outcome) {
    if (!outcome && outcome.error().code == Code::no_space) return disk_full(turn, outcome.error());
    if (!outcome) {
        failure_ = outcome.error();
        covered_.clear();
        after_.clear();
        demanded_ = false;
        release(turn, ~Sequence{0}, outcome);
        return;
    }
    if (depth != SyncDepth::synced) return;
    const Sequence before = std::exchange(synced_, engine_.synced());
    kit::invariant(before <= synced_, "the engine's synced sequence number never falls");
    group_ = delays_writes() ? SIZE_MAX : waiting_.size();
    gathers_until_ = turn.now.steady + (delays_writes() ? write_delay_ : gather_time(turn.now.steady - began_));
    release(turn, synced_, outcome);
    pause_ = {turn.now.steady, turn.now.steady + write_delay_};
    std::vector<After> due = std::move(covered_);
    covered_.clear();
    for (After& after : due) after(turn);
}

void GroupCommit::disk_full(const port::Turn& turn, const Error& error) {
    not_before_ = turn.now.steady + full_pause;
    sync_due_ = std::min(sync_due_, not_before_);
    after_.insert(after_.begin(), std::make_move_iterator(covered_.begin()), std::make_move_iterator(covered_.end()));
    covered_.clear();
    demanded_ = demanded_ || !after_.empty();
    release(turn, ~Sequence{0}, error);
}

void GroupCommit::release(const port::Turn& turn, Sequence synced, const Result<void>& outcome) {
    while (!waiting_.empty() && waiting_.front().until <= synced) {
        Waiter waiter = waiting_.front();
        waiting_.pop_front();
        waiter.whom->durable(turn, waiter.name, outcome);
    }
}

}  // namespace ashlar::tables
