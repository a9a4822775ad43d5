#include "host/startup/memory_limit.h"

#include <unistd.h>

#include <fstream>

#include "host/os/cgroup.h"

namespace ashlar::host {
namespace {

/// Returns the number at the start of a file, or 0 if there is none, as for a cgroup without a limit.
std::uint64_t number_in(const std::string& path) {
    std::uint64_t out = 0;
    std::ifstream(path) >> out;
    return out;
}

}  // namespace

MemoryLimit memory_limit(const std::string& root) {
    const auto pages = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES));
    MemoryLimit out{pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)), false};
    auto lower = [&](std::uint64_t limit) {
        if (limit != 0 && limit < out.bytes) out = {limit, true};
    };
    for (const std::string& directory : cgroup_directories(root, "memory")) {
        lower(number_in(directory + "/memory.max"));
        // Above this limit, the kernel throttles the process instead of killing it, which is no better for a node.
        lower(number_in(directory + "/memory.high"));
        lower(number_in(directory + "/memory.limit_in_bytes"));
    }
    return out;
}

MemoryLimit memory_share(const Config& config) {
    const MemoryLimit all = memory_limit();
    const auto share = static_cast<std::uint64_t>(config.section("node").integer("memory_bytes"));
    return share != 0 && share < all.bytes ? MemoryLimit{share, false, true} : all;
}

}  // namespace ashlar::host
