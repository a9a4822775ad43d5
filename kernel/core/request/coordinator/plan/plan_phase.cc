#include "request/coordinator/plan/plan_phase.h"

#include <algorithm>

#include "kit/entry_access.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

/// After this many puts without a context have skipped reading the stored entry from disk, the next put reads it.
/// Otherwise a key that gets only such puts could gain siblings beyond limits.siblings_refuse.
constexpr std::uint32_t unseen_puts_most = 15;

/// Whether a put's context is exactly that of the stored entry, as it is for a typical update.
bool has_seen_all(const Operation& op, const tables::ServedTable& table, View entry) {
    const bool plain = op.call == port::Call::put && !op.request.given() && !table.rules.is_last_write_wins;
    return plain && !saw_nothing(op.seen) && kit::context_in(entry) == View(op.seen);
}

/// Whether the entry still contains the write that this node has applied. A damaged block, a hint delivery or a
/// tombstone purge can remove it, and the write must then not be acknowledged as already stored.
bool still_holds(const Operation& op, const tables::ServedTable& table, const Reading& reading) {
    if (table.rules.is_last_write_wins) return tables::latest_of(reading) >= op.stamp;
    return reading.truncated || kit::context_holds(reading.context, op.outcome.made);
}

/// A fallback node cannot catch up. A write that has waited for its key's lock profits from any read that began after
/// it had arrived, so that the removals from a hot set do not each wait for a read of their own.
bool may_lack_elements(const Operation& op, const tables::ServedTable& table, NodeId self) {
    return op.caught_up_at < op.began && table.resolver.resolver->removes_observed(op.value) &&
           tables::is_owner(table.placement->walk(op.token), self);
}

}  // namespace

PlanPhase::PlanPhase(const CoordinatorContext& context, RequestLifecycle& lifecycle, const StorageEngine& engine,
                     LocalReplica& replica, RecordKeeping records, Next next, Meter& meter)
    : context_(context),
      lifecycle_(lifecycle),
      engine_(engine),
      replica_(replica),
      next_(next),
      retries_(context, engine, meter),
      siblings_warned_(meter.metric("ashlar_siblings_warnings_total",
                                    "Writes to keys with more than limits.siblings_warn siblings.",
                                    "request_siblings_warned")),
      versions_(context, std::move(records), meter) {}

bool PlanPhase::answer_from_memory(const port::Turn& turn, Operation& op) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    return table != nullptr && follow_verdict(turn, op, *table, Evidence::memory, {});
}

void PlanPhase::continue_after_read(const port::Turn& turn, Operation& op, const FoundEntry& found) {
    // The merged entry may lack this node's own, so an earlier lookup no longer allows the write to replace that.
    op.planning.seen_at = 0;
    if (op.request.given() && follow_verdict(turn, op, context_.catalogue.at(op.table), Evidence::quorum_read, found))
        return;
    if (!meets_condition(op, found)) {
        next_.replies.send_not_stored(turn, op, found.reading);
        return lifecycle_.answered(turn, op.id);
    }
    const bool is_conditional = op.call == port::Call::put_if;
    if (!is_conditional) {
        op.outcome.found = found.has_value();
        op.quorum.drop_requirements();
    }
    // Use the context that was read, so that the write replaces those versions. A put_if does so only if it expects no
    // value. A remove writes a tombstone even for a missing key, so that a running restore cannot bring a value back.
    if (found.reading != nullptr && (is_conditional ? saw_nothing(op.seen) : op.replaces_found())) {
        op.seen.assign(found.reading->context);
        if (!op.has_context()) op.context = ContextSource::read;
    }
    plan(turn, op, found.is_own ? &found : nullptr);
}

[[gnu::always_inline]] inline WriteFacts PlanPhase::facts_of(const port::Turn& turn, const Operation& op,
                                                             const tables::ServedTable& table,
                                                             const FoundEntry* own) const {
    WriteFacts facts{table.rules, context_.limits, op, own};
    facts.is_over_quota = context_.catalogue.usage().is_full(*table.table);
    if (own != nullptr && op.is_crdt_operation)
        facts.may_lack_elements = may_lack_elements(op, table, context_.catalogue.self());
    // The other facts only decide whether to look the entry up.
    if (own != nullptr) return facts;
    const Instant oldest_retry{turn.now.steady.us - context_.limits.tombstone_grace.us};
    facts.resolver_lacks_entry = table.resolver.resolver->needs_held(change_of(op, turn.now.wall));
    facts.has_stamps_ahead = table.rules.is_last_write_wins && context_.stamps.knows_stamps_ahead(turn.now.wall);
    facts.may_have_forgotten = !context_.requests.coordinated.knows_all_since(oldest_retry);
    facts.may_be_crowded = unseen_puts_ >= unseen_puts_most || crowded_.has(op.table, op.key);
    return facts;
}

