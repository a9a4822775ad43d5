#include "request/coordinator/forward/forwarder.h"

#include <algorithm>

#include "kit/text.h"
#include "request/coordinator/forward/forward_messages.h"
#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/coordinator/operation/silence.h"

namespace ashlar::request {
namespace {

/// Returns the nodes that are up and may coordinate a write, best first: replicas before fallback nodes, healthy before
/// suspect, and near before far. `local` limits them to this data centre, as a local consistency level requires.
std::vector<tables::Target> coordinators(const Walk& walk, NodeId self, const tables::Health& health, bool local) {
    std::vector<tables::Target> out;
    auto add = [&](std::size_t begin, std::size_t end, bool healthy, bool near) {
        for (std::size_t i = begin; i < end; ++i) {
            PeerState state = health.state(walk.nodes[i]);
            if (state == PeerState::down || (state == PeerState::alive) != healthy) continue;
            if (health.near(walk.nodes[i], self) == near) out.push_back(tables::Target{walk.nodes[i], {}});
        }
    };
    for (bool owners : {true, false}) {
        std::size_t begin = owners ? 0 : walk.owners;
        std::size_t end = owners ? walk.owners : walk.nodes.size();
        for (bool healthy : {true, false}) {
            add(begin, end, healthy, true);
            if (!local) add(begin, end, healthy, false);
        }
    }
    return out;
}

bool is_local(const Consistency& consistency) {
    return consistency.level == Level::local_one || consistency.level == Level::local_quorum;
}

/// Returns the replicas that could coordinate the write in place of this node, best first.
std::vector<tables::Target> other_replicas(const CoordinatorContext& context, const Operation& op,
                                           const tables::ServedTable& table) {
    const Walk& walk = table.placement->walk(op.token);
    const NodeId self = context.catalogue.self();
    std::vector<tables::Target> out = coordinators(walk, self, context.health, is_local(op.write_level));
    std::erase_if(out, [&](const auto& target) { return target.node == self || !tables::is_owner(walk, target.node); });
    return out;
}

/// Returns the end of an error message that says why a fallback node must not coordinate this write, or an empty
/// string if it may.
View why_only_replicas_coordinate(const Operation& op, const tables::ServedTable& table) {
    // A fallback node drops its copy once it has delivered the hint, so it could give two versions the same number.
    if (table.rules.numbers_per_key)
        return ": the table's conflict resolver needs a replica of the key to number a new version";
    // A write with its own timestamp, as in a restore, must not replace a newer value, which only a replica can check.
    // Under last-write-wins the timestamps decide, so any node may coordinate.
    if (op.is_restore() && !table.rules.is_last_write_wins)
        return ": a write that sets written_us must be coordinated by a replica of the key";
    return {};
}

/// Whether the error is specific to one node, so that another coordinator may succeed.
bool may_be_done_elsewhere(Code code) {
    switch (code) {
        case Code::unavailable:
        case Code::overloaded:
        case Code::closed:
        case Code::no_space:
            return true;
        default:
            return false;
    }
}

/// Whether another node may be able to coordinate a write that one node has declined.
bool concerns_only_sender(tables::Catalogue& catalogue, const Operation& op, const wire::Fault& fault) {
    const auto code = static_cast<Code>(fault.code);
    if (code != Code::no_space) return may_be_done_elsewhere(code) || tables::EpochFence::held(fault);
    // A quota applies to every node, unlike a full disk. A node of 0.15.0 gives no reason, so the table is checked too.
    const tables::ServedTable* table = catalogue.find(op.table);
    const bool is_over_quota = !op.is_remove() && table != nullptr && catalogue.usage().is_full(*table->table);
    return fault.reason != wire::Reason::quota_exceeded && !is_over_quota;
}

}  // namespace

bool Forwarder::forward(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    if (!op.writes() || came_from_peer(op)) return false;
    const Walk& walk = table.placement->walk(op.token);
    if (tables::is_owner(walk, context_.catalogue.self())) return false;
    if (op.forwarding.given() && states_.at(op.forwarding).is_taken_back) return false;
    op.candidates = coordinators(walk, context_.catalogue.self(), context_.health, is_local(op.write_level));
    const View needs_replica = why_only_replicas_coordinate(op, table);
    if (!needs_replica.empty())
        std::erase_if(op.candidates, [&](const auto& target) { return !tables::is_owner(walk, target.node); });
    if (!op.candidates.empty() && op.candidates.front().node == context_.catalogue.self()) return false;
    if (!begin(turn, op, table))
        lifecycle_.refuse(
            turn, op.id,
            fail(Code::unavailable, kit::text("no reachable node can coordinate this write", needs_replica)));
    return true;
}

bool Forwarder::forward_after_own_failure(const port::Turn& turn, Operation& op, Code why) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (came_from_peer(op) || op.outcome.may_be_applied || table == nullptr || !may_be_done_elsewhere(why))
        return false;
    // A replica that has not received the first attempt of a CRDT operation would apply it a second time.
    if (op.retry.seen_by_replica && op.is_crdt_operation) {
        // The client is told of the first attempt. This one has sent nothing, so it needs neither responses nor hints.
        op.outcome.may_be_applied = true;
        op.asks.clear();
        op.entry.clear();
        return false;
    }
    op.candidates = other_replicas(context_, op, *table);
    if (op.candidates.empty()) return false;
    ops_.release_key(op);
    if (!begin(turn, op, *table)) return false;
    ops_.park(op.id);
    return true;
}

