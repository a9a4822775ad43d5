#include "node/address_book.h"

#include <algorithm>
#include <optional>

#include "node/remembered_identity.h"

namespace ashlar::node {

std::vector<std::string> AddressBook::seeds(std::vector<std::string> configured, const ledger::State& state) {
    for (const ledger::Address& address : state.addresses)
        if (std::find(configured.begin(), configured.end(), address.background_at) == configured.end())
            configured.push_back(address.background_at);
    return configured;
}

bool AddressBook::hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message) const {
    const wire::RosterEntry* asker = asks_for_its_past(from, message);
    if (asker == nullptr || from.node == changes_.state().node) return false;
    // Include the latest heartbeat. If it keeps rising, the asker knows that another process runs with its identity.
    std::optional<wire::RosterEntry> known;
    if (const wire::RosterEntry* entry = members_.entry(from.node)) {
        known = *entry;
        known->heartbeat = members_.heartbeat(from.node);
    }
    turn.effects.send(
        port::Peer{from.node, asker->background_at}, port::Channel::background,
        remembered(changes_.state(), known ? &*known : nullptr, *asker, members_.self(), last_contact(from.node)));
    return true;
}

/// Returns the current record of each other member. If gossip has no entry for a member, its stored record is kept.
std::vector<ledger::Address> AddressBook::known(const Ring& ring) const {
    std::vector<ledger::Address> out;
    const std::vector<ledger::Address>& held = changes_.state().addresses;
    for (const Member& member : ring.members) {
        if (member.node == changes_.state().node) continue;
        const wire::RosterEntry* entry = members_.entry(member.node);
        auto old = std::ranges::lower_bound(held, member.node, {}, &ledger::Address::node);
        if (old != held.end() && old->node != member.node) old = held.end();
        if (entry != nullptr && !entry->background_at.empty()) {
            ledger::Address& now =
                out.emplace_back(ledger::Address{member.node, entry->background_at, entry->name, entry->incarnation,
                                                 entry->counters, entry->protocol_max});
            // The recorded incarnation of a member never decreases.
            if (old != held.end() && old->life > now.life) now.life = old->life, now.counters = old->counters;
        } else if (old != held.end()) {
            out.push_back(*old);
        }
    }
    return out;
}

void AddressBook::send_noted_incarnations(const port::Turn& turn) const {
    for (const ledger::Address& noted : changes_.state().addresses) {
        const wire::RosterEntry* entry = members_.entry(noted.node);
        if (noted.life == 0 || entry == nullptr) continue;
        const auto tell = [&](const wire::Message& message) {
            turn.effects.send(members_.peer(noted.node, port::Channel::background), port::Channel::background, message);
        };
        if (entry->incarnation != noted.life) tell(wire::GossipDigest{{encode_note(noted)}});
        if (entry->counters != noted.counters || entry->incarnation < noted.life)
            tell(noted_lease(noted, last_contact(noted.node)));
    }
}

void AddressBook::pump(const port::Turn& turn, const Ring& ring) {
    members_.keep_to(ring, turn.now);
    if (asked_ || (members_.changes() == looked_at_ && ring.epoch == looked_in_ && turn.now.steady < leases_due_))
        return;
    leases_due_ = turn.now.steady + lease_interval_;
    looked_at_ = members_.changes();
    looked_in_ = ring.epoch;
    send_noted_incarnations(turn);
    std::vector<ledger::Address> now = known(ring);
    for (const ledger::Address& address : now)
        if (const wire::RosterEntry* entry = members_.entry(address.node); entry && entry->incarnation == address.life)
            heard_.insert(address.node);
    std::erase_if(start_.unheard, [&](NodeId node) { return heard_.contains(node) || ring.member(node) == nullptr; });
    const bool keeps_records = changes_.state().keeps_request_records || !now.empty();
    if (now == changes_.state().addresses && keeps_records == changes_.state().keeps_request_records) return;
    asked_ = true;
    changes_.ask(
        turn,
        [now = std::move(now), keeps_records](ledger::State& state) {
            state.keeps_request_records = keeps_records;
            state.addresses = now;
            return Result<void>{};
        },
        [this](const port::Turn&, const Result<void>&) {
            asked_ = false;  // A failed write is retried at the next change.
        });
}

}  // namespace ashlar::node
