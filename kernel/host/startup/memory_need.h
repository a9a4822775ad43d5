// Compares the memory that the settings allow a node to use with the memory that is available. A node that has too
// little is killed under load, when it is needed most.
#pragma once

#include <cstdint>
#include <string>

#include "host/config/config.h"

namespace ashlar::host {

/// Returns the memory that the settings allow the node to use. Stored data needs about 1.3 more bytes per key.
std::uint64_t memory_needed(const Config& config, bool clustered);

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

/// With less than 1 GiB of memory, shrinks the caches and buffers that are at their defaults, to avoid the OOM killer.
/// With more, it shrinks only an engine's defaults that exceed both 1 GiB and a quarter of the memory.
void fit_memory(Config& config, const MemoryLimit& limit);

/// Returns the memory that requests for keys with many siblings may use (port::Limits::large_bytes).
std::uint64_t large_entry_memory(const Config& config, const MemoryLimit& limit);

/// Names the settings to lower when the node has too little memory.
std::string memory_remedy(const Config& config);

/// Returns a warning for the log, or an empty string if there is enough memory.
std::string memory_note(std::uint64_t needed, const MemoryLimit& limit, const Config& config);

}  // namespace ashlar::host
