// The resource usage of this process, as the operating system reports it.
#pragma once

#include <atomic>
#include <cstdint>
#include <thread>

#include "ashlar/types.h"

namespace ashlar::server {

struct ProcessFigures {
    Duration cpu{0};                      ///< The CPU time of all threads since the start.
    std::uint64_t resident_bytes = 0;     ///< 0 if it is not known.
    std::uint64_t open_descriptors = 0;   ///< Includes files and connections.
    std::uint64_t descriptors_limit = 0;  ///< The limit on open descriptors.
};

/// Counts the open descriptors without holding up the event loop.
class DescriptorCount {
public:
    std::uint64_t now();
    /// Counts by listing /proc/self/fd. now() falls back to this on kernels that do not report the number directly.
    std::uint64_t counted();

private:
    std::atomic<std::uint64_t> last_{0};
    std::atomic<bool> is_counting_{false};
    std::jthread thread_;
};

ProcessFigures process_figures(DescriptorCount& descriptors);

}  // namespace ashlar::server
