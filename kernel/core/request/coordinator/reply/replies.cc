#include "request/coordinator/reply/replies.h"

#include <utility>

#include "kit/text.h"
#include "request/coordinator/forward/forward_messages.h"
#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/rules/judge_retry.h"
#include "request/mirror/mirror_rules.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

/// The results of one multi_get may be as large as this many scan pages.
constexpr std::size_t batch_pages = 4;

}  // namespace

/// Whether the client can send the write again without harm, even without a request ID.
bool Replies::retry_safe(const Operation& op) const {
    if (!op.outcome.may_be_applied) return true;
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    return table != nullptr && is_idempotent(table->rules, op);
}

/// Extends the error with the number of replicas that responded, and with whether the write may have been applied.
port::Failure Replies::failure_of(const Operation& op, const port::Rejection& why) const {
    port::Failure failure(why);
    const bool is_unknown = why.reason == wire::Reason::outcome_unknown;
    failure.retry_safe = retry_safe(op) && !is_unknown;
    failure.may_have_landed = op.outcome.may_be_applied || is_unknown;
    failure.achieved = achieved(op);
    const auto lack = op.quorum.lack();
    if (why.error.code == Code::unavailable && lack && lack->can < lack->must)
        failure.error.detail +=
            kit::text(": ", lack->must, " required", lack->place(), ", ", lack->can, " of ", lack->of, " available");
    // The node that has forwarded a write adds these words itself.
    if (op.outcome.may_be_applied && !is_unknown && op.target != &origin_) failure.error.detail.append(may_still_land);
    return failure;
}

/// Returns the quorum's counts, including the hints that this node will store when the write ends.
port::Achieved Replies::achieved(const Operation& op) const {
    port::Achieved out = op.quorum.achieved();
    out.degraded = op.outcome.is_degraded;
    out.hints += static_cast<std::uint32_t>(without_write(context_, op, false).size());
    return out;
}

/// Encodes the causal context of a read into reply_context_.
void Replies::write_context(const Operation& op, const Reading* reading) {
    const tables::LoadedResolver& resolver = context_.catalogue.at(op.table).resolver;
    Given seen;
    if (reading != nullptr) seen.causal = reading->context;
    if (reading != nullptr && resolver.stamps_decide()) seen.stamp = tables::latest_of(*reading);
    wrap_context(ContextOf{op.table, resolver.tag, op.key}, seen, reply_context_);
}

void Replies::send_found(const port::Turn& turn, const Operation& op, const Reading* reading) {
    port::Reply reply;
    values_.clear();
    if (reading != nullptr) values_of(*reading, values_);
    if (op.without_values)
        for (port::ReplyVersion& version : values_) version.value = {};
    write_context(op, reading);
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    reply.latest_wins = table != nullptr && table->rules.is_last_write_wins;
    reply.item.values = values_;
    reply.item.context = reply_context_;
    reply.found = !values_.empty();
    if (op.shows_removal && reading != nullptr)
        for (const Version& tombstone : std::span(reading->versions).subspan(reading->values))
            reply.item.removed = std::max(reply.item.removed, tombstone.wall);
    op.target->reply(turn, op, reply);
}

void Replies::send_written(const port::Turn& turn, const Operation& op) {
    port::Reply reply;
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    wrap_context(ContextOf{op.table, table != nullptr ? table->resolver.tag : 0, op.key},
                 Given{op.reply_context, op.stamp}, reply_context_);
    reply.item.context = reply_context_;
    // Only a replica can tell that a key did not exist.
    reply.found = op.outcome.found || (op.is_remove() && !op.outcome.knows_key && op.quorum.achieved().owners == 0);
    // A fallback node holds only a part of the counter, and so may a replica that is being rebuilt or has just
    // returned.
    if (op.outcome.sum && !op.without_values && op.outcome.knows_key && !context_.catalogue.may_be_stale())
        reply.sum = op.outcome.sum;
    reply.stored = true;
    op.target->reply(turn, op, reply);
}

void Replies::send_not_stored(const port::Turn& turn, const Operation& op, const Reading* reading) {
    port::Reply reply;
    write_context(op, reading);
    reply.item.context = reply_context_;
    reply.found = reading != nullptr && reading->values > 0;
    op.target->reply(turn, op, reply);
}

inline void Replies::complete(const port::Turn& turn, const Operation& op, port::Reply& reply) {
    reply.call = op.call;
    reply.item.key = op.key;
    reply.item.achieved = achieved(op);
    using Kind = base::BackgroundPace::Request;
    ops_.timings().client(turn.now.steady - op.began, op.writes() ? Kind::write : Kind::read);
}

port::Failure Replies::refusal_of(const Operation& op, const port::Rejection& why) {
    refusals_.add();
    return failure_of(op, why);
}

void Replies::ToClient::reply(const port::Turn& turn, const Operation& op, port::Reply& reply) {
    // A scan's reply is already complete. Its latency depends on its size, so it is not used to pace background work.
    if (op.call != port::Call::scan) replies.complete(turn, op, reply);
    reply.item.achieved.timing = replies.ops_.slow().answered(turn, op.table, op.key, op, false);
    turn.effects.reply(op.ticket, reply);
}

