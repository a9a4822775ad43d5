// What this process uses of the machine, as the system tells it.
#pragma once

#include <atomic>
#include <cstdint>
#include <thread>

#include "ashlar/types.h"

namespace ashlar::host {

struct ProcessFigures {
    Duration cpu{0};                      ///< of all threads since the start
    std::uint64_t resident_bytes = 0;     ///< 0: not known
    std::uint64_t open_descriptors = 0;   ///< files and connections
    std::uint64_t descriptors_limit = 0;  ///< how many may be open
};

/// Counts the open descriptors without holding up the event loop.
class DescriptorCount {
public:
    std::uint64_t now();
    /// As now() does where the system does not tell the number.
    std::uint64_t counted();

private:
    std::atomic<std::uint64_t> last_{0};
    std::atomic<bool> is_counting_{false};
    std::jthread thread_;
};

ProcessFigures process_figures(DescriptorCount& descriptors);

}  // namespace ashlar::host
