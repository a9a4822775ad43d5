// Statistics on the traffic, failure detection and CPU time of all nodes during one phase of a large simulation.
#pragma once

#include <time.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::sim::large {

/// The CPU time that this thread has used.
inline Duration cpu_time() {
    timespec now{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return microseconds(now.tv_sec * 1'000'000 + now.tv_nsec / 1000);
}

struct Tally {
    struct Traffic {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };
    Traffic sent;
    std::map<View, Traffic> sent_by_type;
    std::uint64_t false_suspicions = 0;  ///< Times that a node began to suspect a running node.
    std::uint64_t false_downs = 0;
    std::uint64_t true_suspicions = 0;
    std::uint64_t true_downs = 0;

    // These are CPU times, which differ from run to run.
    Duration loop_cpu{0};
    Duration worker_cpu{0};
    Duration longest_turn{0};
    std::string longest_turn_of;   ///< The node that ran the longest turn, and that turn's most expensive event.
    std::uint64_t long_turns = 0;  ///< Turns that took longer than `long_turn`.
    static constexpr Duration long_turn = milliseconds(50);
};

/// Collects the statistics of all nodes, and knows which nodes are really dead.
struct Observer {
    Tally tally;
    struct Node {
        NodeId id;
        bool is_dead = false;
    };
    std::vector<Node> nodes;  ///< Indexed by switch port.
};

}  // namespace ashlar::sim::large
