// Presents the nodes of one machine as a single node with the machine's name, so that the autoscaler adds, removes and
// replaces whole machines by its usual rules. Performs no I/O.
#pragma once

#include <set>
#include <string>

#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

class WholeMachines {
public:
    WholeMachines() = default;
    explicit WholeMachines(Seen nodes);

    /// The cluster with each machine as one node. A machine counts as down only if all of its members are, because a
    /// single failed process needs no new machine. A new machine appears once all of its nodes are waiting.
    const Seen& seen() const { return seen_; }
    /// Translates a name from seen() into the argument for a ring change: a node's name, or "machine:NAME".
    std::string word_for(const std::string& name) const;

private:
    Seen seen_;
    std::set<std::string> machines_;
};

}  // namespace ashlar::cli::autoscale
