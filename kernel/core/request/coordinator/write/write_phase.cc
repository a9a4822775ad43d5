#include "request/coordinator/write/write_phase.h"

#include <algorithm>

#include "request/coordinator/operation/replica_choice.h"
#include "request/coordinator/operation/request_errors.h"
#include "request/replica/send_queue_rules.h"

namespace ashlar::request {
namespace {

/// Whether a fallback node would not count in place of this remote replica, but could for one in its own data centre.
/// It then stays free in case such a replica fails, and the coordinator keeps the hint.
bool is_kept_free(const Quorum& quorum, const ring::Placement& placement, const tables::Target& fallback) {
    const View own = placement.datacentre_of(fallback.node);
    return own != placement.datacentre_of(fallback.absent) && !quorum.awaits({}) && quorum.awaits(own);
}

}  // namespace

void WritePhase::begin(const port::Turn& turn, Operation& op, View entry, Sequence built_on) {
    op.writing.built_on = built_on;
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return lifecycle_.refuse(turn, op.id, table_dropped());
    if (auto chosen = choose_targets(turn, op, *table, entry); !chosen)
        return lifecycle_.refuse(turn, op.id, chosen.error());
    // A node must store every version that it creates, so it writes its own copy first, and forwards the write to
    // another replica if that fails. A read that writes its result back creates none, and goes on without that copy.
    const auto kept = write_here(turn, op, entry);
    if (!kept && op.writes()) {
        if (!forwarder_.forward_after_own_failure(turn, op, kept.error().code))
            lifecycle_.refuse(turn, op.id, kept.error());
        return;
    }
    write_to_others(turn, op);
    if (!kept) replace_own_copy(turn, op, kept.error());
    if (context_.catalogue.topology().moves()) [[unlikely]]
        early_copies_.send(turn, op);
    conclude(turn, op);
}

bool WritePhase::repeat(const port::Turn& turn, Operation& op) {
    // A read that writes its result back has the entry as its value.
    const Bytes entry = op.writes() ? std::move(op.entry) : Bytes(op.value);
    if (!entry.empty()) begin(turn, op, entry, op.writing.built_on);
    return !entry.empty();
}

void WritePhase::confirm(const port::Turn& turn, Operation& op, Sequence sequence) {
    const tables::ServedTable& table = context_.catalogue.at(op.table);
    ops_.release_key(op);
    op.enter(Stage::writing);
    op.outcome.may_be_applied = true;
    begin_round(context_, op, op.write_needs, table, table.placement->writers(op.token),
                TokenRange{op.token, op.token});
    const NodeId self = context_.catalogue.self();
    op.quorum.ask(table.placement->datacentre_of(self), false);
    op.asks.push_back(ReplicaRequest{tables::Target{self, {}}, turn.now.steady});
    if (auto answer = replica_.confirm(turn, op.id, sequence, op.sync)) count_response(turn, op, self, *answer);
}

void WritePhase::hear(const port::Turn& turn, NodeId from, const wire::WriteResponse& answer) {
    Operation* op = ops_.find(ops_.id_of(answer.ref));
    if (op == nullptr || !op->is_writing() || !op->has_asked(from)) return;
    ops_.note_response_time(turn, *op, from, answer.waited);
    if (ops_.pauses_for(turn, *op, answer.fault)) return;
    LocalWriteResult written{answer.fault.none(), {}, answer.synced};
    if (!written.ok) written.error = ops_.with_node_name(from, answer.fault.error());
    count_response(turn, *op, from, written);
}

void WritePhase::count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalWriteResult& answer) {
    ReplicaRequest* ask = op.awaited(from);
    if (ask == nullptr) return;
    tables::Target target = ask->target;
    count(op, *ask, answer);
    if (!answer.ok && from != context_.catalogue.self()) {
        write_directly(turn, op, from);
        ask_fallback_node(turn, op, target);
    }
    // The fallback node that was asked in place of a failed one may stay silent too.
    if (!answer.ok) ops_.park(op.id);
    conclude(turn, op);
}

void WritePhase::send_unsent(const port::Turn& turn, Operation& op) {
    const std::size_t asked = op.asks.size();
    for (std::size_t i = 0; i < asked; ++i)
        if (op.asks[i].is_unsent && op.asks[i].state == ReplicaRequest::State::waiting) write_there(turn, op, i);
    conclude(turn, op);
}

