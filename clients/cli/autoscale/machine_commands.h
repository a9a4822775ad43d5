// The operator's commands that start and return machines. Several run at a time, and none holds up another.
#pragma once

#include <chrono>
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
        std::string how;  ///< "with exit code 3 after 12 s"
    };

    /// Runs it by the shell, with what it must know in its environment.
    Result<Done> start(const std::string& command, bool adds, const std::string& node, const std::string& datacentre,
                       const std::string& rack);
    /// Those that have ended since the last call. One that hangs is ended.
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
