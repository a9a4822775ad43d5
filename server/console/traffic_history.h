// The request rate, failures and p99 latency that this node's clients saw in the last five minutes.
//
// The class stores a snapshot of the cumulative request metrics every two seconds, but only while there are requests,
// so an idle node does no work for it. Use it only on the event loop.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "ashlar/types.h"
#include "host/api/request_metrics.h"
#include "server/console/client_times.h"
#include "wire/roster_entry.h"

namespace ashlar::server {

/// The traffic of one two-second interval (a step). Counts are per second.
struct TrafficPoint {
    std::uint32_t reads = 0;
    std::uint32_t writes = 0;
    std::uint32_t failed = 0;  ///< Excludes failures that the request itself caused, such as invalid requests.
    std::int64_t read_p99_us = 0;
    std::int64_t write_p99_us = 0;
};

class TrafficHistory {
public:
    static constexpr Duration step = seconds(2);
    static constexpr std::size_t points = 150;

    /// Takes a snapshot if one is due. Call it in each turn that answered requests, before the metrics count them.
    void note(Instant now, const host::RequestMetrics& requests) {
        if (now.us / step.us != latest_) keep(now.us / step.us, requests);
    }
    /// Returns the points, oldest first. The current step is omitted because it is incomplete.
    std::vector<TrafficPoint> points_until(Instant now, const host::RequestMetrics& requests) const;

    /// Returns the latencies and failures since the last call, for gossip.
    const wire::ClientTimes& since_last(Instant now, const host::RequestMetrics& requests);

private:
    struct Sums {
        std::int64_t at = 0;  ///< The number of the step at whose start the snapshot was taken.
        LatencyCounts reads{}, writes{};
        std::uint64_t failed = 0;
    };
    static Sums sums_of(std::int64_t at, const host::RequestMetrics& requests);
    void keep(std::int64_t at, const host::RequestMetrics& requests);

    std::deque<Sums> sums_;  ///< Oldest first. Steps without requests have no entry.
    std::int64_t latest_ = -1;
    wire::ClientTimes reported_;
    Sums reported_sums_;
    Instant reported_at_;
};

}  // namespace ashlar::server
