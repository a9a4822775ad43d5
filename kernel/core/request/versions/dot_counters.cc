#include "request/versions/dot_counters.h"

#include <algorithm>

namespace ashlar::request {
namespace {

constexpr Duration retry_pause = seconds(1);

}  // namespace

DotCounters::DotCounters(ledger::Changes& changes, Epoch heard) : changes_(changes), heard_(heard) {
    const ledger::State& state = changes.state();
    used_ = state.counter_used;
    leased_ = state.counter_lease;
    block_ = leased_ - used_;
    renewed_by_ = used_;
}

Actor DotCounters::actor(bool per_key_counters) const {
    const ledger::State& state = changes_.state();
    if (per_key_counters) return Actor{state.node, state.keyed_life(), 0};
    // Others may have seen the end of every epoch that this node knows, if its disk is an older copy: what it named
    // with one of these would be lost. So until it knows the latest epoch it uses that.
    const Epoch from = state.agreed.epoch() < heard_ ? heard_ : state.agreed.named_from;
    constexpr std::uint64_t most = 0xffff'ffff;
    return Actor{state.node, state.incarnation, static_cast<std::uint32_t>(std::min(from.value, most))};
}

std::optional<std::uint64_t> DotCounters::take() {
    if (is_held_ || used_ >= leased_) return std::nullopt;
    return ++used_;
}

void DotCounters::keep_ahead(const port::Turn& turn) {
    if (renewed_at_.us < 0) renewed_at_ = turn.now.steady;
    const bool is_stale = used_ != renewed_by_ && turn.now.steady - renewed_at_ >= stale_after;
    if ((leased_ - used_ > block_ / 2 && !is_stale) || asked_ || turn.now.steady < not_before_) return;
    asked_ = true;
    renewed_at_ = turn.now.steady;
    renewed_by_ = used_;
    changes_.ask(
        turn,
        [this](ledger::State& state) {
            state.counter_lease = std::max(state.counter_lease + 1, used_ + block_);
            return Result<void>{};
        },
        [this](const port::Turn& later, const Result<void>& outcome) {
            asked_ = false;
            if (outcome)
                leased_ = changes_.state().counter_lease;
            else
                not_before_ = later.now.steady + retry_pause;
        });
}

}  // namespace ashlar::request
