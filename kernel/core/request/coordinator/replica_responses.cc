// Coordinator: responses of replicas, what to do about slow and lost ones, and the end of a request.
#include <algorithm>

#include "request/coordinator/coordinator.h"
#include "request/coordinator/request_errors.h"

namespace ashlar::request {

void Coordinator::hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage != Stage::reading || op->reading.done) return;
    ops_.note_response_time(turn, *op, from);
    if (tables::EpochFence::held(answer.fault) && ops_.wait_for_epoch(turn, id)) return;
    LocalReadResult read{answer.fault.none(), {}, answer.entry, answer.complete, answer.digest, answer.returned};
    if (!read.ok) read.error = ops_.told_by(from, answer.fault.error());
    take_read(turn, id, from, read);
    ops_.park(id);
}

void Coordinator::hear(const port::Turn& turn, NodeId from, const wire::WriteResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    if (op == nullptr || op->stage != Stage::writing) return;
    ops_.note_response_time(turn, *op, from);
    if (tables::EpochFence::held(answer.fault) && ops_.wait_for_epoch(turn, id)) return;
    LocalWriteResult written{answer.fault.none(), {}, answer.synced};
    if (!written.ok) written.error = ops_.told_by(from, answer.fault.error());
    take_write(turn, id, from, written);
}

void Coordinator::lost(const port::Turn& turn, NodeId peer) {
    forwarder_.drop_unstarted(peer);
    Error error = fail(Code::unavailable, "the connection to a replica of the key was lost");
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        base::SlotId id = ops_.tenant(index);
        Operation* op = ops_.find(id);
        if (op == nullptr || op->awaited(peer) == nullptr) continue;
        if (op->stage == Stage::reading && !op->reading.done) {
            take_read(turn, id, peer, LocalReadResult{false, error, {}, true, 0});
            ops_.park(id);
        } else if (op->stage == Stage::writing) {
            take_write(turn, id, peer, LocalWriteResult{false, error, false});
        } else if (op->stage == Stage::reading_segment) {
            scans_.lost(turn, id, peer, error);
        } else if (op->stage == Stage::forwarded) {
            forwarder_.lost(turn, id, peer);
        } else if (op->stage == Stage::with_leader) {
            serial_.lost(turn, id);
        }
    }
}

/// A replica is slow to answer a read: asks another, too. The slow one's answer still counts when it comes.
void Coordinator::speculate(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    // Refuse it now: pump() would look at it again at once, for ever.
    if (context_.catalogue.find(op.table) == nullptr) return refuse(turn, id, table_dropped());
    for (ReplicaRequest& ask : op.asks) {
        if (ask.state != ReplicaRequest::State::waiting || ask.settled) continue;
        ask.settled = true;
        counters_.speculations.add();
        // Prefer one of the same data centre: the level may not count others.
        auto spare = std::find_if(op.candidates.begin(), op.candidates.end(), [&](const tables::Target& candidate) {
            return context_.health.near(candidate.node, ask.target.node);
        });
        if (spare == op.candidates.end()) spare = op.candidates.begin();
        tables::Target target = *spare;
        op.candidates.erase(spare);
        if (op.stage == Stage::reading_segment) {
            scans_.speculate(turn, id, target);
        } else if (auto answer = reads_.ask(turn, op, target)) {
            take_read(turn, id, target.node, *answer);
        }
        return;
    }
}

/// A replica has not answered for `silent_after`: goes on without it, if there is a way.
void Coordinator::pass_by_silent(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    ReplicaRequest* ask = ops_.next_silent(op);
    if (ask == nullptr || turn.now.steady < ask->sent + silent_after) return;
    if (op.stage == Stage::writing) {
        writes_.write_directly(turn, op, {});
        return conclude_write(turn, id);
    }
    const NodeId silent = ask->target.node;
    members_.data_path(silent, false, Duration{0}, turn.now);
    if (op.stage == Stage::forwarded) {
        ask->settled = true;
        forwarder_.ask_next_owner(turn, id);
    } else if (op.makes_do() || context_.catalogue.find(op.table) == nullptr) {
        take_read(turn, id, silent,
                  LocalReadResult{false, fail(Code::unavailable, "a replica is not responding"), {}, true, 0});
    } else {
        // park() then finds that a stand-in can be asked at once. The silent one's answer still counts.
        ask->settled = !reads_.add_stand_in(op, ask->target);
    }
}

