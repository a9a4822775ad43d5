// Measures how much of the CPU time that is available to this node it uses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "ashlar/types.h"

namespace ashlar::host {

/// The CPU time that the operating system allows this process to use.
struct ProcessorLimit {
    std::uint32_t milli = 0;  ///< The usable CPUs in thousandths, after CPU affinity and cgroup quotas.
    Duration throttled{0};    ///< The total length of the cgroup periods in which a quota ran out.
};

/// Reads the current limit. `root` is prepended to the system paths, so that tests can supply their own files.
ProcessorLimit processor_limit(const std::string& root = "");

class BusyShare {
public:
    static constexpr Duration pause = seconds(5);

    explicit BusyShare(std::string root = "") : root_(std::move(root)) {}

    /// Returns the utilisation since the last measurement in thousandths, or nothing until `pause` has passed. It is
    /// the highest of three figures: the time in which the event loop ran or waited for a CPU, the process's usage of
    /// its CPUs, and the time in which a cgroup was throttled, possibly by other processes. Call it on the event loop's
    /// thread.
    std::optional<std::uint32_t> measure(Instant now);

private:
    std::string root_;
    Instant last_{0};
    Duration loop_{0};  ///< How long the event loop's thread had been runnable at the last measurement.
    Duration process_{0};
    Duration throttled_{0};
};

}  // namespace ashlar::host
