#include "request/coordinator/supervisor.h"

#include <algorithm>
#include <utility>

#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/operation/silence.h"

namespace ashlar::request {

Supervisor::Supervisor(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, Parts parts,
                       Meter& meter)
    : context_(context),
      ops_(ops),
      lifecycle_(lifecycle),
      parts_(parts),
      unanswered_(context.members),
      timeouts_(meter.status_only("request_timeouts")),
      speculations_(meter.metric("ashlar_speculative_reads_total",
                                 "Reads that were sent to an additional replica because one was slow.",
                                 "request_speculative_reads")) {}

void Supervisor::look_at(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    if (op.deadline <= turn.now.steady) {
        if (op.stage() != Stage::completing && op.stage() != Stage::awaiting_start) {
            timeouts_.add();
            op.stage() == Stage::filling_page ? parts_.scans.note_pending(turn, op) : ops_.note_pending(turn, op);
            lifecycle_.refuse(turn, id, too_late(op));
        }
        if (ops_.find(id) != nullptr) lifecycle_.finish(turn, id);
        return;
    }
    if (op.epoch_wait.until <= turn.now.steady) {
        ops_.note_pending(turn, op);
        return repeat_stage(turn, id);
    }
    if (op.returned_wait.until <= turn.now.steady) {
        // The other replicas were too slow, so count the responses of recently restarted ones, which may be stale.
        op.returned_wait.until = port::never;
        ops_.note_pending(turn, op);
        if (op.stage() == Stage::reading && count_returned(context_, op))
            parts_.reads.advance(turn, op);
        else if (op.stage() == Stage::reading_segment)
            parts_.scans.go_on_with_returned(turn, op);
    } else if (op.send_at <= turn.now.steady) {
        op.send_at = port::never;
        if (op.is_writing()) parts_.writes.send_unsent(turn, op);
    } else if (ReplicaRequest* ask = next_silent(op, context_.catalogue.self());
               ask != nullptr && silence_due_at(op, *ask) <= turn.now.steady) {
        pass_by_silent(turn, op, *ask);
    } else if (Operations::may_speculate(op)) {
        speculate(turn, op);
    }
    ops_.park(id);
}

/// Makes a speculative read in place of one slow replica, whose own response still counts if it arrives.
void Supervisor::speculate(const port::Turn& turn, Operation& op) {
    // If the table was dropped, the operation must end here, or its timer would keep firing without end.
    if (context_.catalogue.find(op.table) == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    const auto slow =
        std::ranges::find_if(op.asks, [](const ReplicaRequest& ask) { return ask.is_waiting() && !ask.is_covered; });
    if (slow == op.asks.end()) return;
    slow->is_covered = true;
    ops_.note_unanswered(turn, op, *slow);
    speculations_.add();
    // A replica in the same data centre is preferred, because the consistency level may not count others.
    auto spare = std::ranges::find_if(op.candidates, [&](const tables::Target& candidate) {
        return context_.health.near(candidate.node, slow->target.node);
    });
    if (spare == op.candidates.end()) spare = op.candidates.begin();
    const tables::Target target = *spare;
    op.candidates.erase(spare);
    if (op.stage() == Stage::reading_segment) return parts_.scans.speculate(turn, op, target);
    parts_.reads.speculate(turn, op, target);
}

/// Stops waiting for a silent node (silence.h), and sends the read or write to other nodes instead.
void Supervisor::pass_by_silent(const port::Turn& turn, Operation& op, ReplicaRequest& ask) {
    if (op.is_writing() && ask.relay.value != 0) {
        op.waits.note(turn, ask.sent, wire::WaitCause::silent, ask.relay);
        return parts_.writes.bypass_relays(turn, op);
    }
    const NodeId node = ask.target.node;
    using Delay = ReplicaRequest::Delay;
    if (ask.delay == Delay::timely) {
        ask.delay = Delay::late;
        if (!unanswered_.is_silent(node, turn.now.steady) && !(op.is_writing() && context_.members.disk_hangs(node)))
            return;
        ask.delay = Delay::silent;
        ops_.note_unanswered(turn, op, ask);
    } else if (std::exchange(ask.delay, Delay::silent) == Delay::late || op.stage() == Stage::reading) {
        if (op.is_writing() && !seems_gone(context_.members, node, turn.now.steady)) return;
        ops_.note_unanswered(turn, op, ask);
        if (node != context_.catalogue.self()) {
            context_.members.data_path(node, false, Duration{0}, turn.now);
            unanswered_.note(node, turn.now.steady);
        }
    }
    if (op.stage() == Stage::reading) {
        const base::SlotId id = op.id;
        parts_.reads.pass_by(turn, op, ask);
        if (const Operation* left = ops_.find(id); left != nullptr && left->holds_lock) unblock_key(turn, *left);
        return;
    }
    ask.is_covered = true;
    op.is_writing() ? parts_.writes.pass_by(turn, op, ask.target) : parts_.forwarder.pass_by(turn, op);
}

void Supervisor::unblock_key(const port::Turn& turn, const Operation& of_key) {
    const Operation* stuck = ops_.blocker_of(of_key);
    if (stuck == nullptr || stuck->stage() != Stage::reading || !stuck->candidates.empty()) return;
    const auto may_respond = [&](const ReplicaRequest& ask) {
        return ask.is_waiting() && !(ask.is_silent() && seems_gone(context_.members, ask.target.node, turn.now.steady));
    };
    if (!stuck->awaits_replicas() || std::ranges::any_of(stuck->asks, may_respond)) return;
    // The read begins again under a new ID, because the other writes will outdate the responses so far.
    Operation& op = ops_.at(ops_.rename(stuck->id));
    op.asks.clear();
    op.epoch_wait.until = op.returned_wait.until = port::never;
    ops_.release_key(op);
    const bool is_queued = ops_.wait_for_key(op);
    kit::invariant(is_queued, "the next write has taken the key's lock");
    ops_.park(op.id);
}

void Supervisor::lost(const port::Turn& turn, NodeId peer, TableProtocol* protocol) {
    parts_.forwarder.drop_unstarted(peer);
    const Error error = fail(Code::unavailable, "the connection to a replica of the key was lost");
    const LocalReadResult unread{false, error, {}, true, 0};
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        const base::SlotId id = ops_.tenant(index);
        Operation* op = ops_.find(id);
        if (op == nullptr || op->awaited(peer) == nullptr) continue;
        ops_.note_unanswered(turn, *op, *op->awaited(peer));
        if (op->stage() == Stage::reading) {
            parts_.reads.count_response(turn, *op, peer, unread);
            ops_.park(id);
        } else if (op->stage() == Stage::reading_segment) {
            parts_.scans.receive_part(turn, *op, peer, {}, unread);
            ops_.park(id);
        } else if (op->is_writing()) {
            parts_.writes.count_response(turn, *op, peer, LocalWriteResult{false, error, false});
        } else if (op->stage() == Stage::forwarded) {
            parts_.forwarder.lost(turn, *op, peer);
        } else if (op->stage() == Stage::with_leader) {
            kit::existing(protocol, "only a table protocol waits for a leader").lost(turn, *op);
        }
    }
}

void Supervisor::ring_changed(const port::Turn& turn) {
    // Drops the latency statistics of dropped tables. If a late response recreates them, the next call drops them.
    ops_.timings().forget([this](TableId table) { return context_.catalogue.find(table) == nullptr; });
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        Operation* op = ops_.find(ops_.tenant(index));
        if (op == nullptr || context_.catalogue.find(op->table) == nullptr) continue;
        const bool is_outdated = op->stage() == Stage::reading || op->stage() == Stage::writing
                                     ? op->term != context_.catalogue.term(TokenRange{op->token, op->token})
                                     : op->stage() == Stage::reading_segment && parts_.scans.is_outdated(*op);
        if (!is_outdated) continue;
        op->waits.note_since_last(turn, wire::WaitCause::ring);
        repeat_stage(turn, op->id);
    }
}

