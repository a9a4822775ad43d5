// How long the syncs of the commit log take, for which acknowledged writes wait.
//
// The thread that makes them measures its own; table files and the node's metadata, which others sync, do not count.
#pragma once

#include <atomic>

#include "ashlar/types.h"
#include "host/metrics/latency_buckets.h"

namespace ashlar::host {

class SyncTimes {
public:
    /// From now on the syncs of the calling thread are added. Only one thread may measure.
    void measure_this_thread() { measured() = this; }
    /// Where the calling thread notes its syncs; nullptr: nowhere.
    static SyncTimes*& measured() {
        thread_local SyncTimes* times = nullptr;
        return times;
    }
    /// Notes that a sync begins. It lasts until the next call of add().
    void begin(Instant now) { pending_since_us_.store(now.us, std::memory_order_relaxed); }
    /// Whether a sync that began before this moment is still running. Any thread.
    bool is_pending_since(Instant moment) const {
        return pending_since_us_.load(std::memory_order_relaxed) < moment.us;
    }
    void add(Duration took) {
        pending_since_us_.store(INT64_MAX, std::memory_order_relaxed);
        const std::int64_t us = took.us < 0 ? 0 : took.us;
        buckets_[latency_bucket(us)].fetch_add(1, std::memory_order_relaxed);
        sum_us_.fetch_add(static_cast<std::uint64_t>(us), std::memory_order_relaxed);
    }
    /// Any thread.
    Latency so_far() const {
        Latency out;
        for (std::size_t i = 0; i < latency_buckets; ++i) out.buckets[i] = buckets_[i].load(std::memory_order_relaxed);
        out.sum_us = sum_us_.load(std::memory_order_relaxed);
        return out;
    }

private:
    std::array<std::atomic<std::uint64_t>, latency_buckets> buckets_{};
    std::atomic<std::uint64_t> sum_us_{0};
    std::atomic<std::int64_t> pending_since_us_{INT64_MAX};
};

}  // namespace ashlar::host
