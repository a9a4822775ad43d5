// The part of Operations that notes how long an operation has waited, and for what. The slow log, the failure detector
// and the timing of speculative reads use these notes, and no stage of a request reads them.
#include "request/coordinator/operation/operations.h"

namespace ashlar::request {

void Operations::note_response_time(const port::Turn& turn, Operation& op, NodeId node, const wire::Waited& theirs) {
    ReplicaRequest* ask = op.awaited(node);
    if (ask == nullptr) return;
    note_wait(turn, op, *ask, theirs);
    const Duration took = turn.now.steady - ask->sent;
    // The time for a scan segment depends on its size, so it says nothing about the node's health.
    if (op.stage() != Stage::reading_segment) context_.members.data_path(node, true, took, turn.now);
    if (!op.is_writing()) timings_.replica(op.table, read_kind(op), took);
}

void Operations::note_unanswered(const port::Turn& turn, Operation& op, const ReplicaRequest& ask) {
    using Cause = wire::WaitCause;
    const Instant now = turn.now.steady;
    const NodeId node = ask.target.node;
    if (node == context_.catalogue.self()) {
        const bool is_serial = op.stage() == Stage::with_leader;
        if (!is_serial && !op.is_writing()) return op.waits.note(turn, ask.sent, Cause::disk);
        return op.waits.note_sync(turn, ask.sent, syncs_.pause(), node, is_serial ? Cause::queue : Cause::disk);
    }
    // Watch for a late response that explains the delay. Leaders and coordinators are excluded, because they may be
    // waiting for other nodes themselves.
    if (op.stage() != Stage::with_leader && op.stage() != Stage::forwarded)
        slow_.late().expect(now, node, ref_of(op.id), ask.sent);
    const wire::Wait wait = slow_.late().explain(now, node, now - ask.sent);
    op.waits.note(turn, ask.sent, wait.cause, node, wait.from);
}

void Operations::note_pending(const port::Turn& turn, Operation& op) {
    const Stage stage = op.stage();
    if (stage == Stage::queued) return op.waits.note_since_last(turn, wire::WaitCause::queue);
    if (stage == Stage::looking_up || stage == Stage::resending)
        return op.waits.note_since_last(turn, wire::WaitCause::disk);
    // Check whether the operation is waiting for a new ring. In a serial table, `epoch_wait` alone does not show that.
    const bool pauses = stage == Stage::with_leader ? !op.awaits_replicas() : op.epoch_wait.until != port::never;
    if (pauses) return op.waits.note_since_last(turn, wire::WaitCause::ring);
    for (const ReplicaRequest& ask : op.asks)
        if (ask.is_waiting()) note_unanswered(turn, op, ask);
}

}  // namespace ashlar::request
