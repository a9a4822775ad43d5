// The command-line options of ashlar-sim-large: the shape of the cluster, and the phases to run.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "ashlar/types.h"

namespace ashlar::sim::large {

struct Options {
    std::uint64_t seed = 1;
    std::uint32_t nodes = 1000;
    std::uint32_t partitions = 0;  ///< 0 selects at least 32 partitions per node, and no fewer than 1,024.
    std::uint32_t racks = 1;
    std::uint32_t nodes_per_machine = 1;
    std::string replicator = "simple";
    std::string detector = "heartbeat";
    Duration idle = seconds(30);
    std::set<std::string> without;  ///< The phases that are left out.
    /// If set, the CPU time that a node uses also passes in virtual time. Such a run is not reproducible.
    bool charges_cpu = false;
    /// If set, all nodes share one cache of preference lists, which saves the simulator time and memory.
    bool shares_lists = true;
    bool verbose = false;
};

}  // namespace ashlar::sim::large