/// Plans the write without its entry, and gets the entry if the plan asks for it. `at_hand` saves that lookup.
void PlanPhase::plan(const port::Turn& turn, Operation& op, const FoundEntry* at_hand) {
    using enum WritePlan::Action;
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    op.planning.seen_at = 0;
    const WritePlan plan = plan_write(facts_of(turn, op, *table, nullptr));
    if (plan.action == refuse) return lifecycle_.refuse(turn, op.id, *plan.objection);
    if (plan.action == create_version) return make_version(turn, op, *table, nullptr);
    op.enter(Stage::looking_up);
    note_lookup(turn, op, *table);
    op.planning.is_for_rules = plan.action != build_on_entry;
    if (unseen_puts_ >= unseen_puts_most && plan.action == look_up && !op.is_remove()) unseen_puts_ = 0;
    if (at_hand != nullptr) return plan_with_entry(turn, op, *table, *at_hand);
    if (read_entry(turn, op, plan.action != look_up_if_cached)) return;
    ++unseen_puts_;
    op.planning.seen_at = op.planning.complete_through = 0;
    make_version(turn, op, *table, nullptr);
}

void PlanPhase::resend(const port::Turn& turn, Operation& op) {
    op.enter(Stage::resending);
    note_lookup(turn, op, context_.catalogue.at(op.table));
    read_entry(turn, op, true);
}

void PlanPhase::note_lookup(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    // A replica that serves reads holds all versions that it has created under its current writer ID. It stores each
    // version locally first, and switches to a new ID whenever it gains partitions.
    op.planning.complete_through = context_.catalogue.is_read_here(table, op.token) ? context_.dots.last() : 0;
    op.planning.past.reset();
    op.outcome.knows_key = context_.catalogue.answers_for(table, TokenRange{op.token, op.token});
    if (op.outcome.knows_key)
        op.planning.past = context_.past.proven(turn.now.steady, {op.table, context_.catalogue.partition_of(op.token)});
    op.planning.seen_at = engine_.applied();
}

/// Returns false, and does nothing, if the entry is not in memory and the lookup may not wait for the disk.
bool PlanPhase::read_entry(const port::Turn& turn, Operation& op, bool may_wait) {
    LocalRead read{op.id, EntryKey{op.token, op.table, op.key}, may_wait, true, op.deadline};
    read.is_lookup = true;
    const auto answer = replica_.read(turn, read);
    if (answer) continue_after_lookup(turn, op, *answer);
    return answer || may_wait;
}

void PlanPhase::continue_after_lookup(const port::Turn& turn, Operation& op, const LocalReadResult& answer) {
    if (!answer.ok) return lifecycle_.refuse(turn, op.id, answer.error);
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (op.stage() == Stage::resending && finish_resend(turn, op, table, answer.entry)) return;
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    FoundEntry own{answer.entry};
    // Decoding is a good part of an update's cost, and can be skipped if neither a rule nor the context calls for it.
    if (!op.planning.is_for_rules && !own.bytes.empty() && has_seen_all(op, *table, own.bytes))
        return make_version(turn, op, *table, &own);
    if (!own.bytes.empty()) {
        if (auto opened = table->resolver.resolver->read(own.bytes, turn.now.wall, reading_); !opened)
            return lifecycle_.refuse(turn, op.id, opened.error());
        own.reading = &reading_;
    }
    plan_with_entry(turn, op, *table, own);
}

