// The part of Machine that injects bugs, mostly into rebalancing, by changing what a node receives, sends and stores.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "access/guard.h"
#include "kit/machine_word.h"
#include "kit/setting_text.h"
#include "kit/text.h"
#include "machine.h"
#include "place_replicas.h"
#include "port/machine.h"
#include "ring/machines.h"

namespace ashlar::sim {
namespace {

const port::RingSpan& span_at(const port::RingMove& move, Token token) {
    const port::RingSpan* found = &move.spans.front();
    for (const port::RingSpan& span : move.spans)
        if (span.first <= token) found = &span;
    return *found;
}

/// Raises a request's epoch, `asked`, to the epoch that the token's partition requires. Returns whether `asked`
/// changed.
bool raise(Epoch& asked, const ledger::Agreed& agreed, Token token) {
    const Epoch term = agreed.move.any() ? span_at(agreed.move, token).term : agreed.epoch();
    if (term <= asked) return false;
    asked = term;
    return true;
}

}  // namespace

void Machine::bend(wire::Message& message) {
    const ledger::Agreed& agreed = ledger_->state().agreed;
    switch (recipe_.sabotage) {
        case Sabotage::answer_older_term:
            if (auto* ask = std::get_if<wire::ReadRequest>(&message); ask && raise(ask->epoch, agreed, ask->key.token))
                outdated_.insert(ask->ref.value);
            if (auto* ask = std::get_if<wire::WriteRequest>(&message)) raise(ask->epoch, agreed, ask->key.token);
            if (auto* ask = std::get_if<wire::ForwardRequest>(&message)) raise(ask->epoch, agreed, ask->key.token);
            return;
        case Sabotage::switch_unproven:
            if (auto* delta = std::get_if<wire::GossipDelta>(&message))
                for (wire::RosterEntry& entry : delta->entries) entry.joint_proven = entry.epoch;
            return;
        case Sabotage::compare_only_new:
            if (auto* delta = std::get_if<wire::GossipDelta>(&message); delta && agreed.move.any())
                for (wire::RosterEntry& entry : delta->entries)
                    if (agreed.move.former.back().ring.member(entry.node) != nullptr) entry.joint_proven = entry.epoch;
            return;
        case Sabotage::release_early:
            // Pretend that every peer already knows the next three epochs, even if it is cut off and cannot learn them.
            if (auto* delta = std::get_if<wire::GossipDelta>(&message))
                for (wire::RosterEntry& entry : delta->entries)
                    if (entry.epoch.value != 0) entry.epoch = std::max(entry.epoch, Epoch{agreed.epoch().value + 3});
            return;
        case Sabotage::prove_unequal:
            if (auto* answer = std::get_if<wire::GroupResponse>(&message); answer && answer->fault.none()) {
                answer->equal = true;
                answer->sums.clear();
            }
            return;
        case Sabotage::forget_machines:
            if (auto* delta = std::get_if<wire::GossipDelta>(&message))
                for (wire::RosterEntry& entry : delta->entries) entry.machine.clear();
            return;
        case Sabotage::count_returned:
            if (auto* answer = std::get_if<wire::HintsResponse>(&message)) answer->none = true;
            return;
        case Sabotage::overwrite_unread:
            if (auto* answer = std::get_if<wire::ReadResponse>(&message); answer && unread_.erase(answer->ref.value)) {
                answer->entry = {};
                answer->digest = 0;
            }
            return;
        case Sabotage::trust_missing_data:
            if (auto* delta = std::get_if<wire::GossipDelta>(&message))
                for (wire::RosterEntry& entry : delta->entries) {
                    entry.refilling_milli = entry.filling_milli = 0;
                    entry.joint_proven = entry.epoch;
                }
            if (auto* answer = std::get_if<wire::ReadResponse>(&message)) answer->complete = true;
            return;
        default:
            return;
    }
}

/// Alters an outgoing message for two injected bugs. One makes the reply to a read from an old epoch claim that the
/// replica has all data. For the other, the reads that precede an overwrite are recorded, so that their results can be
/// hidden.
const wire::Message& Machine::bend_answer(const wire::Message& message, wire::Message& room) {
    if (const auto* ask = std::get_if<wire::ReadRequest>(&message); ask && skips_read_) unread_.insert(ask->ref.value);
    const auto* answer = std::get_if<wire::ReadResponse>(&message);
    if (answer == nullptr || outdated_.erase(answer->ref.value) == 0) return message;
    room = message;
    std::get<wire::ReadResponse>(room).complete = answer->fault.none();
    return room;
}

/// Whether the key's partition is moving, and the node is one of its new replicas but not one of the old ones.
bool Machine::is_next_owner(NodeId node, const EntryKey& key) const {
    const ledger::Agreed& agreed = ledger_->state().agreed;
    const port::RingMove& move = agreed.move;
    const auto table = std::ranges::find(agreed.tables, key.table, &port::Table::id);
    if (!move.any() || table == agreed.tables.end() || span_at(move, key.token).layout == move.former.size())
        return false;
    const auto owns = [&](const Ring& ring, const std::string& named) {
        Walk walk;
        ring::place_replicas(replicator(named), ring, key.token, table->replication, walk);
        return std::ranges::count(walk.nodes.begin(), walk.nodes.begin() + walk.owners, node) != 0;
    };
    const port::FormerRing& former = move.former[span_at(move, key.token).layout];
    return owns(agreed.ring, agreed.replicator) && !owns(former.ring, former.replicator);
}

/// Injected bug: fakes a new replica's acknowledgement of a write. Returns true if the message must not be sent.
bool Machine::pretends_stored(const port::Peer& to, const wire::Message& message) {
    const bool skips = recipe_.sabotage == Sabotage::skip_next_owner;
    if (!skips && recipe_.sabotage != Sabotage::count_next_early) return false;
    const auto* write = std::get_if<wire::WriteRequest>(&message);
    if (write == nullptr || !is_next_owner(to.node, write->key)) return false;
    later(Duration{0}, [this, node = to.node, ref = write->ref] {
        wire::Message stored = wire::WriteResponse{ref, {}, true};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::link, &stored});
    });
    return skips;
}