bool Forwarder::begin(const port::Turn& turn, Operation& op, const tables::ServedTable& table) {
    op.enter(Stage::forwarded);
    if (!op.forwarding.given()) op.forwarding = states_.take();
    generate_request_id(op);
    if (table.rules.is_last_write_wins) op.stamp = context_.stamps.next(turn.now.wall, op.stamp);
    begin_round(context_, op, op.write_needs, table, table.placement->walk(op.token), TokenRange{op.token, op.token});
    return ask_next(turn, op);
}

/// Generates a request ID for a write without one, so that another replica can find the write if its coordinator dies.
/// The random `run_id_` makes the ID unique. CRDT operations get none, since the value would store every ID.
void Forwarder::generate_request_id(Operation& op) {
    if (op.request.given() || op.is_crdt_operation) return;
    const std::uint64_t number = ++ids_generated_;
    for (std::size_t i = 0; i < 8; ++i) op.request.bytes[i] = static_cast<std::uint8_t>(run_id_ >> (8 * i));
    for (std::size_t i = 0; i < 5; ++i) op.request.bytes[8 + i] = static_cast<std::uint8_t>(number >> (8 * i));
    std::ranges::copy(drawn_mark, op.request.bytes.end() - drawn_mark.size());
    op.retry.has_generated_id = true;
}

/// Sends the write to the next reachable candidate, or returns false if there is none. Before a coordinator is chosen,
/// the candidate is asked whether it is ready. Afterwards, it is asked only to replicate a copy that it already has.
/// This node is a candidate too, at its place among the fallback nodes.
bool Forwarder::ask_next(const port::Turn& turn, Operation& op) {
    wire::ForwardRequest ask = to_message(op);
    ask.ref = ops_.ref_of(op.id);
    ask.epoch = op.term;
    ask.again = coordinator_of(op).value != 0;
    ask.waits = !ask.again;
    ask.left = op.deadline - turn.now.steady;
    while (!op.candidates.empty()) {
        const tables::Target target = op.candidates.front();
        op.candidates.erase(op.candidates.begin());
        if (target.node == context_.catalogue.self()) {
            if (!ask.again && op.counts_fallback_nodes()) return take_back(op), true;
            continue;
        }
        if (!ops_.send(turn, target.node, ask)) continue;
        op.asks.push_back(ReplicaRequest{target, turn.now.steady});
        op.asks.back().finishes = ask.again;
        op.quorum.drop_requirements();  // The chosen coordinator counts the replicas' responses.
        forwards_.add();
        return true;
    }
    return false;
}

/// Lets this node coordinate the write as a fallback node. That is safe because no other node has been told to start.
void Forwarder::take_back(Operation& op) {
    states_.at(op.forwarding).is_taken_back = true;
    op.asks.clear();
    op.candidates.clear();
    op.epoch_wait.until = port::never;
    op.enter(Stage::queued);
    ops_.make_ready(op.id);
}

/// Continues after a node has failed. Returns false if no node is left that could respond.
bool Forwarder::try_others(const port::Turn& turn, Operation& op) {
    if (!op.awaits_replicas()) return ask_next(turn, op);
    if (op.awaits_only_silent()) pass_by(turn, op);
    return true;
}

/// Makes `node` the write's only coordinator. Other replicas may then only replicate a copy that they have received.
void Forwarder::choose(const port::Turn& turn, Operation& op, NodeId node) {
    coordinator_of(op) = node;
    op.outcome.may_be_applied = true;
    op.candidates.clear();
    // Another candidate's epoch is no longer a reason to start over.
    op.epoch_wait.until = port::never;
    op.epoch_wait.has_passed_by = false;
    for (ReplicaRequest& ask : op.asks)
        if (ask.target.node != node) ask.state = ReplicaRequest::State::no;
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr || !op.request.given()) return;
    // Only the coordinator of a CRDT operation remembers its ID, and a retry may get another coordinator.
    if (op.is_crdt_operation) context_.requests.forwarded.add(name_of(op), {}, turn.now.steady);
    op.candidates = other_replicas(context_, op, *table);
    std::erase_if(op.candidates, [node](const tables::Target& target) { return target.node == node; });
}

