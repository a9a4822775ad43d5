#include "request/coordinator/read/read_phase.h"

#include <algorithm>

#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {

void ReadPhase::begin(const port::Turn& turn, Operation& op) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    op.enter(Stage::reading);
    op.reading.has_substitutes = false;
    if (reads_both_rings(context_, op)) {
        if (auto chosen = choose_readers_of_both_rings(context_, op, *table); !chosen)
            return lifecycle_.refuse(turn, op.id, chosen.error());
    } else {
        if (const auto own = replicas_.read_alone(turn, op, *table)) return complete(turn, op, *own, true);
        choose_readers(context_, op, *table, TokenRange{op.token, op.token}, op.token);
    }
    // Prefer replicas that accept writes. A replica that rejects them stays stale, so each read would cause another
    // write-back. The change feed would report that write, its consumers would read the key again, and so on.
    if (op.read_options.writes_back)
        std::stable_partition(op.candidates.begin(), op.candidates.end(),
                              [this](const tables::Target& one) { return context_.health.takes_writes(one.node); });
    op.trouble = {};
    advance(turn, op);
}

void ReadPhase::advance(const port::Turn& turn, Operation& op) {
    auto entry = replicas_.advance(turn, op);
    if (!entry && !ops_.pauses_after_all(turn, op)) return lifecycle_.refuse(turn, op.id, entry.error());
    if (entry && *entry) complete(turn, op, **entry, false);
}

void ReadPhase::hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::reading || !op->has_asked(from)) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (ops_.pauses_for(turn, *op, answer.fault)) return;
    if (answer.may_have_seen) op->retry.seen_by_replica = true;
    LocalReadResult read{answer.fault.none(), {}, answer.entry, answer.complete, answer.digest, answer.returned};
    if (!read.ok) read.error = ops_.with_node_name(from, answer.fault.error());
    count_response(turn, *op, from, read);
    ops_.park(id);
}

void ReadPhase::count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer) {
    auto counted = replicas_.count_response(turn, op, from, answer);
    if (!counted) return lifecycle_.refuse(turn, op.id, counted.error());
    if (*counted) advance(turn, op);
}

void ReadPhase::speculate(const port::Turn& turn, Operation& op, const tables::Target& target) {
    if (auto answer = replicas_.ask(turn, op, target)) count_response(turn, op, target.node, *answer);
}

void ReadPhase::pass_by(const port::Turn& turn, Operation& op, ReplicaRequest& silent) {
    if (op.tolerates_partial_read() || context_.catalogue.find(op.table) == nullptr)
        return count_response(
            turn, op, silent.target.node,
            LocalReadResult{false, fail(Code::unavailable, "a replica is not responding"), {}, true, 0});
    // Leaving the silent replica uncovered triggers a speculative read, which goes to the newly added fallback node.
    silent.is_covered = !replicas_.add_fallback_node(op, silent.target) && op.candidates.empty();
    advance(turn, op);
}

/// Ends the read. `entry` is the merged result, and `is_own` means that it equals this node's entry.
void ReadPhase::complete(const port::Turn& turn, Operation& op, View entry, bool is_own) {
    op.enter(Stage::deciding);
    op.epoch_wait.until = port::never;
    FoundEntry found{entry, nullptr, is_own};
    if (!entry.empty()) {
        const ConflictResolver& resolver = *context_.catalogue.at(op.table).resolver.resolver;
        if (auto opened = resolver.read(entry, op.target->expiry_time(turn.now), reading_); !opened)
            return lifecycle_.refuse(turn, op.id, opened.error());
        if (reading_.values > 1) op.quorum.mark_merged();
        found.reading = &reading_;
    }
    lifecycle_.read_finished(turn, op, found);
}

}  // namespace ashlar::request
