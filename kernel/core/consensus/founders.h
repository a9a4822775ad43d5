// Finds the nodes that would make the first ring, as this node's roster shows them.
//
// The founders are the nodes that hold no ring and are not down. A hash identifies their list, and each node reports
// the hash that it sees (RosterEntry::known) once they are complete, that is, as many as cluster.initial_size says.
// They are ready when none is suspect, all report the same hash, none expects another number, and no two share a
// name. A problem is a sentence that tells the operator what to do. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/ring.h"
#include "consensus/cluster_view.h"

namespace ashlar::consensus {

struct Founders {
    std::vector<Member> founders;       ///< sorted by node; empty unless they are complete
    std::vector<std::string> machines;  ///< of each
    std::uint64_t mark = 0;             ///< hash of the founders, complete or not
    bool complete = false;              ///< as many as expected
    bool ready = false;                 ///< complete, none suspect, all see the same list
    NodeId formed;                      ///< a node that already holds a ring; 0: none
    std::string problem;                ///< what the operator must solve; empty: nothing
    std::string apart;                  ///< the nodes that report another list; may pass by itself
};

Founders find_founders(const std::vector<PeerView>& sightings, std::uint32_t expect);

}  // namespace ashlar::consensus