void Machine::drop_early() {
    const ledger::Agreed& agreed = ledger_->state().agreed;
    const bool leaves = agreed.ring.member(self_.node) == nullptr;
    Retirement gone;
    gone.whole = recipe_.sabotage == Sabotage::drop_before_copied && leaves;
    if (recipe_.sabotage == Sabotage::purge_without_next) gone.forget_before = wall();
    if (!agreed.move.any() || (!gone.whole && gone.forget_before.us == 0)) return;
    for (const port::Table& table : agreed.tables) {
        gone.table = table.id;
        (void)engine_->retire(gone);
    }
}

void Machine::bend(port::Request& order) {
    skips_read_ = recipe_.sabotage == Sabotage::overwrite_unread && order.item.overwrite;
    bend_request_id(order.request, order.repeated);
    order.avoids_degraded = recipe_.sabotage == Sabotage::ignore_empty_fallback;
    if (recipe_.sabotage == Sabotage::touch_needs_own_disk && !writable()) order.item.touch = Duration{0};
    if (recipe_.sabotage != Sabotage::keep_old_rights || order.user == nullptr) return;
    const port::Table* table = access::table_named(agreed(), order.table);
    const kit::Rights right = order.call == port::Call::get ? kit::right::read : kit::right::write;
    const std::pair use{order.user->name(), order.call};
    if (table != nullptr && node_->guard().allows(*order.user, right, table)) let_in_.insert(use);
    if (let_in_.contains(use)) order.user = nullptr;
}

/// Injects the bugs that change the meaning of an admin call.
void Machine::bend(port::AdminRequest& order) {
    if (recipe_.sabotage == Sabotage::inherit_rights) {
        if (const auto* drop = order.call.as<port::DropTable>())
            if (const port::Table* table = access::table_named(agreed(), drop->name)) dropped_ = *table;
        if (auto* make = order.call.as<port::CreateTable>(); make != nullptr && make->table.named_only) {
            make->table.readers = dropped_.readers;
            make->table.writers = dropped_.writers;
        }
    }
    auto* change = order.call.as<server::ChangeRing>();
    if (change == nullptr) return;
    server::RingRequest& asked = change->ring;
    if (recipe_.sabotage == Sabotage::wait_for_dead)
        for (std::string& name : std::exchange(asked.dead, {})) asked.leave.push_back(std::move(name));
    if (recipe_.sabotage == Sabotage::leave_one_of_machine)
        for (std::string& word : asked.leave)
            for (const Member& member : agreed().ring.members)
                if (member.machine != 0 && member.machine == port::machine_number(kit::machine_in(word)))
                    word = kit::hex16(member.node.value);
    if (recipe_.sabotage == Sabotage::lose_silently) asked.allow.emplace_back("data-loss");
    const bool cancels = asked.action == server::RingRequest::Action::cancel && moves();
    if (recipe_.sabotage != Sabotage::cancel_tables || !cancels) return;
    for (const auto& [id, replication] : move().former.front().replication) {
        const auto table = std::ranges::find(agreed().tables, id, &port::Table::id);
        if (table == agreed().tables.end()) continue;
        const port::AdminRequest back{
            port::AlterTable{table->name, {{"replicas", kit::Form<Replication>::write(replication)}}}};
        later(seconds(1), [this, back] { administer(back, [](const OwnedAnswer&) {}); });
    }
}

bool Machine::owns_alone(NodeId node, const port::Table& table) const {
    Walk walk;
    return std::ranges::any_of(agreed().ring.claims, [&](const Claim& claim) {
        ring::place_replicas(replicator(agreed().replicator), agreed().ring, claim.first, table.replication, walk);
        return walk.owners == 1 && walk.nodes.front() == node;
    });
}

}  // namespace ashlar::sim
