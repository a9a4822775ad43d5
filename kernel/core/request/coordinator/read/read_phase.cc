#include "request/coordinator/read/read_phase.h"

#include <algorithm>

#include "kit/context.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {
namespace {

/// Whether a put_if may replace what was read, which requires that its context `expected` covers every version.
bool condition_holds(View expected, const Reading* reading) {
    if (saw_nothing(expected)) return reading == nullptr || reading->values == 0;
    if (reading == nullptr) return false;
    const auto is_seen = [expected](const Version& version) { return kit::context_holds(expected, version.dot); };
    return View(reading->context) == expected ||
           (!reading->versions.empty() && std::ranges::all_of(reading->versions, is_seen));
}

}  // namespace

void ReadPhase::begin(const port::Turn& turn, Operation& op) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    op.enter(Stage::reading);
    // The entry that this read merges may lack this node's own, so an earlier lookup does not allow replacing that.
    op.lookup.seen_at = 0;
    if (ops_.reads_both_rings(op)) {
        if (auto chosen = ops_.choose_readers_of_both_rings(op, *table); !chosen)
            return lifecycle_.refuse(turn, op.id, chosen.error());
    } else {
        if (const auto own = replicas_.read_alone(turn, op, *table)) return complete(turn, op, *own, true);
        ops_.choose_readers(op, *table, TokenRange{op.token, op.token}, op.token);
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
    if (!entry) return lifecycle_.refuse(turn, op.id, entry.error());
    if (*entry) complete(turn, op, **entry, false);
}

void ReadPhase::hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::reading) return;
    // A new node at the address of a lost replica may respond, but its epoch is no reason to start over.
    if (std::ranges::none_of(op->asks, [from](const ReplicaRequest& ask) { return ask.target.node == from; })) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (tables::EpochFence::held(answer.fault) && ops_.wait_for_epoch(turn, *op)) return;
    op->retry.may_have_seen = op->retry.may_have_seen || answer.may_have_seen;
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
    silent.is_covered = !replicas_.add_stand_in(op, silent.target) && op.candidates.empty();
    advance(turn, op);
}

/// Acts on a finished quorum read. `entry` is the merged result, and `is_own` means that it equals this node's entry.
void ReadPhase::complete(const port::Turn& turn, Operation& op, View entry, bool is_own) {
    tables::ServedTable& table = context_.catalogue.at(op.table);
    op.enter(Stage::deciding);
    op.epoch_wait.until = port::never;
    const Reading* reading = entry.empty() ? nullptr : &reading_;
    if (reading != nullptr) {
        const WallTime now = op.target->expiry_time(turn.now);
        auto opened = table.resolver.resolver->read(entry, now, reading_);
        if (!opened) return lifecycle_.refuse(turn, op.id, opened.error());
        if (reading_.values > 1) op.quorum.mark_merged();
        versions_.observe_stamps(turn, op, table, reading_);
        if (op.touch.us != 0 && touch_.prepare(turn, op, entry, reading_)) return writes_.begin(turn, op, op.value);
        if (op.read_options.writes_back && !is_own && replicas_.is_any_behind(op, reading_.values > 0)) {
            if (auto ready = touch_.prepare_write_back(turn, op, entry); !ready)
                return lifecycle_.refuse(turn, op.id, ready.error());
            return writes_.begin(turn, op, op.value);
        }
    }
    const bool has_value = reading != nullptr && reading->values > 0;
    replicas_.repair_replicas(turn, op, entry, has_value);
    if (!op.writes()) {
        replies_.send_found(turn, op, reading);
        return lifecycle_.answered(turn, op.id);
    }
    if (op.doubted) return confirm_context(turn, op, reading);

    // Recognise a retry, which must replace neither its own first attempt nor a later write.
    const bool is_conditional = op.call == port::Call::put_if;
    if (reading != nullptr && (is_conditional || op.may_be_made()) && retries_.match_stored(turn, op, *reading, entry))
        return;
    if (is_conditional && !condition_holds(op.seen, reading)) {
        replies_.send_not_stored(turn, op, reading);
        return lifecycle_.answered(turn, op.id);
    }
    if (op.may_repeat && retries_.refuse_if_in_doubt(turn, op, reading, entry)) return;
    if (!is_conditional) {
        op.writing.found = has_value;
        op.quorum.drop_requirements();
    }
    // Use the context that was read, so that the write replaces those versions. A put_if does so only if it expects no
    // value. A remove writes a tombstone even for a missing key, so that a running restore cannot bring a value back.
    if (reading != nullptr && (is_conditional ? saw_nothing(op.seen) : !op.retry.needs_read)) {
        op.seen.assign(reading->context);
        if (!op.has_context()) op.context = ContextSource::read;
    }
    const VersionMaker::Held own{entry, reading};
    versions_.begin(turn, op, is_own ? &own : nullptr);
}

/// Checks a write's suspicious causal context against the entry that was read for this purpose. The write is routed
/// again if the entry confirms the context's counters, and is rejected otherwise.
void ReadPhase::confirm_context(const port::Turn& turn, Operation& op, const Reading* reading) {
    const View held = reading == nullptr ? View{} : View(reading->context);
    if (auto proven = admit_counters(context_, op.seen, held); !proven)
        return lifecycle_.refuse(turn, op.id, about_context(proven.error()));
    op.doubted = false;
    const base::SlotId id = ops_.rename(op.id);
    lifecycle_.proceed(turn, id);
    ops_.park(id);
}

}  // namespace ashlar::request