void Replies::ToClient::refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) {
    port::Failure failure = replies.refusal_of(op, why);
    failure.achieved.timing = replies.ops_.slow().answered(turn, op.table, op.key, op, true);
    turn.effects.refuse(op.ticket, failure);
}

void Replies::ToBatch::reply(const port::Turn& turn, const Operation& op, port::Reply& reply) {
    replies.complete(turn, op, reply);
    replies.add_to_batch(op, reply.item);
    replies.count_answer(turn, op);
}

void Replies::ToBatch::refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) {
    OwnedAnswer& kept = replies.batches_.at(op.batch).answers[op.place];
    kept.failure = replies.refusal_of(op, why);
    kept.achieved = kept.failure->achieved;
    replies.count_answer(turn, op);
}

void Replies::ToOrigin::reply(const port::Turn& turn, const Operation& op, port::Reply& reply) {
    replies.complete(turn, op, reply);
    replies.forwarder_.respond(turn, op, to_message(reply));
}

void Replies::ToOrigin::refuse(const port::Turn& turn, const Operation& op, const port::Rejection& why) {
    replies.forwarder_.respond(turn, op, to_message(replies.refusal_of(op, why)));
}

void Replies::refuse(const port::Turn& turn, port::Ticket ticket, const port::Rejection& why,
                     const port::Timing* timing) {
    port::Failure failure(why);
    failure.achieved.timing = timing;
    failure.achieved.epoch = context_.catalogue.ring()->epoch;
    refusals_.add();
    turn.effects.refuse(ticket, failure);
}

base::SlotId Replies::begin_batch(const port::Turn& turn, const port::Table& table, const port::Request& request) {
    const base::SlotId id = batches_.take();
    Batch& batch = batches_.at(id);
    batch.call = request.call;
    batch.ticket = request.ticket;
    batch.table = table.id;
    batch.mirror.reset();
    if (request.mirroring.is_follower) batch.mirror = mirror_state(context_.guard.agreed(), table, turn.now.wall);
    batch.answers.resize(request.items.size());
    for (std::size_t i = 0; i < request.items.size(); ++i) batch.answers[i].key.assign(request.items[i].key);
    // The extra count keeps the batch from ending before its last item has begun.
    batch.left = request.items.size() + 1;
    return id;
}

void Replies::refuse_item(base::SlotId batch, std::uint32_t place, const port::Rejection& why) {
    Batch& whole = batches_.at(batch);
    whole.answers[place].failure = port::Failure(why);
    --whole.left;
}

void Replies::add_to_batch(const Operation& op, const port::ReplyItem& item) {
    Batch& batch = batches_.at(op.batch);
    OwnedAnswer& kept = batch.answers[op.place];
    kept.achieved = item.achieved;
    kept.removed = item.removed;
    std::size_t bytes = item.context.size();
    for (const port::ReplyVersion& version : item.values) bytes += version.value.size();
    if (batch.bytes + bytes > batch_pages * context_.limits.page_bytes) {
        kept.failure = failure_of(op, port::reject(Code::overloaded, wire::Reason::response_too_large,
                                                   "the response is too large: request fewer keys at once"));
        return;
    }
    if (context_.memory.is_large(bytes) && !context_.memory.reserve_entry(batch.large_claims.emplace_back(), bytes)) {
        kept.failure = failure_of(op, too_many_large_entries());
        return;
    }
    batch.bytes += bytes;
    kept.keep(item.values);
    kept.context.assign(item.context);
    if (item.values.empty()) return;
    // The result takes the place of its operation, which now ends.
    ++batch.kept;
    ops_.keep_result(batch.table);
}

void Replies::all_begun(const port::Turn& turn, base::SlotId batch, const port::Request& request) {
    Batch& whole = batches_.at(batch);
    if (--whole.left != 0) return;
    if (!whole.answers.empty()) {
        OwnedAnswer& first = whole.answers.front();
        first.achieved.timing = ops_.slow().answered_at_once(turn, request, first.failure.has_value());
    }
    send_batch(turn, batch);
}

/// Counts an item's result, and replies after the last. The last item is the slowest, so the slow log records it.
void Replies::count_answer(const port::Turn& turn, const Operation& op) {
    Batch& batch = batches_.at(op.batch);
    if (--batch.left != 0) return;
    OwnedAnswer& last = batch.answers[op.place];
    last.achieved.timing = ops_.slow().answered(turn, op.table, op.key, op, last.failure.has_value());
    send_batch(turn, op.batch);
}

void Replies::send_batch(const port::Turn& turn, base::SlotId id) {
    const Batch& batch = batches_.at(id);
    std::vector<port::ReplyItem> items;
    items.reserve(batch.answers.size());
    for (const OwnedAnswer& answer : batch.answers) items.push_back(answer.item());
    port::Reply reply;
    reply.call = batch.call;
    reply.items = items;
    if (batch.mirror) reply.mirror = &*batch.mirror;
    turn.effects.reply(batch.ticket, reply);
    if (batch.kept != 0) ops_.release_results(batch.table, batch.kept);
    batches_.give_back(id);
}

}  // namespace ashlar::request
