// The receiving side of Forwarder. This node coordinates the write, and the forwarding node answers the client.
#include <algorithm>

#include "request/coordinator/admit/admission.h"
#include "request/coordinator/forward/forward_messages.h"
#include "request/coordinator/forward/forwarder.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::request {
namespace {

/// The longest timeout that this node accepts for a forwarded write.
constexpr Duration left_most = seconds(3600);

bool may_be_forwarded(port::Call call) {
    return call == port::Call::put || call == port::Call::remove || call == port::Call::put_if;
}

wire::ForwardResponse declined(wire::Ref ref, const Error& error) {
    wire::ForwardResponse answer;
    answer.ref = ref;
    answer.fault = wire::Fault::of(error);
    answer.landed = wire::Landed::no;
    return answer;
}

}  // namespace

void Forwarder::hear(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask, ReplyTarget& origin) {
    const auto table = admit(turn, from, ask);
    if (!table) return (void)ops_.send(turn, from, declined(ask.ref, table.error()));
    Operation& op = ops_.allocate(ask.key.table, &origin);
    const base::SlotId id = op.id;
    from_message(ask, op);
    auto why = prepare_write(context_, **table, op);
    if (!why) why = ops_.claim_value(op);
    if (why) {
        ops_.end(id);
        return (void)ops_.send(turn, from, declined(ask.ref, why->error));
    }
    if ((*table)->rules.is_last_write_wins) context_.stamps.observe_stamp(ask.stamp, turn.now.wall);
    op.began = turn.now.steady;
    op.waits.begin_heard(turn);
    op.deadline = turn.now.steady + std::min(ask.left, left_most);
    op.forwarding = states_.take();
    State& state = states_.at(op.forwarding);
    state.origin = from;
    state.ref = ask.ref;
    if (ask.waits) {
        op.enter(Stage::awaiting_start);
        (void)ops_.send(turn, from, wire::ForwardReady{ask.ref, ops_.ref_of(id), op.waits.account(turn)});
    } else {
        lifecycle_.proceed(turn, id);
    }
    ops_.park(id);
}

void Forwarder::hear(const port::Turn& turn, NodeId from, const wire::ForwardStart& start) {
    const base::SlotId id = ops_.id_of(start.there);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::awaiting_start || origin_of(*op) != from) {
        const Error gone = fail(Code::unavailable, "the request is no longer pending on this node");
        return (void)ops_.send(turn, from, declined(start.ref, gone));
    }
    op->enter(Stage::admitted);
    op->waits.begin_heard(turn);
    lifecycle_.proceed(turn, id);
    ops_.park(id);
}

void Forwarder::drop_unstarted(NodeId from) {
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        const base::SlotId id = ops_.tenant(index);
        const Operation* op = ops_.find(id);
        if (op == nullptr || op->stage() != Stage::awaiting_start) continue;
        if (from.value != 0 && origin_of(*op) != from) continue;
        release(*op);
        ops_.end(id);
    }
}

NodeId Forwarder::origin_of(const Operation& op) {
    return op.forwarding.given() ? states_.at(op.forwarding).origin : NodeId{};
}

Result<tables::ServedTable*> Forwarder::admit(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask) {
    if (ops_.closed()) return fail(Code::closed, "this node is stopping; use another node");
    if (ops_.away(turn.now.steady)) return fail(Code::unavailable, std::string(was_away_words));
    auto admitted =
        context_.fence.admit(turn, from, ask.epoch, ask.key.table, TokenRange{ask.key.token, ask.key.token});
    if (!admitted) return admitted.error().code == Code::not_found ? table_dropped() : admitted.error();
    tables::ServedTable* const table = *admitted;
    if (!ops_.has_room(ask.key.table, 1)) return ops_.no_room(*table->table, 1);
    if (table->is_serial()) return fail(Code::invalid_request, "only the leader can write a key in a serial table");
    if (!may_be_forwarded(static_cast<port::Call>(ask.call)) || ask.key.key.empty())
        return fail(Code::invalid_request, "only the write of one key can be forwarded");
    if (ask.again && !ask.request.given())
        return fail(Code::invalid_request, "only a write with a request ID can be finished");
    return table;
}

void Forwarder::respond(const port::Turn& turn, const Operation& op, wire::ForwardResponse response) {
    const State& state = states_.at(op.forwarding);
    response.ref = state.ref;
    response.waited = op.waits.account(turn);
    (void)ops_.send(turn, state.origin, response);
}

}  // namespace ashlar::request
