#include "server/console/traffic_history.h"

namespace ashlar::server {
namespace {

using Buckets = LatencyCounts;

constexpr std::array read_calls{port::Call::get, port::Call::exists, port::Call::multi_get, port::Call::scan};
constexpr std::array write_calls{port::Call::put, port::Call::remove, port::Call::multi_put, port::Call::put_if,
                                 port::Call::increment};

void add(Buckets& to, const Buckets& more) {
    for (std::size_t i = 0; i < to.size(); ++i) to[i] += more[i];
}

Buckets difference(const Buckets& later, const Buckets& earlier) {
    Buckets out;
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = later[i] - earlier[i];
    return out;
}

}  // namespace

TrafficHistory::Sums TrafficHistory::sums_of(std::int64_t at, const host::RequestMetrics& requests) {
    Sums out;
    out.at = at;
    for (const port::Call call : read_calls) add(out.reads, requests.latency(call).buckets);
    for (const port::Call call : write_calls) add(out.writes, requests.latency(call).buckets);
    for (const host::RequestResult result : host::store_failures) out.failed += requests.count(result);
    return out;
}

void TrafficHistory::keep(std::int64_t at, const host::RequestMetrics& requests) {
    latest_ = at;
    sums_.push_back(sums_of(at, requests));
    while (sums_.front().at < at - static_cast<std::int64_t>(points)) sums_.pop_front();
}

std::vector<TrafficPoint> TrafficHistory::points_until(Instant now, const host::RequestMetrics& requests) const {
    std::vector<TrafficPoint> out(points);
    const std::int64_t end = now.us / step.us;
    const auto first = end - static_cast<std::int64_t>(points);
    const auto a_second = [](std::uint64_t count) {
        return static_cast<std::uint32_t>(count * 1'000'000 / static_cast<std::uint64_t>(step.us));
    };
    for (std::size_t i = 0; i < sums_.size(); ++i) {
        const Sums& from = sums_[i];
        if (from.at < first || from.at >= end) continue;
        const Sums to = i + 1 < sums_.size() ? sums_[i + 1] : sums_of(end, requests);
        const Buckets reads = difference(to.reads, from.reads), writes = difference(to.writes, from.writes);
        out[static_cast<std::size_t>(from.at - first)] = {a_second(count_of(reads)), a_second(count_of(writes)),
                                                          a_second(to.failed - from.failed),
                                                          slowest_hundredth_us(reads), slowest_hundredth_us(writes)};
    }
    return out;
}

const wire::ClientTimes& TrafficHistory::since_last(Instant now, const host::RequestMetrics& requests) {
    const Sums sums = sums_of(0, requests);
    const Duration passed = now - reported_at_;
    reported_.reads = pack_times(difference(sums.reads, reported_sums_.reads), passed);
    reported_.writes = pack_times(difference(sums.writes, reported_sums_.writes), passed);
    reported_.failed = static_cast<std::uint32_t>(sums.failed - reported_sums_.failed);
    reported_sums_ = sums;
    reported_at_ = now;
    return reported_;
}

}  // namespace ashlar::server