/// Undoes choose() after the chosen node has definitely not applied the write, so that another node can be chosen.
void Forwarder::unchoose(Operation& op) {
    coordinator_of(op) = {};
    op.outcome.may_be_applied = false;
    std::erase_if(op.candidates, [&op](const tables::Target& target) {
        return std::any_of(op.asks.begin(), op.asks.end(),
                           [&target](const ReplicaRequest& ask) { return ask.target.node == target.node; });
    });
}

void Forwarder::hear(const port::Turn& turn, NodeId from, const wire::ForwardReady& ready) {
    const base::SlotId id = ops_.id_of(ready.ref);
    Operation* op = ops_.find(id);
    ReplicaRequest* ask = op == nullptr || op->stage() != Stage::forwarded ? nullptr : op->awaited(from);
    // Ignore a late "ready" from a node that has since been sent a second request, to replicate an existing copy. If
    // that node became the coordinator, its response to the second request would be mistaken for the write's result.
    if (ask == nullptr || ask->finishes || coordinator_of(*op).value != 0) return;
    ops_.note_wait(turn, *op, *ask, ready.waited);
    if (ops_.send(turn, from, wire::ForwardStart{ready.ref, ready.there})) {
        ask->sent = turn.now.steady;
        ask->is_covered = false;
        ask->delay = ReplicaRequest::Delay::timely;
        choose(turn, *op, from);
        return ops_.park(id);
    }
    lost(turn, *op, from);
}

/// A fallback node is asked only if the replicas seem to be gone. If they are merely slow, it would wait for them too.
void Forwarder::pass_by(const port::Turn& turn, Operation& op) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (op.candidates.empty() || table == nullptr) return;
    if (!tables::is_owner(table->placement->walk(op.token), op.candidates.front().node)) {
        if (!op.counts_fallback_nodes()) return;
        bool waits = false;
        for (ReplicaRequest& ask : op.asks) {
            if (!ask.is_waiting() || write_gives_up_at(ask) <= turn.now.steady ||
                seems_gone(context_.members, ask.target.node, turn.now.steady))
                continue;
            ask.is_covered = false;  // Supervisor calls again when the time for this node is up.
            waits = true;
        }
        if (waits) return;
    }
    (void)ask_next(turn, op);
}

void Forwarder::lost(const port::Turn& turn, Operation& op, NodeId node) {
    kit::existing(op.awaited(node), "only an unanswered request can be lost").state = ReplicaRequest::State::no;
    if (try_others(turn, op)) return ops_.park(op.id);
    lifecycle_.fail_round(turn, op, fail(Code::unavailable, "the connection to the coordinator of the write was lost"));
}

void Forwarder::hear(const port::Turn& turn, NodeId from, const wire::ForwardResponse& answer) {
    const base::SlotId id = ops_.id_of(answer.ref);
    Operation* op = ops_.find(id);
    ReplicaRequest* ask = op == nullptr || op->stage() != Stage::forwarded ? nullptr : op->awaited(from);
    if (ask == nullptr) return;
    ops_.note_wait(turn, *op, *ask, answer.waited);
    // If the node was reported as silent, tell the failure detector that it has responded after all.
    if (ask->is_silent()) context_.members.data_path(from, true, turn.now.steady - ask->sent, turn.now);
    ask->state = answer.fault.none() ? ReplicaRequest::State::yes : ReplicaRequest::State::no;
    // A node that was asked only to replicate an existing copy has failed, but the coordinator may still succeed.
    if (const NodeId chosen = coordinator_of(*op); !answer.fault.none() && chosen.value != 0 && chosen != from) {
        if (ask_next(turn, *op) || op->awaits_replicas()) return ops_.park(id);
        return lifecycle_.refuse(turn, id, fail(Code::unavailable, "the coordinator of the write cannot be reached"));
    }
    const bool is_declined = !answer.fault.none() && answer.landed != wire::Landed::maybe;
    if (is_declined) unchoose(*op);
    if (is_declined && ops_.pauses_for(turn, *op, answer.fault)) return;
    const bool suits_others = is_declined && concerns_only_sender(context_.catalogue, *op, answer.fault);
    if (suits_others && try_others(turn, *op)) return ops_.park(id);
    op->quorum.report(achieved_of(answer));
    if (suits_others) return lifecycle_.fail_round(turn, *op, rejection_of(answer));
    if (!answer.fault.none()) return lifecycle_.refuse(turn, id, rejection_of(answer));
    port::Reply reply = reply_of(answer);
    lifecycle_.deliver(turn, id, reply);
}

}  // namespace ashlar::request
