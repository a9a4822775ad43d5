// Tracks the replicas that have left a request for a serial table unanswered, so that requests stop waiting for them
// long before the failure detector marks them down. This affects only who is asked, and never safety. Event loop only.
#pragma once

#include <algorithm>
#include <map>

#include "member/members.h"

namespace ashlar::serial {

class SilentNodes {
public:
    /// A replica is silent after this time, which is longer than a round trip between continents.
    static constexpr Duration after = milliseconds(400);

    explicit SilentNodes(const member::Members& members) : members_(members) {}

    void note(NodeId node, Instant now) {
        std::erase_if(since_, [this](const auto& one) { return members_.state(one.first) == PeerState::down; });
        since_[node] = now;
    }
    void answered(NodeId node) { since_.erase(node); }
    /// Whether the node counts as silent. It does for one second after note(), and after that until it sends a message.
    bool is(NodeId node, Instant now) const {
        const auto at = since_.find(node);
        return at != since_.end() && (now < at->second + seconds(1) || members_.heard(node) <= at->second);
    }

    /// Records a message about a serial table, which the failure detector does not see.
    void note_message(NodeId node, Instant now) {
        const bool is_new = last_message_.insert_or_assign(node, now).second;
        if (is_new) std::erase_if(last_message_, [now](const auto& one) { return one.second + seconds(60) < now; });
    }
    Instant last_sign_of_life(NodeId node) const {
        const auto at = last_message_.find(node);
        return std::max(members_.heard(node), at == last_message_.end() ? Instant{0} : at->second);
    }

    /// Records that a replica has answered "not yet", for example while it stores its promise. Returns whether it is
    /// still worth waiting for. A replica that has given no other answer for a second is treated as silent.
    bool defers(NodeId node, Instant now) {
        std::erase_if(deferring_, [now](const auto& one) { return one.second.last + seconds(10) < now; });
        Deferring& known = deferring_.try_emplace(node, Deferring{now, now}).first->second;
        known.last = now;
        return now < known.first + seconds(1);
    }
    void voted(NodeId node) { deferring_.erase(node); }

private:
    struct Deferring {
        Instant first, last;
    };
    const member::Members& members_;
    std::map<NodeId, Instant> since_;
    std::map<NodeId, Instant> last_message_;
    std::map<NodeId, Deferring> deferring_;
};

}  // namespace ashlar::serial
