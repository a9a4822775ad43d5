#include "request/coordinator/forward/forward_messages.h"

#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {
namespace {

void fill(wire::ForwardResponse& answer, const port::Achieved& achieved) {
    answer.answered = achieved.answered;
    answer.owners = achieved.owners;
    answer.synced = achieved.synced;
    answer.hints = achieved.hints;
    answer.needed = achieved.needed;
    answer.replicas = achieved.replicas;
    answer.epoch = achieved.epoch;
    answer.merged = achieved.merged;
}

/// An older coordinator gives no reason, so the client's library goes by the message. That node has also added words
/// that this node adds itself.
port::Rejection reason_of_older_node(wire::Fault fault) {
    if (fault.detail.ends_with(may_still_land)) fault.detail.remove_suffix(may_still_land.size());
    return {fault.error(), wire::Reason::unknown};
}

}  // namespace

wire::ForwardRequest to_message(const Operation& op) {
    wire::ForwardRequest ask;
    ask.call = static_cast<std::uint8_t>(op.call);
    ask.key = EntryKey{op.token, op.table, op.key};
    ask.value = op.value;
    ask.seen = op.seen;
    ask.stamp = op.stamp;
    // An overwrite that has already read the key travels with that context, and replaces just what it has found.
    ask.has_context = op.has_context();
    ask.overwrite = op.overwrite;
    ask.strict = op.strict;
    ask.ttl = op.ttl;
    ask.expires = op.expires;
    ask.written = op.written_at;
    ask.sync = op.sync;
    ask.request = op.request;
    ask.drawn = op.retry.has_generated_id;
    // This node's verdict does not travel, because the receiver holds another entry and judges for itself. A write that
    // a replica has seen is a retry, whatever its client says.
    ask.may_repeat = op.retry.attempt == Attempt::repeated || op.retry.seen_by_replica;
    ask.may_be_handled = op.retry.seen_by_receiver;
    ask.read = op.read_level;
    ask.write = op.write_level;
    return ask;
}

void from_message(const wire::ForwardRequest& ask, Operation& op) {
    op.call = static_cast<port::Call>(ask.call);
    op.table = ask.key.table;
    op.token = ask.key.token;
    op.key.assign(ask.key.key);
    op.value.assign(ask.value);
    op.seen.assign(ask.seen);
    op.stamp = ask.stamp;
    op.overwrite = ask.overwrite;
    if (ask.has_context) op.context = ContextSource::client;
    op.strict = ask.strict;
    op.ttl = ask.ttl;
    op.expires = ask.expires;
    op.written_at = ask.written;
    op.sync = ask.sync;
    op.request = ask.request;
    const bool is_repeated = ask.may_repeat && ask.request.given();
    op.retry = RetryState::of(ask.again ? Attempt::finishing : is_repeated ? Attempt::repeated : Attempt::first);
    op.retry.has_generated_id = ask.drawn;
    op.retry.seen_by_receiver = ask.may_be_handled;
    op.read_level = ask.read;
    op.write_level = ask.write;
}

wire::ForwardResponse to_message(const port::Reply& reply) {
    wire::ForwardResponse answer;
    answer.found = reply.found;
    answer.stored = reply.stored;
    answer.context = reply.item.context;
    fill(answer, reply.item.achieved);
    return answer;
}

wire::ForwardResponse to_message(const port::Failure& failure) {
    wire::ForwardResponse answer;
    answer.fault = wire::Fault::of(failure.error, failure.reason);
    answer.retry_safe = failure.retry_safe;
    answer.landed = failure.may_have_landed ? wire::Landed::maybe : wire::Landed::no;
    fill(answer, failure.achieved);
    return answer;
}

port::Reply reply_of(const wire::ForwardResponse& answer) {
    port::Reply reply;
    reply.item.context = answer.context;
    reply.found = answer.found;
    reply.stored = answer.stored;
    return reply;
}

port::Achieved achieved_of(const wire::ForwardResponse& answer) {
    return port::Achieved{answer.answered, answer.owners,   answer.synced, answer.hints,
                          answer.needed,   answer.replicas, answer.epoch,  answer.merged};
}

port::Rejection rejection_of(const wire::ForwardResponse& answer) {
    return answer.fault.reason == wire::Reason::unknown ? reason_of_older_node(answer.fault)
                                                        : port::Rejection(answer.fault.error(), answer.fault.reason);
}

}  // namespace ashlar::request
