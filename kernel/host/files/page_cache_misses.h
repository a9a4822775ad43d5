// Decides whether the event loop should try a non-blocking read from the page cache before it uses a worker thread.
//
// An attempt that misses is wasted, and recent kernels also start the disk read during the call, which nearly doubles
// the loop's time for an uncached get. While most attempts miss, only occasional ones are made, to notice when they
// start to hit again. Any thread may use the class, since a race between two updates only delays a decision.
#pragma once

#include <algorithm>
#include <atomic>

namespace ashlar::host {

class PageCacheMisses {
public:
    bool is_worth_trying() {
        return surplus_.load(std::memory_order_relaxed) < surplus_to_skip ||
               skipped_.fetch_add(1, std::memory_order_relaxed) % reads_per_attempt == 0;
    }
    void record(bool has_hit) {
        const int surplus = surplus_.load(std::memory_order_relaxed) + (has_hit ? -1 : 1);
        surplus_.store(std::clamp(surplus, 0, surplus_most), std::memory_order_relaxed);
    }

private:
    static constexpr int surplus_to_skip = 48, surplus_most = 64;
    static constexpr unsigned reads_per_attempt = 16;

    std::atomic<int> surplus_{0};  ///< The recent misses minus the recent hits.
    std::atomic<unsigned> skipped_{0};
};

}  // namespace ashlar::host
