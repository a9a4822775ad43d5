// Measures how much physical memory this process uses.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <fstream>

namespace ashlar::host {

/// Returns the resident set size, or 0 if /proc is not mounted.
inline std::uint64_t resident_memory_bytes() {
    std::uint64_t mapped_pages = 0, resident_pages = 0;
    std::ifstream("/proc/self/statm") >> mapped_pages >> resident_pages;
    return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace ashlar::host
