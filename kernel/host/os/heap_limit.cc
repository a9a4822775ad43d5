#include "host/os/heap_limit.h"

#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <thread>

namespace ashlar::host {

std::uint64_t heaps_for(std::uint64_t memory_bytes, std::uint64_t cores) {
    const std::uint64_t heaps = std::max<std::uint64_t>(memory_bytes / (64 << 20), 2);
    return heaps < 8 * cores ? heaps : 0;
}

void limit_heaps([[maybe_unused]] std::uint64_t memory_bytes, [[maybe_unused]] bool is_tight) {
#ifdef __GLIBC__
    // The library would raise this threshold, and then leave the holes of large entries in its heaps.
    if (is_tight) {
        ::mallopt(M_MMAP_THRESHOLD, 384 << 10);
        ::mallopt(M_TRIM_THRESHOLD, 4 << 20);
    }
    const char* tunables = std::getenv("GLIBC_TUNABLES");
    if (std::getenv("MALLOC_ARENA_MAX") != nullptr) return;
    if (tunables != nullptr && std::strstr(tunables, "glibc.malloc.arena_max=") != nullptr) return;
    const std::uint64_t heaps = heaps_for(memory_bytes, std::max(std::thread::hardware_concurrency(), 1u));
    if (heaps != 0) ::mallopt(M_ARENA_MAX, static_cast<int>(heaps));
#endif
}

}  // namespace ashlar::host