void WritePhase::bypass_relays(const port::Turn& turn, Operation& op) {
    write_directly(turn, op, {});
    conclude(turn, op);
}

void WritePhase::pass_by(const port::Turn& turn, Operation& op, tables::Target silent) {
    const tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table != nullptr && op.quorum.awaits(datacentre_of(*table, silent))) ask_fallback_node(turn, op, silent);
    conclude(turn, op);
}

void WritePhase::conclude(const port::Turn& turn, Operation& op) {
    if (op.stage() == Stage::completing) {
        if (!op.awaits_replicas()) lifecycle_.finish(turn, op.id);
    } else if (op.quorum.enough()) {
        std::uint32_t acknowledged = 0;
        for (const ReplicaRequest& ask : op.asks) acknowledged += ask.state == ReplicaRequest::State::yes ? 1 : 0;
        kit::invariant(acknowledged == op.quorum.achieved().answered,
                       "a write quorum counts exactly the replicas that acknowledged the write");
        replies_.send_written(turn, op);
        lifecycle_.answered(turn, op.id);
    } else if (op.quorum.impossible({})) {
        lifecycle_.fail_round(turn, op, too_few(op, "accepted the write"));
    }
}

/// Counts a large entry against the budget. A write that may already have been applied is never stopped by that.
Result<void> WritePhase::claim_memory(Operation& op, View entry) {
    // The write's own value was counted when the write was admitted.
    if (entry.size() <= op.value.size() + MemoryPools::small_write_bytes || op.outcome.may_be_applied) return {};
    if (context_.memory.reserve_entry(op.large_claim, op.gathered.size() + entry.size())) return {};
    return too_many_large_entries();
}

Result<void> WritePhase::choose_targets(const port::Turn& turn, Operation& op, tables::ServedTable& table, View entry) {
    op.enter(Stage::writing);
    const Walk& walk = table.placement->writers(op.token);
    begin_round(context_, op, op.write_needs, table, walk, TokenRange{op.token, op.token});
    table.orders->as_of(context_.members.changes());
    for (const tables::Target& target : table.orders->writers(walk, context_.catalogue.self(), context_.health)) {
        if (!target.owner() && is_kept_free(op.quorum, *table.placement, target)) continue;
        op.asks.push_back(ReplicaRequest{target, turn.now.steady});
        op.quorum.ask(datacentre_of(table, target), !target.owner(), sides_of(table, op, target));
    }
    op.candidates.clear();
    // The entry is copied even if too few replicas are up. An attempt under the previous ring may have reached some
    // replicas, and the others then need hints.
    if (context_.catalogue.ring()->members.size() > 1 || op.asks.size() > 1) {
        if (auto claimed = claim_memory(op, entry); !claimed) {
            op.asks.clear();
            return claimed;
        }
        op.entry.assign(entry);
    }
    op.trouble = {};
    if (!op.quorum.impossible({})) return {};
    op.asks.clear();
    return too_few(op, {});
}

Result<void> WritePhase::write_here(const port::Turn& turn, Operation& op, View entry) {
    const NodeId self = context_.catalogue.self();
    const auto own = std::find_if(op.asks.begin(), op.asks.end(),
                                  [self](const ReplicaRequest& ask) { return ask.target.node == self; });
    if (own == op.asks.end()) return {};
    return write_at(turn, op, static_cast<std::size_t>(own - op.asks.begin()), entry);
}

/// `place` is the index of this node's own request in `op.asks`.
Result<void> WritePhase::write_at(const port::Turn& turn, Operation& op, std::size_t place, View entry) {
    EntryKey key{op.token, op.table, op.key};
    context_.catalogue.loads().write(key, entry.size());
    // If this node is a fallback node, it also stores a hint.
    auto answer =
        replica_.write(turn, LocalWrite{op.id, key, entry, op.sync, op.asks[place].target.absent, op.writing.built_on});
    if (answer && !answer->ok) return answer->error;
    op.outcome.may_be_applied = true;
    // Only a client's request ID is remembered, because clients never retry with an ID that a node generated.
    if (op.has_client_id())
        context_.requests.coordinated.add(
            name_of(op),
            {replica_.applied(), op.outcome.made, op.reply_context, op.outcome.found, op.stamp, content_of(op)},
            turn.now.steady);
    ops_.release_key(op);
    if (answer) count(op, op.asks[place], *answer);
    return {};
}

