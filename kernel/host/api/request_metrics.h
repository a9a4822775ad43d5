// Counts client requests by call, consistency level and result, and records their latency.
//
// Only the event loop uses the class, so it needs no locks. Answered requests are queued, and counted at the end of the
// loop's turn when their replies have been sent, so one clock reading serves them all. A request's latency starts when
// it arrived at the socket, which is earlier than it was read if the loop was stalled.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "host/metrics/latency_buckets.h"
#include "port/request.h"

namespace ashlar::host {

/// The outcome of a request: ok, disconnected, or the Code of an error.
using RequestResult = std::uint8_t;
inline constexpr RequestResult result_ok = 0;
inline constexpr RequestResult result_disconnected = static_cast<RequestResult>(Code::closed) + 1;
constexpr RequestResult result_of(Code code) {
    return static_cast<RequestResult>(code);
}
/// Returns the result under which the metrics count a reply. For a batch, that is the error of its first failed item.
inline RequestResult result_of_all(const port::Reply& reply) {
    if (reply.call == port::Call::scan) return result_ok;
    for (const port::ReplyItem& item : reply.items)
        if (item.failure != nullptr) return result_of(item.failure->error.code);
    return result_ok;
}
/// The results that are the store's fault rather than the client's.
inline constexpr std::array store_failures{
    result_of(Code::unavailable), result_of(Code::timed_out), result_of(Code::overloaded), result_of(Code::no_space),
    result_of(Code::io),          result_of(Code::corrupt),   result_of(Code::closed)};

class RequestMetrics {
public:
    static constexpr std::size_t calls = port::call_names.size();
    static constexpr std::size_t levels = static_cast<std::size_t>(Level::any) + 1;
    static constexpr std::size_t results = result_disconnected + 1;

    /// Records an answered request. `level` is the level that the client asked for, which may be table_default.
    void answered(port::Call call, Level level, RequestResult result, Instant began) {
        finished_.push_back({began, call, level, result});
    }
    bool any_answered() const { return !finished_.empty(); }
    /// Counts the requests that were answered since the last call. `now` is the time at which their replies were sent.
    void end_turn(Instant now);

    std::uint64_t count(port::Call call, Level level, RequestResult result) const {
        return counts_[index(call)][index(level)][result];
    }
    /// Returns the total for `result` over all calls and levels.
    std::uint64_t count(RequestResult result) const;
    const Latency& latency(port::Call call) const { return latencies_[index(call)]; }

private:
    struct Finished {
        Instant began;
        port::Call call;
        Level level;
        RequestResult result;
    };
    template <class Enum>
    static constexpr std::size_t index(Enum value) {
        return static_cast<std::size_t>(value);
    }

    std::vector<Finished> finished_;
    std::array<std::array<std::array<std::uint64_t, results>, levels>, calls> counts_{};
    std::array<Latency, calls> latencies_{};
};

}  // namespace ashlar::host
