// Limits the number of heaps in a process that has little memory.
//
// The C library gives threads separate heaps (arenas), up to eight per core, and reuses freed memory only within its
// heap. Work that moves from thread to thread, such as the pages of a scan, thus costs its memory once in every heap.
#pragma once

#include <cstdint>

namespace ashlar::host {

/// Returns one heap per 64 MiB of memory but at least two, or 0 if the library's own limit for `cores` is no higher.
std::uint64_t heaps_for(std::uint64_t memory_bytes, std::uint64_t cores);

/// Applies heaps_for(), unless the environment sets a limit. If memory is tight (see MemoryPlan::is_tight), it also
/// keeps large allocations out of the heaps. Call it before the worker threads start.
void limit_heaps(std::uint64_t memory_bytes, bool is_tight);

}  // namespace ashlar::host
