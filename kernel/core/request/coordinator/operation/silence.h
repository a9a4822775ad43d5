// Decides when a request stops waiting for a node that has not responded.
//
// A node normally gets `silent_after`. If it has already been silent for that long, or its disk hangs, it gets only
// `late_after`, so that clients with short timeouts are served before the failure detector has marked it down.
//
// After `silent_after`, a write goes to a fallback node only if the silent node seems to be gone, because a node that
// is merely busy would otherwise cause more load. But a node can also seem alive while its responses are lost, so after
// twice that time the write goes on in any case.
#pragma once

#include <map>

#include "member/members.h"
#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

/// After this time without a response, a replica is reported as silent and the request continues without it if it can.
/// The value is well above a round trip between continents.
inline constexpr Duration silent_after = milliseconds(500);
inline constexpr Duration late_after = milliseconds(50);

/// Returns the time from which a write no longer waits for this node, even if the node seems to be alive.
inline Instant write_gives_up_at(const ReplicaRequest& ask) {
    return ask.sent + silent_after + silent_after;
}

/// Returns when Supervisor next acts on this unanswered request.
inline Instant silence_due_at(const Operation& op, const ReplicaRequest& ask) {
    if (ask.delay == ReplicaRequest::Delay::timely && ask.relay.value == 0) return ask.sent + late_after;
    return ask.is_silent() && op.stage() != Stage::reading ? write_gives_up_at(ask) : ask.sent + silent_after;
}

/// Returns the unanswered request that is due first, among those that the operation could continue without, or nullptr.
ReplicaRequest* next_silent(Operation& op, NodeId self);

/// Whether a node that has left a request unanswered has sent nothing else lately either. A node that is only busy
/// keeps responding to other requests, and turning to a fallback node would then add to the load.
inline bool seems_gone(const member::Members& members, NodeId node, Instant now) {
    return members.heard(node) + Duration{silent_after.us / 2} <= now;
}

/// Remembers the nodes that have left a request unanswered, until they show a sign of life.
class UnansweredNodes {
public:
    explicit UnansweredNodes(const member::Members& members) : members_(members) {}

    void note(NodeId node, Instant now) {
        std::erase_if(noted_, [this](const auto& one) {
            return members_.entry(one.first) == nullptr || one.second < members_.heard(one.first);
        });
        noted_.try_emplace(node, now);
    }
    /// Whether the node has left a request unanswered, and has sent nothing since then nor for `silent_after`.
    bool is_silent(NodeId node, Instant now) const {
        const auto at = noted_.find(node);
        return at != noted_.end() && members_.heard(node) <= at->second && members_.heard(node) + silent_after <= now;
    }

private:
    const member::Members& members_;
    std::map<NodeId, Instant> noted_;
};

}  // namespace ashlar::request
