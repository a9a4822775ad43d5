// Decides how fast background work may run, so that clients do not notice it.
//
// The node measures the baseline p99 latency of its reads and of its writes while it does little background work. A
// request is *slow* if it takes longer than that baseline plus the allowed slowdown. The node adjusts one number, the
// *pressure*, so that fewer than 1% of the requests are slow: slow requests raise it, and a period without any lowers
// it. Each kind of background work turns the pressure into pauses with a Throttle. Without clients there is no
// pressure, and even the highest pressure leaves a minimum rate, so the work always finishes. Plain values, for one
// thread.
//
// Source of the quantile tracking: H. Robbins and S. Monro, "A Stochastic Approximation Method", 1951.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"
#include "base/histogram.h"

namespace ashlar::base {

/// Spaces out the steps of one kind of background work. Work is measured as a *cost*, in bytes sent or equivalent.
class Throttle {
public:
    static constexpr Duration no_guarantee{INT64_MAX};

    /// Returns the cost per second that background work may incur under this pressure, which must be above 0.
    static std::uint64_t rate_at(std::uint32_t pressure_milli);

    /// Returns how long to wait after a step of work with this cost. Concurrent steps share the allowed rate. One step
    /// never adds more than `longest` to the wait, however high the pressure is.
    Duration pause_after(Instant now, std::uint64_t cost, std::uint32_t pressure_milli,
                         Duration longest = no_guarantee);

private:
    Instant free_at_{0};
};

/// The p99 latency that one kind of request has while background work does not disturb it.
class QuietLevel {
public:
    void add(Duration took) { window_.add(took.us); }
    /// Ends the current measurement window if it is long enough. `cost` is the total of all background work so far, and
    /// `has_yielded` tells whether that work has been running at about its minimum rate since the last call.
    void pump(Instant now, std::uint64_t cost, bool has_yielded);
    /// Returns the undisturbed p99 latency, or 0 until enough requests have been measured.
    Duration p99() const { return p99_; }

private:
    Histogram<3, std::uint32_t> window_;
    Instant window_began_{0};
    std::uint64_t cost_before_ = 0;
    bool has_yielded_ = false;  ///< Background work ran at about its minimum rate throughout the window.
    std::array<Duration, 16> quiet_windows_{};
    std::size_t windows_seen_ = 0;
    Duration p99_{0};
};

class BackgroundPace {
public:
    static constexpr std::uint32_t pressure_most = 500;
    /// While clients are active, one step of background work handles about this many bytes. That takes a fraction of a
    /// millisecond, so a request that has to wait for the CPU is barely delayed.
    static constexpr std::uint64_t step_bytes = 128 << 10;
    enum class Request : std::uint8_t { read, write };

    explicit BackgroundPace(std::uint32_t slowdown_percent);

    /// Records the latency of a client request that this node has answered.
    void client(Request kind, Duration took) {
        Kind& of = kinds_[static_cast<std::size_t>(kind)];
        of.quiet.add(took);
        ++requests_;
        if (took > of.slow_after) ++slow_requests_;
    }
    /// Records background work of this cost (see Throttle), whether it was for this node or for another.
    void worked(std::uint64_t cost) { cost_ += cost; }
    /// Updates the pressure; call it often. `served` counts the requests that this node has handled as a replica.
    /// `load_milli` is a lower bound for the pressure, and can exceed pressure_most when the node is overloaded.
    void pump(Instant now, std::uint64_t served, std::uint32_t load_milli);

    /// Sets the minimum transfer rate during rebalancing, which applies under any pressure. 0 means no minimum.
    void guarantee(std::uint64_t bytes_per_second) { guaranteed_rate_ = bytes_per_second; }
    bool has_guarantee() const { return guaranteed_rate_ != 0; }
    /// The time that the guaranteed rate allows for moving these bytes.
    Duration longest_step(std::uint64_t bytes) const {
        if (!has_guarantee()) return Throttle::no_guarantee;
        return Duration{static_cast<std::int64_t>(bytes * 1'000'000 / guaranteed_rate_)};
    }

    /// Returns the pressure: how much background work must slow down for clients, in thousandths. It is 0 without
    /// clients.
    std::uint32_t pressure_milli() const { return pressure_; }
    Duration quiet_p99(Request kind) const { return kinds_[static_cast<std::size_t>(kind)].quiet.p99(); }

private:
    struct Kind {
        QuietLevel quiet;
        Duration slow_after{INT64_MAX};
    };
    void count_clients(Instant now, std::uint64_t requests);
    void steer(Instant now);

    std::uint32_t slowdown_percent_;
    std::array<Kind, 2> kinds_;
    std::uint64_t guaranteed_rate_ = 0;
    std::uint32_t pressure_ = 0;
    std::uint32_t steered_;
    Instant look_at_{0};

    // The totals since the node started.
    std::uint64_t requests_ = 0, slow_requests_ = 0, cost_ = 0;

    // The time of the last adjustment of the pressure, and the totals above at that time.
    Instant steered_at_{0};
    std::uint64_t requests_before_ = 0, slow_requests_before_ = 0, cost_before_ = 0;
    Instant worked_at_{0};

    Instant counted_at_{0};
    std::uint64_t counted_ = 0;
    bool has_clients_ = false;
};

}  // namespace ashlar::base
