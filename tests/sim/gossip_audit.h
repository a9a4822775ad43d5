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
    /// Returns a description of an error in what `observer` believes about its peers, if there is any. It is an error
    /// to know a heartbeat that a peer never sent, or to keep counting an accusation (a report that a node is
    /// unreachable) that is known to be withdrawn. Call this after an iteration of the event loop.
    std::optional<std::string> check(const member::Members& observer, Instant now);

private:
    struct History {
        std::uint64_t last = 0, highest = 1;  ///< A node that is starting sends heartbeat 1.
        bool is_reused = false;               ///< The heartbeat counter went back without a new incarnation.
        std::set<std::pair<std::uint64_t, NodeId>> accusations;  ///< Pairs of a heartbeat and the accused node.
    };
    struct Observer {
        Instant next{0};
        /// Counts the consecutive checks in which the observer believed that one node suspects another, although the
        /// suspicion had ended. A count of 1 is normal, because a node updates this belief only four times a second.
        std::map<std::pair<NodeId, NodeId>, int> times_withdrawn;
    };
    std::map<std::pair<NodeId, std::uint32_t>, History> histories_;
    std::map<NodeId, Observer> observers_;
};

}  // namespace ashlar::sim
