// The cluster that ashlar-sim-large builds, and what it does with it.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "ashlar/types.h"

namespace ashlar::sim::large {

struct Options {
    std::uint64_t seed = 1;
    std::uint32_t nodes = 1000;
    std::uint32_t partitions = 0;  ///< 0 selects at least 32 for each node, and at least the default of 1,024.
    std::uint32_t racks = 1;
    std::uint32_t nodes_per_machine = 1;
    std::string replicator = "simple";
    std::string detector = "heartbeat";
    Duration idle = seconds(30);
    std::set<std::string> without;  ///< The phases that are left out.
    /// Steps and blocking work last as long in virtual time as they took in CPU time. Such a run cannot be repeated.
    bool charges_cpu = false;
    /// The nodes share their preference lists, which are equal, so that one process has the time and memory for them.
    bool shares_lists = true;
    bool verbose = false;
};

}  // namespace ashlar::sim::large
