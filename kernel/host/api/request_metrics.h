// Counts the requests of clients by call, level and result, and how long they took. Loop only.
//
// Single writer, fixed buckets, no locks. An answered request is only noted; its time ends with the turn of the loop,
// in which the reply leaves, so one reading of the clock serves all requests of a turn. It begins when the request
// arrived, which is before it was read if the loop was stalled.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "host/metrics/latency_buckets.h"
#include "port/request.h"

namespace ashlar::host {

/// What came of a request: ok, disconnected, or an error by its Code.
using RequestResult = std::uint8_t;
inline constexpr RequestResult result_ok = 0;
inline constexpr RequestResult result_disconnected = static_cast<RequestResult>(Code::closed) + 1;
constexpr RequestResult result_of(Code code) {
    return static_cast<RequestResult>(code);
}
/// Results for which the store is to blame.
inline constexpr std::array store_failures{
    result_of(Code::unavailable), result_of(Code::timed_out), result_of(Code::overloaded), result_of(Code::no_space),
    result_of(Code::io),          result_of(Code::corrupt),   result_of(Code::closed)};

class RequestMetrics {
public:
    static constexpr std::size_t calls = port::call_names.size();
    static constexpr std::size_t levels = static_cast<std::size_t>(Level::any) + 1;
    static constexpr std::size_t results = result_disconnected + 1;

    /// `level`: as the client asked; table_default if it left that to the table.
    void answered(port::Call call, Level level, RequestResult result, Instant began) {
        finished_.push_back({began, call, level, result});
    }
    bool any_answered() const { return !finished_.empty(); }
    /// Counts what was answered since the last call. `now`: when the replies have left.
    void end_turn(Instant now);

    std::uint64_t count(port::Call call, Level level, RequestResult result) const {
        return counts_[index(call)][index(level)][result];
    }
    /// Of every call and level.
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
