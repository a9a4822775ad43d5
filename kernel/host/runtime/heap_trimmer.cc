#include "host/runtime/heap_trimmer.h"

#include <malloc.h>

#include <algorithm>

#include "host/os/resident_memory.h"

namespace ashlar::host {
namespace {

constexpr Duration trim_check_interval = seconds(10);

/// A trim locks each heap in turn, which can delay the event loop. It therefore runs only after the process has grown
/// by 3%, and by at least 8 MiB.
void trim_if_grown(std::uint64_t& baseline) {
    const std::uint64_t resident = resident_memory_bytes();
    baseline = std::min(baseline, resident);
    if (resident - baseline < std::max<std::uint64_t>(baseline / 32, 8 << 20)) return;
#ifdef __GLIBC__
    ::malloc_trim(0);
#endif
    baseline = resident_memory_bytes();
}

}  // namespace

HeapTrimmer::HeapTrimmer(Reactor& reactor)
    : thread_(reactor, "trim", trim_if_grown, [this](const std::vector<Baseline>& done) { schedule(done.back()); }),
      timer_(reactor) {
    schedule(0);
}

void HeapTrimmer::schedule(Baseline baseline) {
    timer_.after(trim_check_interval, [this, baseline] {
        if (!thread_.add(baseline)) schedule(baseline);
    });
}

}  // namespace ashlar::host
