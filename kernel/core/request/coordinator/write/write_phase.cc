#include "request/coordinator/write/write_phase.h"

#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {

void WritePhase::begin(const port::Turn& turn, Operation& op, View entry, Sequence built_on) {
    op.writing.built_on = built_on;
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    if (auto chosen = replicas_.begin(turn, op, *table, entry); !chosen)
        return lifecycle_.refuse(turn, op.id, chosen.error());
    // A node must store every version that it creates, so it writes its own copy first, and forwards the write to
    // another replica if that fails. A read that writes its result back creates none, and goes on without that copy.
    const auto kept = replicas_.write_here(turn, op, entry);
    if (!kept && op.writes()) {
        if (!forwarder_.forward_after_own_failure(turn, op, kept.error().code))
            lifecycle_.refuse(turn, op.id, kept.error());
        return;
    }
    replicas_.write_to_others(turn, op);
    if (!kept) replicas_.replace_own_copy(turn, op, kept.error());
    conclude(turn, op);
}

bool WritePhase::repeat(const port::Turn& turn, Operation& op) {
    // A read that writes its result back has the entry as its value.
    const Bytes entry = op.writes() ? std::move(op.entry) : Bytes(op.value);
    if (!entry.empty()) begin(turn, op, entry, op.writing.built_on);
    return !entry.empty();
}

void WritePhase::confirm(const port::Turn& turn, Operation& op, Sequence sequence) {
    auto answer = replicas_.confirm(turn, op, context_.catalogue.at(op.table), sequence);
    if (answer) count_response(turn, op, context_.catalogue.self(), *answer);
}

void WritePhase::hear(const port::Turn& turn, NodeId from, const wire::WriteResponse& answer) {
    Operation* op = ops_.find(ops_.id_of(answer.ref));
    if (op == nullptr || !op->is_writing() || !op->has_asked(from)) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (ops_.pauses_for(turn, *op, answer.fault)) return;
    LocalWriteResult written{answer.fault.none(), {}, answer.synced};
    if (!written.ok) written.error = ops_.with_node_name(from, answer.fault.error());
    count_response(turn, *op, from, written);
}

void WritePhase::count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalWriteResult& answer) {
    if (!replicas_.count_response(turn, op, from, answer)) return;
    // The fallback node that was asked in place of a failed one may stay silent too.
    if (!answer.ok) ops_.park(op.id);
    conclude(turn, op);
}

void WritePhase::send_unsent(const port::Turn& turn, Operation& op) {
    replicas_.send_unsent(turn, op);
    conclude(turn, op);
}

void WritePhase::bypass_relays(const port::Turn& turn, Operation& op) {
    replicas_.write_directly(turn, op, {});
    conclude(turn, op);
}

void WritePhase::pass_by(const port::Turn& turn, Operation& op, const ReplicaRequest& silent) {
    replicas_.cover(turn, op, silent.target);
    conclude(turn, op);
}

void WritePhase::conclude(const port::Turn& turn, Operation& op) {
    if (op.stage() == Stage::completing) {
        if (!op.awaits_replicas()) lifecycle_.finish(turn, op.id);
    } else if (op.quorum.enough()) {
        std::uint32_t acknowledged = 0;
        for (const ReplicaRequest& ask : op.asks) acknowledged += ask.state == ReplicaRequest::State::yes ? 1 : 0;
        kit::invariant(acknowledged == op.quorum.achieved().answered,
                       "a write quorum counts exactly the replicas that acknowledged the write");
        replies_.send_written(turn, op);
        lifecycle_.answered(turn, op.id);
    } else if (op.quorum.impossible({}) && !ops_.pauses_after_all(turn, op)) {
        lifecycle_.refuse(turn, op.id, too_few(op, "accepted the write"));
    }
}

}  // namespace ashlar::request
