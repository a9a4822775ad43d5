// Finds out how much memory the node has.
#pragma once

#include <cstdint>
#include <string>

#include "host/config/config.h"

namespace ashlar::host {

struct MemoryLimit {
    std::uint64_t bytes = 0;
    bool is_of_cgroup = false;  ///< Whether the limit comes from a cgroup.
    bool is_share = false;      ///< Whether it comes from node.memory_bytes. If neither, it is the machine's RAM.
};

/// Returns the memory limit of this process. `root` is prepended to the system paths, so that tests can supply their
/// own files.
MemoryLimit memory_limit(const std::string& root = "");

/// Returns memory_limit(), or node.memory_bytes if that is lower.
MemoryLimit memory_share(const Config& config);

}  // namespace ashlar::host
