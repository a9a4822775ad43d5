// How busy this node keeps the processors that it may use.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "ashlar/types.h"

namespace ashlar::host {

/// What the system lets this process have.
struct ProcessorLimit {
    std::uint32_t milli = 0;  ///< processors x 1000: those that it is bound to, and the limits of its cgroups
    Duration throttled{0};    ///< all periods so far in which one of these groups had used up its time
};

/// `root` is where the system's files are; tests have their own.
ProcessorLimit processor_limit(const std::string& root = "");

class BusyShare {
public:
    static constexpr Duration pause = seconds(5);

    explicit BusyShare(std::string root = "") : root_(std::move(root)) {}

    /// Call on the event loop's thread. Nothing before a pause has passed; then the highest of three shares since the
    /// last one, x 1000: that of the event loop's thread, that of the process of all processors, and that of the time
    /// in which it was throttled, which others in its group may have caused.
    std::optional<std::uint32_t> measure(Instant now);

private:
    std::string root_;
    Instant last_{0};
    Duration loop_{0};  ///< processor time until then
    Duration process_{0};
    Duration throttled_{0};
};

}  // namespace ashlar::host