/// A replica knew another epoch: repeats the present stage on the present ring.
void Coordinator::ask_again(const port::Turn& turn, base::SlotId was) {
    if (auto renewed = ops_.renew_needs(ops_.at(was)); !renewed) {
        refuse(turn, was, renewed.error());
        return ops_.park(was);  // a refused write may still wait for its last replicas
    }
    const base::SlotId id = ops_.rename(was);
    Operation& op = ops_.at(id);
    op.epoch_wait.until = port::never;
    ask_anew(turn, id);
    ops_.park(id);
}

void Coordinator::ring_changed(const port::Turn& turn) {
    // What a late answer adds after this goes with the next epoch.
    ops_.timings().forget([this](TableId table) { return context_.catalogue.find(table) == nullptr; });
    for (std::uint32_t index = 0; index < ops_.slots(); ++index) {
        const base::SlotId id = ops_.tenant(index);
        const Operation* op = ops_.find(id);
        if (op == nullptr || op->answered || context_.catalogue.find(op->table) == nullptr) continue;
        const bool asks = op->stage == Stage::writing || (op->stage == Stage::reading && !op->reading.done);
        if (asks && op->term != context_.catalogue.term(TokenRange{op->token, op->token})) ask_again(turn, id);
        if (op->stage == Stage::reading_segment && scans_.is_outdated(*op)) ask_again(turn, id);
    }
}

void Coordinator::ask_anew(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    if (op.is_touching()) return ask_writes(turn, id, op.value);
    if (op.stage == Stage::writing && op.entry.empty()) {
        // While this node was alone it kept no second copy of the entry.
        op.writing.again = true;
        return find_held(turn, id);
    }
    if (op.stage == Stage::writing) {
        const Bytes entry = std::move(op.entry);
        return ask_writes(turn, id, entry);
    }
    if (op.stage == Stage::reading_segment) return scans_.read_segment(turn, id);
    if (op.stage == Stage::forwarded || op.stage == Stage::with_leader) return proceed(turn, id);
    if (op.stage == Stage::reading && !op.reading.done) ask_reads(turn, id);
}

/// A write stays until its last replica has answered, or its deadline.
void Coordinator::answered(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    ops_.release_key(id);
    ops_.mark_answered(op);
    op.epoch_wait.until = port::never;  // replicas that know another epoch get a hint
    op.batch = {};
    if (op.stage != Stage::writing || !op.writing.applied || !op.awaits_replicas()) return finish(turn, id);
    await_last_replicas(turn, id);
}

/// At most limits.requests_in_flight answered writes wait, so that a stalled replica does not fill the memory. Beyond
/// that the oldest ends early, which leaves a hint.
void Coordinator::await_last_replicas(const port::Turn& turn, base::SlotId id) {
    answered_first_.push_back(id);
    while (!answered_first_.empty()) {
        const base::SlotId oldest = answered_first_.front();
        if (ops_.find(oldest) != nullptr) {
            if (ops_.answered() <= context_.limits.requests_in_flight) return;
            finish(turn, oldest);
        }
        answered_first_.pop_front();
    }
}

void Coordinator::finish(const port::Turn& turn, base::SlotId id) {
    Operation& op = ops_.at(id);
    scans_.release(turn, op);
    forwarder_.release(op);
    writes_.keep_hints(turn, op);
    for (const ReplicaRequest& ask : op.asks) {
        // A short client deadline is no evidence that the replica is slow.
        bool waited = op.deadline <= turn.now.steady && silent_after <= turn.now.steady - ask.sent;
        const bool silent = ask.state == ReplicaRequest::State::waiting && ask.target.node != context_.catalogue.self();
        // It took at least so long. Without these, only quick answers would count. One that has said nothing at all
        // since may hang: if that counted, each of its reads would wait longer than the one before.
        if (silent && (op.stage == Stage::reading || op.stage == Stage::reading_segment) &&
            ask.sent <= members_.heard(ask.target.node))
            ops_.timings().replica(op.table, Operations::read_kind(op), turn.now.steady - ask.sent);
        if (silent && waited) members_.data_path(ask.target.node, false, Duration{0}, turn.now);
    }
    ops_.end(id);
}

}  // namespace ashlar::request
