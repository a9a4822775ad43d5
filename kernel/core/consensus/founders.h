// Finds the *founders*, which are the nodes that form a new cluster, in this node's membership list.
//
// The founders are the nodes that belong to no cluster yet and are not down. Their list is *complete* when it has
// cluster.initial_size nodes, and each node then gossips a hash of the list that it sees (RosterEntry::known). They are
// *ready* when none is suspect, all report the same hash, all expect the same size, and no two share a name.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/ring.h"
#include "consensus/cluster_view.h"

namespace ashlar::consensus {

struct Founders {
    std::vector<Member> founders;       ///< Sorted by node ID, and empty unless the list is complete.
    std::vector<std::string> machines;  ///< The machine of each founder.
    std::uint64_t mark = 0;             ///< The hash of the list, whether or not it is complete.
    bool complete = false;
    bool ready = false;
    NodeId formed;        ///< A node that already belongs to a formed cluster, or 0.
    std::string problem;  ///< A problem that the operator must solve, or empty.
    std::string apart;    ///< Names the nodes that see different founders, which may be transient.
};

Founders find_founders(const std::vector<PeerView>& sightings, std::uint32_t expect);

}  // namespace ashlar::consensus