void WritePhase::replace_own_copy(const port::Turn& turn, Operation& op, const Error& why) {
    ReplicaRequest* own = op.awaited(context_.catalogue.self());
    if (own == nullptr) return;
    const tables::Target target = own->target;
    count(op, *own, LocalWriteResult{false, why, false});
    ask_fallback_node(turn, op, target);
}

wire::WriteRequest WritePhase::to_message(const port::Turn& turn, const Operation& op,
                                          const tables::Target& target) const {
    wire::WriteRequest ask;
    ask.ref = ops_.ref_of(op.id);
    ask.epoch = op.term;
    ask.key = EntryKey{op.token, op.table, op.key};
    ask.entry = op.entry;
    ask.sync = op.sync;
    ask.absent = target.absent;
    ask.left = op.deadline - turn.now.steady;
    return ask;
}

void WritePhase::write_there(const port::Turn& turn, Operation& op, std::size_t place) {
    const tables::Target target = op.asks[place].target;
    op.asks[place].is_unsent = false;
    if (ops_.send(turn, target.node, to_message(turn, op, target))) {
        op.outcome.may_be_applied = true;
        if (!context_.health.near(target.node, context_.catalogue.self())) far_copies_.add();
        return;
    }
    // A bulky entry waits for the queue to drain, but leaves half of its time for a fallback node.
    const Instant now = turn.now.steady;
    if (op.entry.size() > bulky_entry_bytes && context_.health.state(target.node) == PeerState::alive &&
        now - op.asks[place].sent < op.deadline - now) {
        constexpr Duration pause = milliseconds(10);
        op.asks[place].is_unsent = true;
        op.send_at = now + pause;
        return ops_.park(op.id);
    }
    count(op, op.asks[place], LocalWriteResult{false, not_asked(), false});
    ask_fallback_node(turn, op, target);
}

/// Asks the next fallback node to store a hint for a replica that did not store the write.
void WritePhase::ask_fallback_node(const port::Turn& turn, Operation& op, const tables::Target& failed) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    if (table == nullptr) return;
    std::vector<NodeId> asked;
    for (const ReplicaRequest& ask : op.asks) asked.push_back(ask.target.node);
    NodeId owner = failed.owner() ? failed.node : failed.absent;
    tables::Target next = tables::next_stand_in(table->placement->writers(op.token), owner, context_.health, asked);
    if (next.node.value == 0) return;
    if (is_kept_free(op.quorum, *table->placement, next)) return;
    op.asks.push_back(ReplicaRequest{next, turn.now.steady});
    op.quorum.ask(datacentre_of(*table, next), true, sides_of(*table, op, next));
    std::size_t place = op.asks.size() - 1;
    if (next.node != context_.catalogue.self()) return write_there(turn, op, place);
    if (auto kept = write_at(turn, op, place, op.entry); !kept)
        count(op, op.asks[place], LocalWriteResult{false, kept.error(), false});
}

void WritePhase::count(Operation& op, ReplicaRequest& ask, const LocalWriteResult& answer) {
    tables::ServedTable* table = context_.catalogue.find(op.table);
    View datacentre = table == nullptr ? View{} : datacentre_of(*table, ask.target);
    ask.state = answer.ok ? ReplicaRequest::State::yes : ReplicaRequest::State::no;
    if (!answer.ok) op.trouble = answer.error;
    const ring::Sides sides = table == nullptr ? ring::both_sides : sides_of(*table, op, ask.target);
    op.quorum.add(Quorum::Answer{answer.ok, ask.target.owner(), answer.synced, !ask.target.owner(), datacentre, sides});
}

void WritePhase::keep_hints(const port::Turn& turn, const Operation& op) {
    const NodeId self = context_.catalogue.self();
    for (NodeId owner : without_write(context_, op, true)) {
        // The hint can refer to this node's own copy only if this node is still a replica and has stored the write.
        const Walk& walk = context_.catalogue.at(op.table).placement->writers(op.token);
        const bool here = tables::is_owner(walk, self) &&
                          std::any_of(op.asks.begin(), op.asks.end(), [self](const ReplicaRequest& ask) {
                              return ask.target.node == self && ask.state != ReplicaRequest::State::no;
                          });
        hints_.store(owner, EntryKey{op.token, op.table, op.key}, op.entry, here);
        syncs_.note(turn, Sync::interval);
    }
}

}  // namespace ashlar::request
