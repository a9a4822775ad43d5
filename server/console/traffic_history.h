// What clients felt of this node in the last five minutes: requests, failures, and how long the slowest took. Loop
// only.
//
// Keeps the sums of all requests as they were every two seconds, and only while there are requests: an idle node does
// nothing for it.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "ashlar/types.h"
#include "host/api/request_metrics.h"
#include "server/console/client_times.h"
#include "wire/roster_entry.h"

namespace ashlar::host {

/// Of one step; figures a second.
struct TrafficPoint {
    std::uint32_t reads = 0;
    std::uint32_t writes = 0;
    std::uint32_t failed = 0;  ///< for which the store is to blame, and not the request
    std::int64_t read_p99_us = 0;
    std::int64_t write_p99_us = 0;
};

class TrafficHistory {
public:
    static constexpr Duration step = seconds(2);
    static constexpr std::size_t points = 150;

    /// Call in each turn in which requests are answered, before they are counted.
    void note(Instant now, const RequestMetrics& requests) {
        if (now.us / step.us != latest_) keep(now.us / step.us, requests);
    }
    /// The oldest first. The last step is not over: it is left out.
    std::vector<TrafficPoint> points_until(Instant now, const RequestMetrics& requests) const;

    /// For gossip: what clients felt since the last call.
    const wire::ClientTimes& since_last(Instant now, const RequestMetrics& requests);

private:
    struct Sums {
        std::int64_t at = 0;  ///< the step that began with them
        LatencyCounts reads{}, writes{};
        std::uint64_t failed = 0;
    };
    static Sums sums_of(std::int64_t at, const RequestMetrics& requests);
    void keep(std::int64_t at, const RequestMetrics& requests);

    std::deque<Sums> sums_;  ///< the oldest first; none for steps without requests
    std::int64_t latest_ = -1;
    wire::ClientTimes told_;
    Sums told_sums_;
    Instant told_at_;
};

}  // namespace ashlar::host
