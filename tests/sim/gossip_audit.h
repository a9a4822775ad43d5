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
    /// Call after every step of a node.
    void record(const wire::RosterEntry& self);
    /// Finds a heartbeat that its node never reached, or an accusation that counts although its author had withdrawn it
    /// by the heartbeat that the observer knows. Call at the end of a turn.
    std::optional<std::string> check(const member::Members& observer, Instant now);

private:
    struct History {
        std::uint64_t last = 0, highest = 1;  ///< A node that is starting sends heartbeat 1.
        bool is_reused = false;               ///< A second process has counted from 0 in this incarnation.
        std::set<std::pair<std::uint64_t, NodeId>> accusations;  ///< Pairs of a heartbeat and the accused node.
    };
    struct Observer {
        Instant next{0};
        /// How many checks in a row have seen a withdrawn accusation, by accuser and accused. A node updates its
        /// accusers only four times a second, so a single sighting is normal.
        std::map<std::pair<NodeId, NodeId>, int> times_withdrawn;
    };
    std::map<std::pair<NodeId, std::uint32_t>, History> histories_;
    std::map<NodeId, Observer> observers_;
};

}  // namespace ashlar::sim
