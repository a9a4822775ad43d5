// A histogram of the latency of commit log syncs, which writes wait for before they are acknowledged.
//
// Only the commit log's thread is measured. Other threads sync the SSTables and the node metadata.
#pragma once

#include <atomic>

#include "ashlar/types.h"
#include "host/metrics/latency_buckets.h"

namespace ashlar::host {

class SyncTimes {
public:
    /// Records all later syncs of the calling thread in this object. Only one thread may call this.
    void measure_this_thread() { measured() = this; }
    /// Returns the object in which the calling thread records its syncs, or nullptr if the thread is not measured.
    static SyncTimes*& measured() {
        thread_local SyncTimes* times = nullptr;
        return times;
    }
    /// Records that a sync has begun. The sync counts as running until the next call of add().
    void begin(Instant now) { pending_since_us_.store(now.us, std::memory_order_relaxed); }
    /// Whether a sync that began before `moment` is still running. Any thread may call this.
    bool is_pending_since(Instant moment) const {
        return pending_since_us_.load(std::memory_order_relaxed) < moment.us;
    }
    void add(Duration took) {
        pending_since_us_.store(INT64_MAX, std::memory_order_relaxed);
        const std::int64_t us = took.us < 0 ? 0 : took.us;
        buckets_[latency_bucket(us)].fetch_add(1, std::memory_order_relaxed);
        sum_us_.fetch_add(static_cast<std::uint64_t>(us), std::memory_order_relaxed);
    }
    /// Returns the histogram of all syncs so far. Any thread may call this.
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
