// Owners that have left a request about a serial table unanswered. They are not waited for, long before the failure
// detector finds them down. That decides only who is asked, never who wins. Loop only.
#pragma once

#include <map>

#include "member/members.h"

namespace ashlar::request {

class SilentNodes {
public:
    /// Above a round trip between continents.
    static constexpr Duration after = milliseconds(400);

    explicit SilentNodes(const member::Members& members) : members_(members) {}

    void note(NodeId node, Instant now) {
        std::erase_if(since_, [this](const auto& one) { return members_.state(one.first) == PeerState::down; });
        since_[node] = now;
    }
    void answered(NodeId node) { since_.erase(node); }
    /// Any sign of life ends it, after a second in which requests are spared the wait.
    bool is(NodeId node, Instant now) const {
        const auto at = since_.find(node);
        return at != since_.end() && (now < at->second + seconds(1) || members_.heard(node) <= at->second);
    }

private:
    const member::Members& members_;
    std::map<NodeId, Instant> since_;
};

}  // namespace ashlar::request
