// Recent latencies of replicas and clients. They decide when to send a speculative read to another replica, and how
// busy this node tells others it is, which slows their background work.
//
// A speculative read is sent when a replica takes longer than the p99 of its table; before enough are known,
// and never later, after limits.speculative_read_after; a page of a scan after ten times as long. Loop only.
// Paper: Dean and Barroso, "The Tail at Scale", CACM 2013 (hedged requests).
#pragma once

#include <functional>
#include <map>

#include "ashlar/host.h"
#include "base/background_pace.h"
#include "base/latencies.h"
#include "port/limits.h"

namespace ashlar::request {

class LatencyTracker {
public:
    LatencyTracker(const port::Limits& limits, Meter& meter)
        : limits_(limits),
          p99_us_(meter.status_only("request_client_p99_us")),
          pace_(limits.background_slowdown_percent) {}

    /// What replicas are asked to read: a page takes longer than a key, and is compared with pages.
    enum class Read : std::uint8_t { key, page };
    /// A replica answered a read of a table, or had not after so long.
    void replica(TableId table, Read what, Duration took);
    Duration speculative_read_after(TableId table, Read what) const;
    /// Frees what is kept of tables that were dropped.
    void forget(const std::function<bool(TableId)>& is_dropped);

    /// A client's request for a key was answered.
    void client(Duration took, base::BackgroundPace::Request kind = base::BackgroundPace::Request::read) {
        clients_.add(took);
        pace_.client(kind, took);
    }
    base::BackgroundPace& pace() { return pace_; }
    /// Share (x 1000) of what clients may have to wait that they do: 500 when p99 is limits.foreground_p99.
    std::uint32_t load_milli() const { return load_milli_; }

    /// Looks at the figures anew; what lies back fades.
    void pump(Instant now);

private:
    struct Table {
        base::Latencies lately;
        std::uint32_t since = 0;  ///< samples since p99 was worked out
        Duration p99{0};          ///< 0: not known
    };
    const port::Limits& limits_;
    Meter::Counter& p99_us_;
    std::map<std::pair<TableId, Read>, Table> tables_;
    base::Latencies clients_;
    base::BackgroundPace pace_;
    std::uint32_t load_milli_ = 0;
    Instant look_at_{0};
    Instant fade_at_{0};
};

}  // namespace ashlar::request
