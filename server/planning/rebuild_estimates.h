// Estimates how long the members that are being rebuilt will still take. Use the class only on the event loop.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "balance/node_names.h"
#include "server/planning/move_estimate.h"

namespace ashlar::server {

class RebuildEstimates : private balance::NodeNames {
public:
    using NodeNames::NodeNames;

    /// Records the progress that the members have gossiped. Call this about once a second.
    void observe(Instant now);
    /// Returns a sentence for each member that is up and is being rebuilt.
    std::vector<std::string> describe(Instant now) const;

private:
    const std::vector<Member>& ring_members() const { return changes_.state().agreed.ring.members; }
    std::string outlook(const MoveEstimate& estimate, Instant now) const;

    std::map<NodeId, MoveEstimate> estimates_;
    Instant due_{0};
};

}  // namespace ashlar::server