/// Starts the current stage over on the current ring, under a new ID so that earlier responses are not counted.
void Supervisor::repeat_stage(const port::Turn& turn, base::SlotId was) {
    if (auto renewed = renew_needs(context_, ops_.at(was)); !renewed) {
        lifecycle_.refuse(turn, was, renewed.error());
        return ops_.park(was);  // A refused write may still wait for its remaining replicas.
    }
    // A new ID discards the responses to the previous attempt, but a slow leader's response may still be wanted. No
    // leader is asked twice under one ID, because a second attempt follows a pause, in which none is awaited.
    const bool awaits_leader = ops_.at(was).stage() == Stage::with_leader && ops_.at(was).awaits_replicas();
    const base::SlotId id = awaits_leader ? was : ops_.rename(was);
    Operation& op = ops_.at(id);
    op.epoch_wait.until = port::never;
    if (op.stage() == Stage::writing) {
        // A single-node cluster keeps no copy of the entry in the operation, so the entry is looked up again.
        if (!parts_.writes.repeat(turn, op)) parts_.plans.resend(turn, op);
    } else if (op.stage() == Stage::reading) {
        parts_.reads.begin(turn, op);
    } else if (op.stage() == Stage::reading_segment) {
        parts_.scans.read_segment(turn, op);
    } else if (op.stage() == Stage::forwarded || op.stage() == Stage::with_leader) {
        lifecycle_.proceed(turn, id);
    }
    ops_.park(id);
}

void Supervisor::report_unanswered(const port::Turn& turn, const Operation& op) {
    for (const ReplicaRequest& ask : op.asks) {
        if (!ask.is_waiting() || ask.target.node == context_.catalogue.self()) continue;
        const Duration waited = turn.now.steady - ask.sent;
        const bool is_read =
            op.stage() == Stage::reading || op.stage() == Stage::deciding || op.stage() == Stage::reading_segment;
        // Record the wait so far as a latency sample, because otherwise only fast responses would be measured. Skip a
        // replica that has sent nothing since the request, because a hung node would inflate the speculation delay.
        if (is_read && ask.sent <= context_.members.heard(ask.target.node))
            ops_.timings().replica(op.table, Operations::read_kind(op), waited);
        // Without this, no node would ever be found silent if all clients give up before `silent_after`.
        if (silent_after <= waited + waited) unanswered_.note(ask.target.node, turn.now.steady);
        // A timeout counts against the replica only after `silent_after`, since the client's deadline may be short.
        if (op.deadline <= turn.now.steady && silent_after <= waited)
            context_.members.data_path(ask.target.node, false, Duration{0}, turn.now);
    }
}

}  // namespace ashlar::request
