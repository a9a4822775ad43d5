#include "request/slow/slow_requests.h"

namespace ashlar::request {

const port::Timing* SlowRequests::answered_at_once(const port::Turn& turn, const port::Request& request, bool failed) {
    if (request.unread.us == 0 && !request.is_sampled) return nullptr;
    const tables::ServedTable* table = catalogue_.find(request.table);
    if (table == nullptr) return nullptr;
    RequestTrace trace;
    admit(turn, request, *table->table, trace);
    if (!request.is_sampled && turn.now.steady <= trace.requester.slow_after) return nullptr;
    const View key = request.items.empty() ? request.item.key : request.items.front().key;
    return explain(turn.now.steady, table->table->id, key, trace, failed);
}

void SlowRequests::stalled(const port::Stall& stall) {
    if (std::exchange(latest_.at, port::never) != stall.began) return;
    const Duration took = stall.ended - latest_.arrived;
    if (stall.ended <= latest_.requester.slow_after) return;
    const wire::Wait wait{wire::WaitCause::stall, catalogue_.self(), {}, stall.ended - stall.began};
    record(stall.ended, latest_.table, View(latest_.key, latest_.key_bytes), latest_.requester, took, wait, false);
}

const port::Timing* SlowRequests::explain(Instant now, TableId table, View key, const RequestTrace& trace,
                                          bool failed) {
    const Duration took = now - trace.waits.arrived();
    wire::Wait wait = trace.waits.longest().seen_at(catalogue_.self());
    if (now > trace.requester.slow_after) {
        // The request consisted of many steps, none of which had to wait for long.
        if (wait.cause == wire::WaitCause::none) wait.cause = wire::WaitCause::unknown;
        record(now, table, key, trace.requester, took, wait, failed);
    }
    const wire::RosterEntry* entry = wait.cause == wire::WaitCause::none ? nullptr : members_.entry(wait.node);
    timing_ = {took, wait.cause, entry != nullptr ? View(entry->name) : View(), wait.time};
    return &timing_;
}

void SlowRequests::record(Instant now, TableId table, View key, const Requester& requester, Duration took,
                          const wire::Wait& wait, bool failed) {
    if (!observer_) return;
    entry_.table = table;
    entry_.call = static_cast<std::uint8_t>(requester.call);
    entry_.client = clients_.name_of(requester.client);
    entry_.wait = wait;
    entry_.failed = failed ? 1 : 0;
    entry_.took = took;
    entry_.coordinator = catalogue_.self();
    entry_.key.assign(key.substr(0, wire::slow_key_bytes_max));
    entry_.key_cut = key.size() > wire::slow_key_bytes_max;
    entry_.trace = requester.trace;
    constexpr std::size_t held_max = 1024;
    if (wait.cause == wire::WaitCause::silent && held_.size() < held_max) return held_.push_back({now, entry_});
    observer_(now, entry_);
}

void SlowRequests::release(Instant now, bool all) {
    std::vector<Held> waiting;
    for (Held& held : held_) {
        wire::Wait& wait = held.entry.wait;
        wait = late_.explain(now, wait.node, wait.time);
        if (wait.cause == wire::WaitCause::silent && !all && now - held.at < LateResponses::valid_for) {
            waiting.push_back(std::move(held));
            continue;
        }
        wait = wait.seen_at(catalogue_.self());
        observer_(held.at, held.entry);
    }
    held_ = std::move(waiting);
    late_.forget_old(now);
}

}  // namespace ashlar::request
