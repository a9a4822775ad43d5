#include "base/background_pace.h"

#include <algorithm>
#include <utility>

namespace ashlar::base {
namespace {

constexpr Duration steer_interval = milliseconds(100);
/// With fewer requests per second, background work need not make room for them.
constexpr std::uint64_t clients_least = 20;
/// The pressure is steered after this many requests, or after a second.
constexpr std::uint32_t steer_requests = 50;
/// Without slow requests the pressure falls by this step. If 2% are slow, it rises by as much.
constexpr std::int64_t pressure_step = 8, rise_most = 12 * pressure_step;
/// A smaller difference in latency is lost in the noise of scheduling.
constexpr Duration slowdown_least = microseconds(200);
/// A window ends when it has enough requests for a p99 and has lasted a second. It is discarded if that takes too long.
constexpr std::uint32_t window_requests = 200;
constexpr Duration window_least = seconds(1), window_most = seconds(30);
/// Work that has paused for this long starts cautiously again.
constexpr Duration rest_after = seconds(2);

std::uint64_t cost_at_least_rate(Duration time) {
    return Throttle::rate_least * static_cast<std::uint64_t>(time.us / 1000) / 1000;
}

}  // namespace

Duration Throttle::pause_after(Instant now, std::uint64_t cost, std::uint32_t pressure_milli) {
    if (pressure_milli == 0) {
        free_at_ = now;
        return Duration{0};
    }
    const std::uint32_t relief =
        BackgroundPace::pressure_most - std::min(pressure_milli, BackgroundPace::pressure_most);
    const std::uint64_t rate =
        (rate_least << (relief / doubling_milli)) * (doubling_milli + relief % doubling_milli) / doubling_milli;
    free_at_ = std::max(free_at_, now) + Duration{static_cast<std::int64_t>(cost * 1'000'000 / rate)};
    return free_at_ - now;
}

void BackgroundPace::pump(Instant now, std::uint64_t served, std::uint32_t load_milli) {
    if (now < look_at_) return;
    look_at_ = now + steer_interval;
    served += all_requests_;
    const auto seconds_passed = static_cast<std::uint64_t>((now - counted_at_).us / 1'000'000);
    const bool has_enough = served - served_ >= clients_least * std::max<std::uint64_t>(seconds_passed, 1);
    if (has_enough || seconds_passed != 0) {
        has_clients_ = has_enough;
        served_ = served;
        counted_at_ = now;
    }
    steer(now);
    learn_quiet_level(now);
    pressure_ = has_clients_ || load_milli > pressure_most ? std::max(steered_, load_milli) : 0;
}

void BackgroundPace::steer(Instant now) {
    if (requests_ != 0 && requests_ < steer_requests && now < steered_at_ + seconds(1)) return;
    steered_at_ = now;
    const std::int64_t slow = std::exchange(slow_requests_, 0), all = std::max(std::exchange(requests_, 0), 1u);
    if (std::exchange(cost_, 0) != 0) worked_at_ = now;
    if (worked_at_ + rest_after <= now) {
        steered_ = pressure_at_rest;
        return;
    }
    const std::int64_t change = std::min(pressure_step * 100 * slow / all - pressure_step, rise_most);
    steered_ = static_cast<std::uint32_t>(std::clamp<std::int64_t>(steered_ + change, 1, pressure_most));
}

/// A window counts as quiet if the node did little background work in it, or yielded as much as it can. The second case
/// lets the level follow a change of the traffic during a long rebalancing.
void BackgroundPace::learn_quiet_level(Instant now) {
    window_has_yielded_ = window_has_yielded_ && steered_ + Throttle::doubling_milli > pressure_most;
    const Duration lasted = now - window_began_;
    const bool is_complete = window_.count() >= window_requests && lasted >= window_least;
    if (!is_complete && lasted < window_most) return;
    const Duration p99{window_.at_most(990)};
    if (is_complete && (window_cost_ <= cost_at_least_rate(lasted) || window_has_yielded_ || p99 < quiet_p99_)) {
        quiet_windows_[windows_seen_++ % quiet_windows_.size()] = p99;
        auto sorted = quiet_windows_;
        const std::size_t known = std::min(windows_seen_, sorted.size());
        std::sort(sorted.begin(), sorted.begin() + static_cast<std::ptrdiff_t>(known));
        quiet_p99_ = sorted[known / 2];
        slow_after_ = quiet_p99_ + std::max(Duration{quiet_p99_.us * slowdown_percent_ / 100}, slowdown_least);
    }
    window_ = {};
    window_began_ = now;
    window_cost_ = 0;
    window_has_yielded_ = true;
}

}  // namespace ashlar::base
