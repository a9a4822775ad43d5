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
    void add(Duration took) {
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
};

}  // namespace ashlar::host
