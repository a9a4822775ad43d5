// Decides whether a client's request was slow when its reply leaves, and passes it to the slow log (server/slow_log).
// It also supplies the timing that the reply to a slow or sampled request carries.
//
// This happens in the node that the client asked, so a forwarded write counts once, and a request counts even if its
// client has given up. The latency here includes stalls of the event loop. The latency that paces background work does
// not (latency_tracker.h), because a paused process says nothing about the effect of that work.
#pragma once

#include <cstring>
#include <functional>
#include <utility>
#include <vector>

#include "request/slow/client_names.h"
#include "request/slow/late_responses.h"
#include "request/slow/request_trace.h"
#include "tables/catalogue.h"

namespace ashlar::request {

class SlowRequests {
public:
    /// Receives each slow request. The entry is valid only during the call, and its node IDs are never 0.
    using Observer = std::function<void(Instant now, const wire::SlowEntry&)>;

    SlowRequests(tables::Catalogue& catalogue, const member::Members& members)
        : catalogue_(catalogue), members_(members) {}

    /// Sets the observer, and returns the previous one.
    Observer observe(Observer observer) { return std::exchange(observer_, std::move(observer)); }

    [[gnu::always_inline]] void admit(const port::Turn& turn, const port::Request& request, const port::Table& table,
                                      RequestTrace& into) {
        into.waits.begin(turn.now.steady, request.unread);
        Requester& requester = into.requester;
        requester.trace = request.trace;
        requester.call = request.call;
        requester.is_sampled = request.is_sampled;
        if (table.slow_ms != 0) requester.slow_after.us = into.waits.arrived().us + std::int64_t{table.slow_ms} * 1000;
        if (request.user != nullptr) requester.client = clients_.number_of(*request.user);
    }

    // Records the end of a request. Returns the timing for its reply, or nullptr if the reply needs none. The result is
    // valid until the next call.

    [[gnu::always_inline]] const port::Timing* answered(const port::Turn& turn, TableId table, View key,
                                                        const RequestTrace& trace, bool failed) {
        const Instant now = turn.now.steady;
        if (now.us <= trace.requester.slow_after.us) {
            latest_.at = now;
            latest_.arrived = trace.waits.arrived();
            latest_.table = table;
            latest_.requester = trace.requester;
            latest_.key_bytes = key.size() < sizeof latest_.key ? key.size() : sizeof latest_.key;
            std::memcpy(latest_.key, key.data(), latest_.key_bytes);
            if (!trace.requester.is_sampled) return nullptr;
        }
        return explain(now, table, key, trace, failed);
    }
    /// Like answered(), for a request that is answered in the step in which it arrived, without an Operation.
    const port::Timing* answered_at_once(const port::Turn& turn, const port::Request& request, bool failed);

    /// Reports a stall of the event loop. Replies leave at the end of a turn, so a stall delays even finished requests.
    /// The last finished request may then be logged as slow, and it is often the cause of the stall.
    void stalled(const port::Stall& stall);

    LateResponses& late() { return late_; }
    /// Passes on a replica's response, which may explain the wait of a request that has already ended.
    void hear(const port::Turn& turn, NodeId from, wire::Ref ref, const wire::Waited& theirs) {
        if (!late_.empty() && late_.hear(turn, from, ref, theirs, members_)) release(turn.now.steady, false);
    }
    /// Passes slow requests to the observer, and must be called often. A request that waited for a silent replica is
    /// held back until the replica explains the delay or a few seconds have passed, unless `all` is set.
    void release(Instant now, bool all);

private:
    struct Held {
        Instant at;
        wire::SlowEntry entry;
    };

    const port::Timing* explain(Instant now, TableId table, View key, const RequestTrace& trace, bool failed);
    void record(Instant now, TableId table, View key, const Requester& requester, Duration took, const wire::Wait& wait,
                bool failed);

    tables::Catalogue& catalogue_;
    const member::Members& members_;
    Observer observer_;
    ClientNames clients_;
    LateResponses late_;
    std::vector<Held> held_;
    /// The last request that was answered in time.
    struct {
        Instant at = port::never;
        Instant arrived;
        TableId table;
        Requester requester;
        std::size_t key_bytes = 0;
        char key[wire::slow_key_bytes_max + 1];  ///< The extra byte shows whether the key was truncated.
    } latest_;
    port::Timing timing_;
    wire::SlowEntry entry_;
};

}  // namespace ashlar::request
