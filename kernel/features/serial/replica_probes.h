// Tracks the probes with which a leader tells a replica that it cannot reach from one that is only slow. A replica
// answers a probe without using its disk, and any vote counts as an answer. The failure detector cannot tell this,
// because gossip through other nodes keeps a replica alive. Probes affect only who leads, and never safety.
#pragma once

#include <map>

#include "features/serial/silent_nodes.h"

namespace ashlar::serial {

class ReplicaProbes {
public:
    /// Records a probe, unless the last one to this node is too recent. Returns whether to send it.
    bool begin(NodeId node, Instant now) {
        forget_old(now);
        const auto [at, is_new] = unanswered_.try_emplace(node, Unanswered{now, now});
        if (!is_new && now < at->second.last + interval) return false;
        at->second.last = now;
        return true;
    }
    void end(NodeId node) { unanswered_.erase(node); }
    /// Forgets the nodes that have not been probed for so long that they may be reachable again.
    void forget_old(Instant now) {
        std::erase_if(unanswered_, [now](const auto& one) { return one.second.last + seconds(2) <= now; });
    }

    bool empty() const { return unanswered_.empty(); }
    bool is_unreachable(NodeId node, Instant now) const {
        const auto at = unanswered_.find(node);
        return at != unanswered_.end() && at->second.first + SilentNodes::after <= now;
    }

private:
    static constexpr Duration interval = milliseconds(100);
    struct Unanswered {
        Instant first, last;
    };
    std::map<NodeId, Unanswered> unanswered_;
};

}  // namespace ashlar::serial
