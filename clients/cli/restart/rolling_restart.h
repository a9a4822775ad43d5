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
    std::string from;  ///< The first node or machine to restart. Empty for the first by name.
    bool by_machine = false;
    bool dry_run = false;
    /// The limit for each wait: until a stop is safe, for the command, and until the node is healthy.
    std::int64_t wait_s = 600;
    std::int64_t stable_s = 30;  ///< How long a restarted node must stay healthy before the next one is stopped.
};

struct RollingOutcome {
    std::vector<std::string> restarted;  ///< In a dry run, the nodes that would be restarted.
    std::vector<std::string> remaining;  ///< Begins with the node at which the restart failed.
    std::optional<Failure> failure;
};

RollingOutcome rolling_restart(const Route& admin, const RollingOptions& options, const ProgressHandler& on_progress);

}  // namespace ashlar::cli::restart
