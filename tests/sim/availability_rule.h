// The availability rule of docs/consistency.md, as pure functions of what is true of the nodes: a write needs W
// reachable nodes, and a read needs R, one of which knows the key. In a strict quorum only replicas count.
#pragma once

#include <span>
#include <string>

#include "ring/placement.h"

namespace ashlar::sim {

/// What is true of one reachable node, with regard to one key. Unreachable nodes are left out.
struct ReachableNode {
    std::string datacentre;
    /// The rings in which the node is a replica of the key, or 0 for a fallback node. The two rings differ only while
    /// the key's partition moves.
    ring::Sides replica_in = 0;
    bool is_complete = false;  ///< It is a replica with complete data.
    bool has_value = false;    ///< It is a fallback node that has a value of the key, which is not a CRDT.
    bool takes_hints = true;
};

bool can_write(std::span<const ReachableNode> nodes, const ring::Needs& needs, bool is_strict);
/// A strict read counts only replicas with complete data.
bool can_read(std::span<const ReachableNode> nodes, const ring::Needs& needs, bool is_strict);

}  // namespace ashlar::sim
