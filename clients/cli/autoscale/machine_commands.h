// Runs the operator's commands that start and release machines, in parallel and without blocking.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/child.h"

namespace ashlar::cli::autoscale {

class MachineCommands {
public:
    explicit MachineCommands(std::chrono::seconds longest = std::chrono::minutes(10)) : longest_(longest) {}

    struct Ended {
        std::string node;
        bool adds = false;
        bool well = false;
        std::string how;  ///< For example "with exit code 3 after 12 s".
    };

    /// Starts the command in a shell, with the node's name, data centre and rack in its environment. `created_after` is
    /// in seconds since 1970, and forbids a remove command to delete an older machine.
    Result<Done> start(const std::string& command, bool adds, const std::string& node, const std::string& datacentre,
                       const std::string& rack, std::optional<std::int64_t> created_after = {});
    /// Returns the commands that have ended since the last call. A command that exceeds the time limit is killed and
    /// included.
    std::vector<Ended> ended();

private:
    using Clock = std::chrono::steady_clock;
    struct Running {
        std::string node;
        bool adds = false;
        Clock::time_point since;
        Child child;
    };
    std::chrono::seconds longest_;
    std::vector<Running> running_;
};

}  // namespace ashlar::cli::autoscale
