#include "node/remembered_identity.h"

#include <algorithm>

#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::node {

const wire::RosterEntry* asks_for_its_past(const wire::Sender& from, const wire::Message& message) {
    const auto* delta = std::get_if<wire::GossipDelta>(&message);
    if (delta == nullptr || from.incarnation != no_incarnation || delta->entries.size() != 1) return nullptr;
    const wire::RosterEntry& entry = delta->entries.front();
    return entry.node == from.node && member::well_formed(entry) ? &entry : nullptr;
}

wire::Message remembered(const ledger::State& state, const wire::RosterEntry* known, const wire::RosterEntry& asker,
                         const wire::RosterEntry& self) {
    wire::RosterEntry out = known == nullptr ? asker : *known;
    auto noted = std::find_if(state.addresses.begin(), state.addresses.end(),
                              [&](const ledger::Address& address) { return address.node == asker.node; });
    if (noted != state.addresses.end() && noted->life > out.incarnation) {
        out.incarnation = noted->life;
        out.heartbeat = 0;
        out.counters = noted->counters;
        out.background_at = noted->background_at;
    }
    return wire::GossipDelta{{std::move(out), self}, {}};
}

wire::Message noted_lease(const ledger::Address& noted) {
    wire::RosterEntry entry;
    entry.node = noted.node;
    entry.name = noted.name;
    entry.incarnation = noted.life;
    entry.counters = noted.counters;
    entry.background_at = noted.background_at;
    return wire::GossipDelta{{std::move(entry)}, {}};
}

std::string incarnation_text(std::uint32_t life) {
    return kit::text(ledger::incarnation_of(life), ".", life & 0xffff);
}

std::string older_copy_words(View remembered, View known) {
    return kit::text("the data directory is an outdated copy: other members have seen ", remembered,
                     " of this node, but the copy ends at ", known,
                     ". Starting from it would bring back deleted data. Start this node with an empty data directory "
                     "instead; it will replace its old identity and be rebuilt from the other replicas");
}

std::string lease_text(std::uint64_t lease, std::uint32_t life) {
    return kit::text("versions up to ", lease, " of incarnation ", incarnation_text(life));
}

std::string older_but_serving_words(View remembered, View known) {
    return kit::text("the data directory is an outdated copy: other members have seen ", remembered,
                     " of this node, but the copy ends at ", known,
                     ". This node does not count towards read quorums until anti-entropy has repaired it, and data "
                     "deleted since the copy was taken may come back. To prevent that, stop the node and start it with "
                     "an empty data directory, one node at a time");
}

bool lives_are_noted(const ledger::State& state) {
    return state.agreed.members().size() == state.addresses.size() + 1 &&
           std::all_of(state.addresses.begin(), state.addresses.end(),
                       [](const ledger::Address& address) { return address.life != 0; });
}

}  // namespace ashlar::node
