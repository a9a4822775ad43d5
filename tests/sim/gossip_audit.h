// Compares what nodes believe about each other with what each node has really announced.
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
    /// Records what a node announces about itself. Call it after every step of the node.
    void record(const wire::RosterEntry& self);
    /// Reports if `observer` holds a heartbeat that a peer never sent, or still counts an accusation (a report that a
    /// node is unreachable) although it has heard the heartbeat that withdrew it. Call it after an event loop turn.
    std::optional<std::string> check(const member::Members& observer, Instant now);

private:
    struct History {
        std::uint64_t last = 0, highest = 1;  ///< A node that is starting sends heartbeat 1.
        bool is_reused = false;               ///< After a restart, the heartbeats began again in this incarnation.
        std::set<std::pair<std::uint64_t, NodeId>> accusations;  ///< Pairs of a heartbeat and the accused node.
    };
    struct Observer {
        Instant next{0};
        /// By accuser and accused, how many checks in a row found a withdrawn accusation still counted. A node updates
        /// its list of accusers only four times a second, so finding one in a single check is normal.
        std::map<std::pair<NodeId, NodeId>, int> times_withdrawn;
    };
    std::map<std::pair<NodeId, std::uint32_t>, History> histories_;
    std::map<NodeId, Observer> observers_;
};

}  // namespace ashlar::sim
