// Decides when a request stops waiting for a node that has not responded.
//
// After `silent_after`, a write goes to a fallback node only if the silent node seems to be gone, because a node that
// is merely busy would otherwise cause more load. But a node can also seem alive while its responses are lost, so after
// twice that time the write goes on in any case.
#pragma once

#include "request/coordinator/operation.h"

namespace ashlar::request {

/// Returns the time from which a write no longer waits for this node, even if the node seems to be alive.
inline Instant write_gives_up_at(const ReplicaRequest& ask) {
    return ask.sent + silent_after + silent_after;
}

/// Returns when Supervisor next acts on this unanswered request.
inline Instant silence_due_at(const Operation& op, const ReplicaRequest& ask) {
    return ask.is_silent && op.stage() != Stage::reading ? write_gives_up_at(ask) : ask.sent + silent_after;
}

}  // namespace ashlar::request
