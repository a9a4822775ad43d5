// Decides how fast background work may run, so that clients do not notice it.
//
// The node learns its quiet p99 latency from the periods in which it does little background work. It then steers a
// single number, the pressure, so that no more than 1% of the client requests are slower than that level plus the
// allowed slowdown: every slow request raises the pressure, and a period without any lowers it. Each kind of background
// work turns the pressure into pauses with a Throttle. Without clients there is no pressure, and even the highest
// pressure leaves a minimum rate, so the work always finishes. Plain values, for one thread.
//
// Source of the quantile tracking: H. Robbins and S. Monro, "A Stochastic Approximation Method", 1951.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"
#include "base/histogram.h"

namespace ashlar::base {

/// Spaces out the steps of one kind of background work.
class Throttle {
public:
    /// The cost per second that the highest pressure allows. The unit of cost is one byte sent to another node.
    static constexpr std::uint64_t rate_least = 4 << 20;
    /// The rate doubles each time the pressure falls by this much.
    static constexpr std::uint32_t doubling_milli = 64;

    /// Returns how long to wait after a step with this cost. Steps that run side by side share the rate.
    Duration pause_after(Instant now, std::uint64_t cost, std::uint32_t pressure_milli);

private:
    Instant free_at_{0};
};

class BackgroundPace {
public:
    static constexpr std::uint32_t pressure_most = 500;
    /// New background work starts at this pressure, and speeds up from there.
    static constexpr std::uint32_t pressure_at_rest = 320;
    /// While there are clients, one step of background work handles about this much, which takes a fraction of a
    /// millisecond. A request that has to wait for the CPU then does not wait long.
    static constexpr std::uint64_t step_bytes = 128 << 10;

    explicit BackgroundPace(std::uint32_t slowdown_percent) : slowdown_percent_(slowdown_percent) {}

    /// This node has answered a client's request.
    void client(Duration took) {
        window_.add(took.us);
        ++requests_;
        ++all_requests_;
        if (slow_after_.us != 0 && took > slow_after_) ++slow_requests_;
    }
    /// This node has done background work with this cost (Throttle), for itself or for another node.
    void worked(std::uint64_t cost) {
        window_cost_ += cost;
        cost_ += cost;
    }
    /// Call this often. `served` counts the requests that this node has handled as a replica. `load_milli` is a lower
    /// bound for the pressure, and can exceed pressure_most when the node is overloaded.
    void pump(Instant now, std::uint64_t served, std::uint32_t load_milli);

    /// 0 if there are no clients.
    std::uint32_t pressure_milli() const { return pressure_; }
    /// 0 until enough requests have been seen.
    Duration quiet_p99() const { return quiet_p99_; }

private:
    void steer(Instant now);
    void learn_quiet_level(Instant now);

    std::uint32_t slowdown_percent_;
    std::uint32_t pressure_ = 0;
    std::uint32_t steered_ = pressure_at_rest;
    Instant look_at_{0};

    // Whether there are clients.
    Instant counted_at_{0};
    std::uint64_t all_requests_ = 0, served_ = 0;
    bool has_clients_ = false;

    // Since the pressure was last steered.
    Instant steered_at_{0};
    std::uint32_t requests_ = 0, slow_requests_ = 0;
    std::uint64_t cost_ = 0;
    Instant worked_at_{0};

    // The window whose p99 may count as a quiet one.
    Instant window_began_{0};
    Histogram<3, std::uint32_t> window_;
    std::uint64_t window_cost_ = 0;
    bool window_has_yielded_ = false;  ///< the pressure has been at its maximum all the time
    std::array<Duration, 15> quiet_windows_{};
    std::size_t windows_seen_ = 0;
    Duration quiet_p99_{0}, slow_after_{0};
};

}  // namespace ashlar::base
