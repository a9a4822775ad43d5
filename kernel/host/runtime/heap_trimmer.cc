#include "host/runtime/heap_trimmer.h"

#include <malloc.h>

#include <algorithm>

#include "host/os/resident_memory.h"

namespace ashlar::host {
namespace {

/// A trim locks each heap in turn, which can delay the event loop. It therefore runs only after the process has grown
/// by 3%, and by at least 8 MiB. Any growth is enough if memory is tight and two thirds of it are in use, because one
/// burst of requests may leave free memory that the next cannot reuse.
void trim_if_due(std::uint64_t& baseline, std::uint64_t memory_bytes, bool is_tight) {
    const std::uint64_t resident = resident_memory_bytes();
    baseline = std::min(baseline, resident);
    const bool is_urgent = is_tight && resident > memory_bytes / 3 * 2;
    if (resident - baseline < (is_urgent ? 1 << 20 : std::max<std::uint64_t>(baseline / 32, 8 << 20))) return;
#ifdef __GLIBC__
    ::malloc_trim(0);
#endif
    baseline = resident_memory_bytes();
}

}  // namespace

HeapTrimmer::HeapTrimmer(Reactor& reactor, std::uint64_t memory_bytes, bool is_tight)
    : memory_bytes_(memory_bytes),
      is_tight_(is_tight),
      thread_(
          reactor, "trim", [=](Baseline& baseline) { trim_if_due(baseline, memory_bytes, is_tight); },
          [this](const std::vector<Baseline>& done) { schedule(done.back()); }),
      timer_(reactor) {
    schedule(0);
}

void HeapTrimmer::schedule(Baseline baseline) {
    // A busy node can allocate a third of a small memory within a tenth of a second.
    const Duration interval = !is_tight_ ? seconds(10) : milliseconds(baseline > memory_bytes_ / 3 ? 25 : 250);
    timer_.after(interval, [this, baseline] {
        if (!thread_.add(baseline)) schedule(baseline);
    });
}

}  // namespace ashlar::host
