#include "features/serial/serial_router.h"

#include <algorithm>

#include "features/serial/reported_error.h"
#include "kit/hash.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "request/coordinator/admit/admission.h"
#include "request/coordinator/operation/request_errors.h"

namespace ashlar::serial {

using request::ReplicaRequest;
using request::Stage;

namespace {

/// The bounds on the random, exponential backoff after a conflict. No leader wins if all replicas retry at once.
constexpr Duration conflict_pause_least = milliseconds(4);
constexpr Duration conflict_pause_most = milliseconds(128);
/// The time for which a request waits for its first leader, as long as other messages show that the leader is alive.
constexpr Duration busy_leader_wait = milliseconds(1200);

/// Returns when to give up on the leader that was asked last, whose latest sign of life arrived at `heard`. The
/// responses of a busy leader queue behind other messages, and replacing it would add to the load. Each further leader
/// is given more time, so that one of them can finish even if all are slow. Waits are extended only in the first half
/// of the timeout, because a leader that can send but not receive also seems busy.
Instant give_up_time(const Operation& op, Instant heard) {
    const Instant asked = op.asks.back().sent;
    const Duration spent = asked - op.began;
    const Instant halfway = op.began + Duration{(op.deadline - op.began).us / 2};
    return std::min({heard + SilentNodes::after + spent, asked + busy_leader_wait + spent, halfway});
}

/// Records that a replica could not be asked. If an earlier one was only slow, that error stays, so that the request
/// starts over instead of failing.
void note_unreachable(Operation& op, const Error& error) {
    if (op.trouble.detail.empty() || op.trouble.code != Code::timed_out) note_error(op.trouble, error);
}

SerialRequest::Kind serial_kind(port::Call call) {
    using Kind = SerialRequest::Kind;
    if (call == port::Call::settle) return Kind::settle;
    if (call == port::Call::remove) return Kind::remove;
    if (call == port::Call::increment) return Kind::increment;
    return request::writes(call) ? Kind::put : Kind::get;
}

/// Encodes the causal context of a version as the stored entry does, so that a get and a scan return the same bytes.
void write_causal(std::uint64_t written_by, WallTime time, Bytes& out) {
    out.clear();
    if (time.us == 0) return;
    kit::Writer writer(out);
    writer.varint(1);
    writer.u64(written_by);
    for (const unsigned number : {0u, 0u, 0u, 1u}) writer.varint(number);  // Incarnation, slice, base and dot count.
    writer.varint(static_cast<std::uint64_t>(time.us));
}

}  // namespace

std::uint64_t SerialRouter::draw() {
    ++draws_;
    return kit::hash64(View(reinterpret_cast<const char*>(&draws_), sizeof draws_), run_id_);
}

/// Chooses the replica to ask to lead, skipping those that are down or were asked since the last backoff. The first
/// responsive one that accepts writes is preferred. Otherwise the first one is chosen, since it may still serve reads.
NodeId SerialRouter::choose(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) const {
    const Walk& walk = table.placement->walk(op.token);
    NodeId second;
    for (std::uint32_t i = 0; i < walk.owners; ++i) {
        const NodeId node = walk.nodes[i];
        if (parts_.health.state(node) == PeerState::down || !parts_.catalogue.may_own(node) ||
            std::ranges::any_of(op.asks, [node](const ReplicaRequest& ask) { return ask.target.node == node; }))
            continue;
        if (parts_.health.takes_writes(node) && !parts_.silent.is(node, turn.now.steady)) return node;
        if (second.value == 0) second = node;
    }
    return second;
}

Result<SerialRequest> SerialRouter::request_of(const port::Turn& turn, const Operation& op) const {
    using Expects = SerialRequest::Expects;
    SerialRequest out;
    out.ref = ops_.ref_of(op.id);
    out.term = parts_.catalogue.serial().term;
    out.kind = serial_kind(op.call);
    out.key = EntryKey{op.token, op.table, op.key};
    out.without_value = op.without_values || op.call == port::Call::exists;
    out.left = op.deadline - turn.now.steady;
    if (!op.writes()) return out;
    out.value = op.value;
    out.request = op.request;
    out.repeated = op.serial.repeated;
    out.ttl = op.ttl;
    out.expires = op.expires;
    out.written = op.written_at;
    out.increment = op.serial.increment;
    out.copied_until = op.serial.copied_until;
    if (request::saw_nothing(op.seen)) {
        if (op.written_at.us != 0 && !op.overwrite) out.expects = Expects::gap;
        if (op.has_context() || op.call == port::Call::put_if) out.expects = Expects::nothing;
        return out;
    }
    kit::Reader in(op.seen);
    kit::ContextCursor seen(in);
    if (!seen.next() || seen.base() != 0 || seen.dots() != 1)
        return fail(Code::invalid_request,
                    "the context does not identify a single version; pass the context from a read unchanged");
    out.expects = Expects::version;
    out.writer = seen.actor().node.value;
    out.time.us = static_cast<std::int64_t>(seen.dot());
    return out;
}

void SerialRouter::route(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    op.enter(Stage::with_leader);
    if (op.writes() && !op.request.given()) {
        const std::uint64_t parts[] = {static_cast<std::uint64_t>(turn.now.wall.us / 1000) << 16 | draw() >> 48,
                                       draw()};
        for (std::size_t i = 0; i < op.request.bytes.size(); ++i)
            op.request.bytes[i] = static_cast<std::uint8_t>(parts[i / 8] >> (56 - i % 8 * 8));
        kit::mark_as_timed(op.request);
    }
    if (op.awaits_replicas()) {
        const Instant until = give_up_time(op, parts_.silent.last_sign_of_life(op.asks.back().target.node));
        if (turn.now.steady < until) {
            op.epoch_wait.until = until;
            return;
        }
        op.asks.back().state = ReplicaRequest::State::no;
        parts_.silent.note(op.asks.back().target.node, turn.now.steady);
        op.serial.repeated = op.writes();
        op.trouble = fail(Code::timed_out, "the leader of the key is not responding");
    }
    for (;;) {
        op.outcome.may_be_applied = op.serial.repeated;
        const auto request = request_of(turn, op);
        if (!request) return lifecycle_.refuse(turn, op.id, request::about_context(request.error()));
        const NodeId leader = choose(turn, op, table);
        if (leader.value == 0 && !op.asks.empty() && op.trouble.code == Code::timed_out) return pause(turn, op);
        if (leader.value == 0)
            return lifecycle_.refuse(
                turn, op.id,
                op.trouble.detail.empty() ? fail(Code::unavailable, "no replica of the key is up") : op.trouble);
        op.asks.push_back(ReplicaRequest{tables::Target{leader, {}}, turn.now.steady});
        op.outcome.may_be_applied = op.writes();
        if (leader == parts_.catalogue.self()) return leader_.hear(turn, leader, *request);
        if (ops_.send(turn, leader, *request)) break;
        op.asks.back().state = ReplicaRequest::State::no;
        note_unreachable(op, request::not_asked());
    }
    op.epoch_wait.until = turn.now.steady + SilentNodes::after;
}

/// Backs off for a random time after a conflict. Routing then starts again with the first replica.
void SerialRouter::pause(const port::Turn& turn, Operation& op) {
    op.asks.clear();
    op.trouble = {};
    Duration& most = op.epoch_wait.pause;
    most = std::clamp(most + most, conflict_pause_least, conflict_pause_most);
    op.epoch_wait.until =
        turn.now.steady + Duration{1 + static_cast<std::int64_t>(draw() % static_cast<std::uint64_t>(most.us))};
}

void SerialRouter::lost(const port::Turn& turn, Operation& op) {
    op.asks.back().state = ReplicaRequest::State::no;
    op.serial.repeated = op.writes();
    note_unreachable(op, fail(Code::unavailable, "the connection to the leader of the key was lost"));
    op.epoch_wait.until = turn.now.steady;
    ops_.park(op.id);
}

void SerialRouter::hear(const port::Turn& turn, NodeId from, const SerialResponse& response) {
    using Outcome = SerialResponse::Outcome;
    const base::SlotId id = ops_.id_of(response.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage() != Stage::with_leader || op->awaited(from) == nullptr) return;
    if (response.outcome == Outcome::working) {
        op->epoch_wait.until = turn.now.steady + SilentNodes::after;
        return ops_.park(id);
    }
    ops_.note_wait(turn, *op, op->asks.back(), response.waited);
    op->asks.back().state = ReplicaRequest::State::no;
    if (response.outcome == Outcome::done || response.outcome == Outcome::refused) return reply(turn, *op, response);
    op->serial.repeated = op->serial.repeated || (op->writes() && response.may_have_landed);
    op->outcome.may_be_applied = op->serial.repeated && !response.is_id_reused();
    const Error error = response.fault.none() ? fail(Code::corrupt, "the leader rejected the request without a reason")
                                              : response.fault.error();
    if (response.outcome == Outcome::failed) return lifecycle_.refuse(turn, id, {error, response.fault.reason});
    note_error(op->trouble, error);
    // Even an immediate retry goes through a timer. The response may come from this node's own SerialLeader, which must
    // not be called again from within its round.
    if (response.outcome == Outcome::again)
        pause(turn, *op);
    else
        op->epoch_wait.until = turn.now.steady;
    ops_.park(id);
}

void SerialRouter::reply(const port::Turn& turn, Operation& op, const SerialResponse& response) {
    op.quorum.report(port::Achieved{response.answered, response.answered, response.synced, 0, response.replicas / 2 + 1,
                                    response.replicas, parts_.catalogue.ring()->epoch, false});
    const bool is_done = response.outcome == SerialResponse::Outcome::done;
    // A restore does not overwrite a key that already has a value. As in other tables, that is not an error.
    const bool fills_gap = op.written_at.us != 0 && !op.overwrite && !op.has_context();
    const bool has_result = response.result.outcome != wire::IncrementResult::Outcome::none;
    const bool must_apply =
        op.call == port::Call::put || op.is_remove() || (op.call == port::Call::increment && !has_result);
    if (!is_done && !fills_gap && must_apply) {
        op.outcome.may_be_applied = false;
        return lifecycle_.refuse(
            turn, op.id,
            fail(Code::conflict,
                 op.has_context()
                     ? "the key has changed since this context was read, so nothing was written: read the key again"
                     : "this write has been settled as not applied: send it again with a new request_id"));
    }
    const bool shows_removal = op.shows_removal && !response.found && response.writer != 0;
    write_causal(response.writer, shows_removal ? WallTime{2} : response.time, causal_);
    request::wrap_context(request::ContextOf{op.table, kit::serial_head.tag, op.key}, request::Given{causal_},
                          context_bytes_);
    const port::ReplyVersion version{
        response.value, response.time, response.expires,
        Dot{Actor{NodeId{response.writer}, 0, 0}, static_cast<std::uint64_t>(response.time.us)}};
    port::Reply reply;
    reply.is_serial = true;
    reply.found = response.found;
    if (op.shows_removal) reply.item.removed = response.removed;
    reply.stored = is_done && op.writes();
    // The call `settle` needs only write permission, so its reply must not reveal what other clients wrote.
    if (reply.stored || op.call != port::Call::settle) reply.item.context = context_bytes_;
    if (reply.stored) reply.written = response.time;
    if (has_result) reply.item.context = {};
    if (!op.without_values) reply.increment = response.result;
    if (has_result && !op.without_values && response.expires.us != 0)
        reply.expires_in = std::max(Duration{response.expires.us - turn.now.wall.us}, milliseconds(1));
    if (!op.writes() && response.found) reply.item.values = std::span(&version, 1);
    lifecycle_.deliver(turn, op.id, reply);
}

}  // namespace ashlar::serial
