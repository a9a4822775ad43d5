// Autoscale asks for machines and returns them. Where one runs several nodes, it sees these as one node that has the
// machine's name: so it takes in, lets go and replaces whole machines by the same rules. Pure.
#pragma once

#include <set>
#include <string>

#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

class WholeMachines {
public:
    WholeMachines() = default;
    explicit WholeMachines(Seen nodes);

    /// The same as what it was made of, where no node has a machine. A machine is down once all its members are: for a
    /// single process no other machine is needed. A new one is there once all its nodes wait.
    const Seen& seen() const { return seen_; }
    /// How a plan names what seen() calls so.
    std::string word_for(const std::string& name) const;

private:
    Seen seen_;
    std::set<std::string> machines_;
};

}  // namespace ashlar::cli::autoscale
