// Divides the process's file descriptors among their uses, so that clients cannot exhaust those that storage and other
// nodes need.
//
// If the limit on open files is too low, the connection limits in the configuration are lowered. The functions have no
// other effects, and run on the main thread or the event loop.
#pragma once

#include <cstddef>
#include <string>

#include "host/config/config.h"

namespace ashlar::host {

struct DescriptorShares {
    std::size_t files = 0;  ///< How many SSTables may be open at once.
    std::string note;       ///< A warning for the log. Empty if there are enough descriptors.
};

/// Returns the descriptors needed for the connection limits, the storage engine and the node itself.
std::size_t descriptors_needed(const Config& config, bool clustered);

/// Divides `limit`, the process's limit on open files, among its uses. `clustered` says whether there are other nodes.
DescriptorShares share_descriptors(Config& config, std::size_t limit, bool clustered);

}  // namespace ashlar::host