void PlanPhase::plan_with_entry(const port::Turn& turn, Operation& op, tables::ServedTable& table,
                                const FoundEntry& own) {
    if (op.request.given() && follow_verdict(turn, op, table, Evidence::own_entry, own)) return;
    if (own.reading != nullptr) observe_stamps(turn, op, table, *own.reading);
    const WritePlan plan = plan_write(facts_of(turn, op, table, &own));
    if (plan.action == WritePlan::Action::catch_up) {
        op.catches_up = true;
        op.caught_up_at = turn.now.steady;
        return lifecycle_.proceed(turn, op.id);
    }
    if (plan.is_crowded) crowded_.note(op.table, op.key);
    if (plan.action == WritePlan::Action::refuse) return lifecycle_.refuse(turn, op.id, *plan.objection);
    if (plan.is_crowded) siblings_warned_.add();
    if (plan.action == WritePlan::Action::keep_entry) {
        op.outcome.made = own.reading->versions.front().dot;
        return next_.writes.begin(turn, op, own.bytes, op.planning.seen_at);
    }
    kit::invariant(plan.action == WritePlan::Action::create_version, "a write looks up its entry only once");
    make_version(turn, op, table, &own);
}

/// Judges a write that has a request ID, and carries out the verdict. Returns false if the caller is to go on with it.
bool PlanPhase::follow_verdict(const port::Turn& turn, Operation& op, tables::ServedTable& table, Evidence evidence,
                               const FoundEntry& found) {
    switch (retries_.judge(turn, op, table, evidence, found)) {
        case RetryVerdict::is_new:
        case RetryVerdict::needs_lookup:
            return false;
        case RetryVerdict::needs_read:
            // A write that has only been compared with the memory is about to read anyway (KeyRequest::reads_first).
            if (evidence == Evidence::memory) return false;
            lifecycle_.proceed(turn, op.id);
            return true;
        case RetryVerdict::reused:
        case RetryVerdict::unknown:
            lifecycle_.refuse(turn, op.id, rejection_of_retry(op, turn.now.wall));
            return true;
        case RetryVerdict::applied:
            break;
    }
    // The earlier attempt may not have reached a quorum, so the entry is replicated again before the client is
    // answered.
    const bool is_remembered = evidence == Evidence::memory;
    const Sequence stored_at =
        is_remembered ? retries_.recall_from_memory(op) : retries_.recall_from_entry(op, table, *found.reading);
    if (!is_remembered) versions_.note_sum(turn, op, table, found.bytes);
    if (table.placement->writers(op.token).nodes.size() == 1)
        next_.writes.confirm(turn, op, stored_at);
    else if (is_remembered)
        resend(turn, op);
    else
        next_.writes.begin(turn, op, found.bytes, op.planning.seen_at);
    return true;
}

/// Replicates the entry that resend() has looked up. Returns false if the write is to be planned again instead.
bool PlanPhase::finish_resend(const port::Turn& turn, Operation& op, const tables::ServedTable* table, View entry) {
    if (table != nullptr && !entry.empty() && table->resolver.resolver->read(entry, turn.now.wall, reading_) &&
        still_holds(op, *table, reading_)) {
        versions_.note_sum(turn, op, *table, entry);
        next_.writes.begin(turn, op, entry, op.planning.seen_at);
        return true;
    }
    if (table != nullptr && is_idempotent(table->rules, op) && op.retry.attempt != Attempt::finishing) return false;
    op.outcome.may_be_applied = true;
    lifecycle_.refuse(turn, op.id,
                      fail(Code::unavailable,
                           "an earlier attempt applied this write, but this node no longer stores it: it was "
                           "overwritten and purged, or lost in a damaged block. Read the key to check its value"));
    return true;
}

void PlanPhase::make_version(const port::Turn& turn, Operation& op, tables::ServedTable& table, const FoundEntry* own) {
    kit::invariant(op.retry.verdict == RetryVerdict::is_new, "a write creates a version only if it is judged new");
    const Result<Dot> dot = versions_.take_dot(op, table);
    if (!dot) {
        // Another replica takes the write, unless this node is merely slow to reserve more counters.
        const Code why = dot.error().code;
        const bool is_slow = why == Code::overloaded && context_.health.takes_writes(context_.catalogue.self());
        if (!is_slow && next_.forwarder.forward_after_own_failure(turn, op, why)) return;
        return lifecycle_.refuse(turn, op.id, dot.error());
    }
    Bytes entry;
    if (auto why = versions_.make(turn, op, table, own, *dot, entry)) return lifecycle_.refuse(turn, op.id, *why);
    next_.writes.begin(turn, op, entry, op.planning.seen_at);
}

void PlanPhase::observe_stamps(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                               const Reading& reading) {
    if (!table.rules.is_last_write_wins) return;
    context_.stamps.observe(reading, turn.now.wall);
    op.stamp = std::max(op.stamp, tables::latest_of(reading));
}

}  // namespace ashlar::request
