// Returns freed memory to the operating system.
//
// The C library keeps a separate heap for each group of threads, and reuses freed memory only within its heap. The
// indexes that the main thread loads at a start are gradually replaced by those that compaction threads build, so
// without trimming, a node would come to pay for its indexes twice. Use the class only on the event loop.
#pragma once

#include <cstdint>

#include "host/event_loop/job_thread.h"
#include "host/event_loop/timer.h"

namespace ashlar::host {

class HeapTrimmer {
public:
    /// `memory_bytes` is all the memory that the node may use, and `is_tight` comes from its MemoryPlan.
    HeapTrimmer(Reactor& reactor, std::uint64_t memory_bytes, bool is_tight);

private:
    /// The resident memory in bytes that the process had after the last trim, or the least that it has had since.
    using Baseline = std::uint64_t;

    void schedule(Baseline baseline);

    std::uint64_t memory_bytes_;
    bool is_tight_;
    JobThread<Baseline> thread_;
    Timer timer_;
};

}  // namespace ashlar::host
