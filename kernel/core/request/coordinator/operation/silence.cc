#include "request/coordinator/operation/silence.h"

namespace ashlar::request {
namespace {

/// Whether the operation could continue without this response, for example by asking another node.
bool may_be_passed_by(const Operation& op, const ReplicaRequest& ask, NodeId self) {
    if (ask.target.node == self) {
        // A write goes on without this node's sync only if the disk is known to hang, which is checked once.
        if (op.stage() == Stage::writing) return !op.strict && ask.delay == ReplicaRequest::Delay::timely;
        return op.stage() == Stage::reading && !op.strict && !ask.is_silent() && !op.writes();
    }
    switch (op.stage()) {
        case Stage::writing:
            return ask.relay.value != 0 || (op.counts_fallback_nodes() && !ask.is_covered);
        case Stage::completing:
            return ask.relay.value != 0;
        case Stage::forwarded:
            return !ask.is_covered;
        case Stage::reading:
            if (op.strict && !op.tolerates_partial_read()) return !ask.is_silent() && op.writes();
            return !ask.is_silent() || (op.candidates.empty() && !ask.is_covered);
        default:
            return false;
    }
}

}  // namespace

ReplicaRequest* next_silent(Operation& op, NodeId self) {
    ReplicaRequest* next = nullptr;
    for (ReplicaRequest& ask : op.asks) {
        if (!ask.is_waiting()) continue;
        if (next != nullptr && silence_due_at(op, *next) <= silence_due_at(op, ask)) continue;
        if (may_be_passed_by(op, ask, self)) next = &ask;
    }
    return next;
}

}  // namespace ashlar::request
