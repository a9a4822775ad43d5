// How many nodes the traffic needs: by which rules an operator judges that, and what the answer is. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::port {

struct CapacityRules {
    std::uint32_t load_milli = 600;  ///< x 1000: how busy a node shall be
    std::uint32_t disk_milli = 700;  ///< x 1000: how full its disk shall be
    std::uint32_t requests = 0;      ///< a second, of one node as a replica; 0: they do not count
    std::uint32_t least = 0;         ///< nodes; 0: as many as there are replicas
    Duration short_for = seconds(180);
    Duration ample_for = seconds(1800);
    Duration machine_time = seconds(300);  ///< until a new machine runs a node
};

/// Of one data centre, or of the whole cluster if its replicator does not tell them apart.
struct CapacityAdvice {
    enum class State : std::uint8_t {
        steady,
        quiet,      ///< fewer nodes would do, but not for long enough
        ample,      ///< fewer nodes do
        rising,     ///< more nodes are needed, but not for long enough
        lacking,    ///< more nodes are needed
        moving,     ///< partitions move
        blocked,    ///< a node is down, or figures are missing
        no_relief,  ///< the last new node did not help
        uneven,     ///< one node is busy, and the others are not
        slow,       ///< a node answers slowly without being busy
    };
    State state = State::steady;
    std::string datacentre;    ///< empty: the whole cluster
    std::uint32_t have = 0;    ///< nodes that have a share of the keys
    std::uint32_t wanted = 0;  ///< as many as it has, until others have been needed for long enough
    std::uint32_t busy_milli = 0;
    std::string sentence;              ///< for people, with its numbers
    std::vector<std::string> waiting;  ///< new nodes that could be taken in, by name
    std::string leave;                 ///< ample: the node that could leave
    std::vector<std::string> down;     ///< members that were not given up, by name
    std::vector<std::string> leaving;  ///< members, by name
    /// `have` and `wanted` count machines, and `waiting` and `leave` name whole ones (kit/machine_word.h).
    bool counts_machines = false;
};

/// What `ashlar cluster autoscale` leaves with a node.
struct AutoscaleNote {
    std::map<std::string, std::string> sentences;  ///< what has failed, by the data centre of an advice
    Duration lasts{0};                             ///< of the sentences: an autoscale that has ended takes none back
    std::string memory;                            ///< for the next autoscale
    std::int64_t written_s = 0;                    ///< by its clock; 0: there is no note
};

/// Whether an operator who did not ask should hear of it: neither what passes by itself nor what is said elsewhere.
constexpr bool is_for_operators(CapacityAdvice::State state) {
    using State = CapacityAdvice::State;
    return state == State::ample || state == State::lacking || state == State::no_relief || state == State::uneven ||
           state == State::slow;
}

}  // namespace ashlar::port
