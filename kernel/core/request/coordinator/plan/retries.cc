#include "request/coordinator/plan/retries.h"

#include <algorithm>

#include "kit/entry_access.h"
#include "request/coordinator/plan/version_maker.h"
#include "request/versions/client_context.h"

namespace ashlar::request {

Retries::Retries(const CoordinatorContext& context, const StorageEngine& engine, Meter& meter)
    : context_(context),
      engine_(engine),
      recognised_(meter.metric("ashlar_recognised_retries_total",
                               "Retried writes that were recognised by their request ID and not applied again.",
                               "request_retries_recognised")),
      in_doubt_(meter.metric(
          "ashlar_retries_in_doubt_total",
          "Writes that were rejected because they may have been retries that would undo a later write.")) {}

RetryVerdict Retries::judge(const port::Turn& turn, Operation& op, const tables::ServedTable& table, Evidence evidence,
                            const FoundEntry& found) {
    RetryFacts facts{table.rules, *table.resolver.resolver, op, evidence};
    facts.found = found;
    if (evidence == Evidence::memory) {
        facts.remembered = remembered(op);
    } else if (op.retry.awaits_verdict() || (evidence == Evidence::quorum_read && !found.is_own)) {
        // A first attempt asks the memory again, because its retry may have arrived while the other replicas were read.
        facts.is_merged = evidence == Evidence::own_entry && is_merged(turn, op, table, found.bytes);
        facts.may_have_seen = context_.requests.may_have_seen(name_of(op), creation_of_request(op, turn.now));
        facts.now = turn.now.wall;
        facts.purged_until = std::max(WallTime{turn.now.wall.us - context_.limits.tombstone_grace.us},
                                      context_.catalogue.tombstones_from());
    }
    const RetryVerdict verdict = op.retry.verdict = judge_retry(facts);
    if (verdict == RetryVerdict::applied) {
        op.retry.seen_by_replica = true;
        recognised_.add();
    }
    if (verdict == RetryVerdict::unknown && op.retry.attempt != Attempt::finishing) in_doubt_.add();
    return verdict;
}

const RecentRequests::Outcome* Retries::remembered(const Operation& op) const {
    if (!op.has_client_id()) return nullptr;
    const RecentRequests::Name name = name_of(op);
    const RecentRequests::Outcome* coordinated = context_.requests.coordinated.find(name);
    return coordinated != nullptr ? coordinated : context_.requests.replicated.find(name);
}

/// Only the resolver can recognise a CRDT operation in an entry. Its contract is to return the entry unchanged then.
bool Retries::is_merged(const port::Turn& turn, const Operation& op, const tables::ServedTable& table,
                        View entry) const {
    if (!op.is_crdt_operation || entry.empty()) return false;
    Change change = change_of(op, turn.now.wall);
    change.dot = Dot{context_.dots.actor(table.rules.numbers_per_key), context_.dots.last() + 1};
    change.complete_through = op.planning.complete_through;
    const Result<Bytes> updated = table.resolver.resolver->update(entry, change, {});
    return updated && kit::without_records(*updated) == kit::without_records(entry);
}

Sequence Retries::recall_from_memory(Operation& op) {
    const RecentRequests::Outcome& first = kit::existing(remembered(op), "only a remembered write is recalled");
    // Only the coordinator of the earlier attempt knows the context that it returned.
    if (context_.requests.coordinated.find(name_of(op)) != nullptr)
        op.reply_context.assign(first.context);
    else
        context_after(op.seen, first.dot, false, scratch_, op.reply_context);
    op.stamp = first.stamp;
    op.outcome.made = first.dot;
    op.outcome.found = first.found;
    return first.sequence;
}

Sequence Retries::recall_from_entry(Operation& op, const tables::ServedTable& table, const Reading& reading) {
    if (const Version* version = version_of(op, &reading)) {
        context_after(op.seen, version->dot, false, scratch_, op.reply_context);
        if (table.rules.is_last_write_wins) op.stamp = version->wall;
        op.outcome.made = version->dot;
    } else {
        // The earlier attempt has since been overwritten, so the client gets a context that covers nothing.
        op.reply_context.clear();
        op.outcome.made = reading.versions.front().dot;
    }
    op.outcome.found = op.is_remove();
    return engine_.applied();
}

}  // namespace ashlar::request
