#include "request/versions/dot_counters.h"

#include <algorithm>

namespace ashlar::request {
namespace {

constexpr Duration retry_pause = seconds(1);
/// Each renewal of the counter lease is gossiped to all members, so nodes of a larger cluster renew less often.
constexpr Duration renewal_interval_per_member = seconds(5);
constexpr Duration renewal_interval_min = seconds(30);

}  // namespace

DotCounters::DotCounters(ledger::Changes& changes, Epoch heard) : changes_(changes), heard_(heard) {
    const ledger::State& state = changes.state();
    used_ = state.counter_used;
    leased_ = state.counter_lease;
    block_ = leased_ - used_;
}

Actor DotCounters::actor(bool per_key_counters) const {
    const ledger::State& state = changes_.state();
    if (per_key_counters) return Actor{state.node, state.keyed_life(), 0};
    // A node on an outdated disk copy could reuse a writer ID that vector clocks already cover, which would hide its
    // new versions. Until it has caught up, it therefore builds the ID from the latest epoch that its peers reported.
    const Epoch from = state.agreed.epoch() < heard_ ? heard_ : state.agreed.named_from;
    constexpr std::uint64_t most = 0xffff'ffff;
    return Actor{state.node, state.incarnation, static_cast<std::uint32_t>(std::min(from.value, most))};
}

std::optional<std::uint64_t> DotCounters::take() {
    if (is_held_ || used_ >= leased_) return std::nullopt;
    return ++used_;
}

void DotCounters::keep_ahead(const port::Turn& turn) {
    if (leased_ - used_ <= block_ / 2) renew(turn);
}

void DotCounters::renew_after_writes(const port::Turn& turn, Sequence applied, Duration tombstone_grace) {
    progress_ = used_ + applied;
    if (renewed_at_.us < 0) {
        renewed_at_ = turn.now.steady;
        renewed_progress_ = progress_;
    }
    if (progress_ == renewed_progress_) return;
    const Duration by_size{renewal_interval_per_member.us * std::ssize(changes_.state().agreed.members())};
    const Duration interval =
        std::min(std::clamp(by_size, renewal_interval_min, stale_after), Duration{tombstone_grace.us / 2});
    if (turn.now.steady - renewed_at_ >= interval) renew(turn);
}

void DotCounters::renew(const port::Turn& turn) {
    if (asked_ || turn.now.steady < not_before_) return;
    asked_ = true;
    changes_.ask(
        turn,
        [this](ledger::State& state) {
            state.counter_lease = std::max(state.counter_lease + 1, used_ + block_);
            return Result<void>{};
        },
        [this, progress = progress_](const port::Turn& later, const Result<void>& outcome) {
            asked_ = false;
            if (!outcome) {
                not_before_ = later.now.steady + retry_pause;
                return;
            }
            leased_ = changes_.state().counter_lease;
            renewed_at_ = later.now.steady;
            renewed_progress_ = progress;
        });
}

}  // namespace ashlar::request
