// Compares what nodes believe about each other with what each node has really said of itself.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "member/members.h"

namespace ashlar::sim {

class GossipAudit {
public:
    /// Call after every step of a node.
    void record(const wire::RosterEntry& self);
    /// Finds a heartbeat that its node never reached, or an accusation that counts although its author had withdrawn it
    /// by the heartbeat that the observer knows. Call at the end of a turn.
    std::optional<std::string> check(const member::Members& observer, Instant now);

private:
    struct Life {
        std::uint64_t last = 0, highest = 1;  ///< a node that is starting sends heartbeat 1
        bool is_reused = false;               ///< a second process has counted from 0 in this incarnation
        std::set<std::pair<std::uint64_t, NodeId>> accusations;  ///< heartbeat and accused
    };
    struct Observer {
        Instant next{0};
        /// Accusers are gathered four times a second, so a withdrawn one may be seen once. By accuser and accused.
        std::map<std::pair<NodeId, NodeId>, int> times_withdrawn;
    };
    std::map<std::pair<NodeId, std::uint32_t>, Life> lives_;
    std::map<NodeId, Observer> observers_;
};

}  // namespace ashlar::sim
