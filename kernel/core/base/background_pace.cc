#include "base/background_pace.h"

#include <algorithm>
#include <utility>

namespace ashlar::base {
namespace {

/// The bytes per second allowed at maximum throttling. The rate doubles for each `doubling_milli` of less pressure.
constexpr std::uint64_t rate_least = 2 << 20;
constexpr std::uint32_t doubling_milli = 64;
/// After a pause of `rest_after`, background work restarts throttled at this pressure, and speeds up from there.
constexpr std::uint32_t pressure_at_rest = 400;
constexpr Duration rest_after = seconds(2);

/// Work that has fallen behind its guaranteed rate may make up for this much time.
constexpr Duration catch_up_most = milliseconds(20);

constexpr Duration steer_interval = milliseconds(100);
/// With fewer client requests per second than this, background work is not throttled for their sake.
constexpr std::uint64_t clients_least = 20;
/// The pressure is adjusted after this many client requests, or after a second.
constexpr std::uint64_t steer_requests = 50;
/// Each adjustment lowers the pressure by `pressure_step` if no request was slow, and leaves it unchanged if one
/// request in `requests_per_slow` was slow. More slow requests raise it, by at most `rise_most`.
constexpr std::int64_t pressure_step = 8, rise_most = 12 * pressure_step, requests_per_slow = 100;
/// The smallest increase in latency that counts as a slowdown. Anything less is lost in scheduling noise.
constexpr Duration slowdown_least = microseconds(200);

/// A measurement window needs this many requests and `window_least` of time. It is discarded after `window_most`.
constexpr std::uint32_t window_requests = 200;
constexpr Duration window_least = seconds(1), window_most = seconds(30);

}  // namespace

std::uint64_t Throttle::rate_at(std::uint32_t pressure_milli) {
    const std::uint32_t most = BackgroundPace::pressure_most, relief = most - std::min(pressure_milli, most);
    return (rate_least << (relief / doubling_milli)) * (doubling_milli + relief % doubling_milli) / doubling_milli;
}

Duration Throttle::pause_after(Instant now, std::uint64_t cost, std::uint32_t pressure_milli, Duration longest) {
    if (pressure_milli == 0) {
        free_at_ = now;
        return Duration{0};
    }
    const Duration step{static_cast<std::int64_t>(cost * 1'000'000 / rate_at(pressure_milli))};
    // With a guaranteed rate, the time that the step itself took counts towards the pause.
    const bool is_guaranteed = longest != no_guarantee;
    const Instant began = is_guaranteed ? Instant{now.us - catch_up_most.us} : now;
    free_at_ = std::max(free_at_, began) + std::min(step, longest);
    if (free_at_ < now) return Duration{0};
    return free_at_ - now;
}

/// Updates the estimate of the undisturbed latency, which is the 33rd percentile of the p99s of recent quiet windows. A
/// window is quiet if background work was light, or if its latency was below the estimate. It is also quiet if the work
/// ran at its minimum rate, so that the estimate can follow the traffic during a long rebalancing.
void QuietLevel::pump(Instant now, std::uint64_t cost, bool has_yielded) {
    has_yielded_ = has_yielded_ && has_yielded;
    const Duration lasted = now - window_began_;
    const bool is_complete = window_.count() >= window_requests && lasted >= window_least;
    if (!is_complete && lasted < window_most) return;
    const Duration p99{std::max<std::int64_t>(window_.at_most(990), 1)};
    const bool did_little = cost - cost_before_ <= rate_least * static_cast<std::uint64_t>(lasted.us / 1000) / 1000;
    if (is_complete && (did_little || has_yielded_ || p99 < p99_)) {
        quiet_windows_[windows_seen_++ % quiet_windows_.size()] = p99;
        auto sorted = quiet_windows_;
        const std::size_t known = std::min(windows_seen_, sorted.size());
        std::sort(sorted.begin(), sorted.begin() + static_cast<std::ptrdiff_t>(known));
        p99_ = sorted[known / 3];
    }
    window_ = {};
    window_began_ = now;
    cost_before_ = cost;
    has_yielded_ = true;
}

BackgroundPace::BackgroundPace(std::uint32_t slowdown_percent)
    : slowdown_percent_(slowdown_percent), steered_(pressure_at_rest) {}

void BackgroundPace::pump(Instant now, std::uint64_t served, std::uint32_t load_milli) {
    if (now < look_at_) return;
    look_at_ = now + steer_interval;
    count_clients(now, served + requests_);
    for (Kind& kind : kinds_) {
        kind.quiet.pump(now, cost_, steered_ + doubling_milli > pressure_most);
        if (const Duration quiet = kind.quiet.p99(); quiet.us != 0)
            kind.slow_after = quiet + std::max(Duration{quiet.us * slowdown_percent_ / 100}, slowdown_least);
    }
    steer(now);
    pressure_ = has_clients_ || load_milli > pressure_most ? std::max(steered_, load_milli) : 0;
}

void BackgroundPace::count_clients(Instant now, std::uint64_t requests) {
    const auto seconds_passed = static_cast<std::uint64_t>((now - counted_at_).us / 1'000'000);
    const bool has_enough = requests - counted_ >= clients_least * std::max<std::uint64_t>(seconds_passed, 1);
    if (!has_enough && seconds_passed == 0) return;
    has_clients_ = has_enough;
    counted_ = requests;
    counted_at_ = now;
}

void BackgroundPace::steer(Instant now) {
    const std::uint64_t all = requests_ - requests_before_;
    if (all != 0 && all < steer_requests && now < steered_at_ + seconds(1)) return;
    steered_at_ = now;
    requests_before_ = requests_;
    const std::uint64_t slow = slow_requests_ - std::exchange(slow_requests_before_, slow_requests_);
    if (std::exchange(cost_before_, cost_) != cost_) worked_at_ = now;
    const bool knows_a_level = std::ranges::any_of(kinds_, [](const Kind& kind) { return kind.quiet.p99().us != 0; });
    if (!knows_a_level && all >= steer_requests / 2) {
        steered_ = pressure_most;  // Throttles fully, so that the undisturbed latency can be measured.
    } else if (worked_at_ + rest_after <= now) {
        steered_ = pressure_at_rest;
    } else {
        const auto rise =
            static_cast<std::int64_t>(slow * pressure_step * requests_per_slow / std::max<std::uint64_t>(all, 1));
        const std::int64_t next = steered_ + std::min(rise - pressure_step, rise_most);
        steered_ = static_cast<std::uint32_t>(std::clamp<std::int64_t>(next, 1, pressure_most));
    }
}

}  // namespace ashlar::base
