// Restarts the members of a cluster one at a time with an operator's command, each as soon as it is safe to stop.
#pragma once

#include <string>
#include <vector>

#include "restart/stop_check.h"

namespace ashlar::cli::restart {

struct RollingOptions {
    std::string command;
    std::vector<std::string> ignored_tables;
    std::vector<std::string> skipped;
    std::string from;  ///< the first node or machine to restart; empty for the first by name
    bool by_machine = false;
    bool dry_run = false;
    std::int64_t wait_s = 600;   ///< for each of: becoming safe to stop, the command, and becoming healthy
    std::int64_t stable_s = 30;  ///< how long a restarted node must stay healthy before the next one is stopped
};

struct RollingOutcome {
    std::vector<std::string> restarted;  ///< in a dry run, those that would be
    std::vector<std::string> remaining;  ///< beginning with the one at which it stopped
    std::optional<Failure> failure;
};

RollingOutcome rolling_restart(const Route& admin, const RollingOptions& options, const Say& say);

}  // namespace ashlar::cli::restart
