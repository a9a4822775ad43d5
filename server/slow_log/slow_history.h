// The slow requests that this node has coordinated in the last hour. The history is a plain value, and is never written
// to disk.
//
// Every minute has its own bounded capacity, so a storm of slow requests neither grows the memory nor pushes out the
// record of how it began. Times come from the monotonic clock, which a wrong wall clock cannot affect.
#pragma once

#include <deque>

#include "server/slow_log/messages.h"
#include "server/slow_log/slow_groups.h"

namespace ashlar::server {

class History {
public:
    static constexpr Duration kept_for = seconds(3600);
    static constexpr std::size_t groups_a_minute = 64, slowest_a_minute = 16;

    /// Records the total number of client requests since the node started, and discards expired minutes. Call this
    /// often.
    void count(Instant now, std::uint64_t requests);
    void add(Instant now, const wire::SlowEntry& entry);
    /// Returns the slow requests of the period asked for. The counts include the whole minute in which the period
    /// begins.
    SlowLogResponse collect(Instant now, const SlowLogRequest& asked) const;

private:
    /// The slow requests of one minute. The age in each entry is relative to `began`, the start of the minute. The
    /// requests come after that time, so their ages are negative.
    struct Minute {
        Instant began;
        std::uint64_t requests = 0;
        Groups groups{groups_a_minute};
        std::vector<wire::SlowEntry> slowest{};
    };
    Minute& minute_of(Instant now);

    std::deque<Minute> minutes_;
    Instant started_{0};
    std::uint64_t requests_ = 0;
    wire::SlowEntry scratch_;
};

}  // namespace ashlar::server
