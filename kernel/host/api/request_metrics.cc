#include "host/api/request_metrics.h"

#include <algorithm>

namespace ashlar::host {

void RequestMetrics::end_turn(Instant now) {
    Instant began{INT64_MIN};
    std::int64_t took = 0;
    std::size_t bucket = 0;
    for (const Finished& one : finished_) {
        ++counts_[index(one.call)][index(one.level)][one.result];
        // Requests that were read in the same turn usually have the same start time, so reuse the histogram bucket.
        if (one.began != began) {
            began = one.began;
            took = std::max<std::int64_t>((now - began).us, 0);
            bucket = latency_bucket(took);
        }
        Latency& latency = latencies_[index(one.call)];
        ++latency.buckets[bucket];
        latency.sum_us += static_cast<std::uint64_t>(took);
    }
    finished_.clear();
}

std::uint64_t RequestMetrics::count(RequestResult result) const {
    std::uint64_t sum = 0;
    for (const auto& by_level : counts_)
        for (const auto& by_result : by_level) sum += by_result[result];
    return sum;
}

}  // namespace ashlar::host
