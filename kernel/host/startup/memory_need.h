// How much memory the settings allow a node to take, and how much it may have: a node that is ended for want of memory
// ends under load, when it is needed most.
#pragma once

#include <cstdint>
#include <string>

#include "host/config/config.h"

namespace ashlar::host {

/// What the settings add up to; data needs more, about 1.3 bytes for each key. Pure.
std::uint64_t memory_needed(const Config& config, bool clustered);

struct MemoryLimit {
    std::uint64_t bytes = 0;
    bool is_of_cgroup = false;  ///< otherwise the machine has no more
    bool is_share = false;      ///< node.memory_bytes allows no more
};

/// Of this process. `root` is where the system's files are; tests have their own.
MemoryLimit memory_limit(const std::string& root = "");

/// The same, or node.memory_bytes if that is less.
MemoryLimit memory_share(const Config& config);

/// With less than 1 GiB, lowers caches and buffers that nobody has set, so that the kernel does not end the node.
void fit_memory(Config& config, const MemoryLimit& limit);

/// Names the settings to lower when the node has too little memory.
std::string memory_remedy(const Config& config);

/// A warning for the log; empty: there is enough.
std::string memory_note(std::uint64_t needed, const MemoryLimit& limit, const Config& config);

}  // namespace ashlar::host
