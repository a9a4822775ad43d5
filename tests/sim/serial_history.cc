#include "serial_history.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {

bool SerialHistory::search(const State& state) {
    if (!seen_.insert(state).second) return false;
    const SerialCall* first_over = nullptr;
    for (std::size_t i = 0; i < calls_.size(); ++i)
        if (!state.done[i] && calls_[i].end < (first_over == nullptr ? port::never : first_over->end))
            first_over = &calls_[i];
    if (first_over == nullptr) return true;
    if (furthest_ == nullptr || furthest_->end < first_over->end) furthest_ = first_over;
    const auto after = [&](std::size_t i) {
        const SerialCall& call = calls_[i];
        State next = state;
        next.done[i] = true;
        if (call.writes) next.value = call.value;
        if (const auto token = tokens_.find(call.value); call.writes && token != tokens_.end())
            next.token = token->second;
        return next;
    };
    const auto fits = [&](std::size_t i) {
        const SerialCall& call = calls_[i];
        const auto token = tokens_.find(call.value);
        return !state.done[i] && (!call.writes || token == tokens_.end() || token->second > state.token) &&
               (call.finds == SerialCall::Finds::anything ||
                (call.finds == SerialCall::Finds::expected) == (call.expected == state.value));
    };
    // If a read matches the current value, order it next. A read changes nothing, so this choice needs no backtracking.
    for (std::size_t i = 0; i < calls_.size() && calls_[i].begin <= first_over->end; ++i)
        if (!calls_[i].writes && fits(i)) return search(after(i));
    for (std::size_t i = 0; i < calls_.size() && calls_[i].begin <= first_over->end; ++i)
        if (calls_[i].end != port::never && fits(i) && search(after(i))) return true;
    for (std::size_t i = 0; i < calls_.size() && calls_[i].begin <= first_over->end; ++i)
        if (calls_[i].end == port::never && fits(i) && search(after(i))) return true;
    return expiring_.contains(state.value) && search(State{state.done, 0, state.token});
}

std::string SerialHistory::fault() {
    std::ranges::stable_sort(calls_, {}, &SerialCall::begin);
    seen_.clear();
    furthest_ = nullptr;
    if (search({})) return {};
    const SerialCall& call = *furthest_;
    return kit::text("the call from ", call.begin.us, " to ", call.end.us, " us",
                     call.finds == SerialCall::Finds::anything
                         ? ""
                         : kit::text(" finds ", call.finds == SerialCall::Finds::another ? "not " : "", call.expected),
                     call.writes ? kit::text(" writes ", call.value) : "");
}

}  // namespace ashlar::sim
