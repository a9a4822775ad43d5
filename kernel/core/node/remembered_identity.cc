#include "node/remembered_identity.h"

#include <algorithm>

#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::node {
namespace {

constexpr View outdated_beginning = "the data directory is an outdated copy: other members have seen ";

std::string lease_text(const RememberedIdentity& past) {
    return kit::text("versions up to ", past.verdict.lost_lease, " of incarnation ",
                     incarnation_text(past.disk.incarnation));
}

/// Returns an error text that contrasts the latest run that the members have seen with the latest run on this disk.
std::string outdated_words(const RememberedIdentity& past, View consequence) {
    const DiskVerdict& verdict = past.verdict;
    if (verdict.lost_incarnation != 0)
        return kit::text(outdated_beginning, "incarnation ", incarnation_text(verdict.lost_incarnation),
                         " of this node, but the copy ends at incarnation ", incarnation_text(past.disk.incarnation),
                         consequence);
    if (verdict.lost_lease != 0)
        return kit::text(outdated_beginning, lease_text(past), " of this node, but the copy ends at ", past.disk.lease,
                         consequence);
    return kit::text(outdated_beginning, "writes of this node in incarnation ",
                     incarnation_text(verdict.skipped_incarnation), " that the copy lacks", consequence);
}

}  // namespace

Result<void> RememberedIdentity::check_start() const {
    if (verdict.state != DiskVerdict::State::outdated) return {};
    return fail(Code::conflict,
                outdated_words(*this, kit::text(". Starting from it could bring back deleted data", outdated_advice)));
}

UnconfirmedStart RememberedIdentity::unconfirmed_start(const ledger::State& state) const {
    const std::uint32_t known = disk.incarnation;
    UnconfirmedStart out = disk.last_run.start;
    if (!out.unheard.empty() && out.ran_until.us > 0) {
        if (out.next_life == out.life && out.life == known) out.next_life = state.known_life();
        return out;
    }
    if (known == 0) return {};
    out = {disk.last_run.until, known, state.known_life(), disk.lease,
           state.known_life() == known ? state.counter_lease : UINT64_MAX};
    for (const Member& member : state.agreed.members())
        if (member.node != state.node) out.unheard.push_back(member.node);
    return out;
}

std::string RememberedIdentity::refusal() const {
    return outdated_words(
        *this, kit::text(". The node has stopped serving, so that it brings back no deleted data", outdated_advice));
}

std::string RememberedIdentity::warning() const {
    constexpr View repair = ". This node does not count towards read quorums until anti-entropy has repaired it";
    if (disk.last_run.until.us > 0) return outdated_words(*this, repair);
    return outdated_words(*this, kit::text(repair,
                                           ". The age of the copy is unknown, so data deleted since it was taken may "
                                           "come back. To prevent that, stop the node and start it with an empty data "
                                           "directory, one node at a time"));
}

const wire::RosterEntry* asks_for_its_past(const wire::Sender& from, const wire::Message& message) {
    const auto* delta = std::get_if<wire::GossipDelta>(&message);
    if (delta == nullptr || from.incarnation != no_incarnation || delta->entries.size() != 1) return nullptr;
    const wire::RosterEntry& entry = delta->entries.front();
    return entry.node == from.node && member::well_formed(entry) ? &entry : nullptr;
}

wire::Message remembered(const ledger::State& state, const wire::RosterEntry* known, const wire::RosterEntry& asker,
                         const wire::RosterEntry& self, WallTime last_contact) {
    wire::RosterEntry out = known == nullptr ? asker : *known;
    auto noted = std::find_if(state.addresses.begin(), state.addresses.end(),
                              [&](const ledger::Address& address) { return address.node == asker.node; });
    if (noted != state.addresses.end() && noted->life > out.incarnation)
        out = encode_note(std::move(out), *noted, last_contact);
    return wire::GossipDelta{{std::move(out), self}, {}};
}

wire::Message noted_lease(const ledger::Address& noted, WallTime last_contact) {
    wire::RosterEntry entry;
    entry.node = noted.node;
    entry.name = noted.name;
    return wire::GossipDelta{{encode_note(std::move(entry), noted, last_contact)}, {}};
}

std::string incarnation_text(std::uint32_t life) {
    return kit::text(ledger::incarnation_of(life), ".", life & 0xffff);
}

std::string older_copy_words(View remembered, View known) {
    return kit::text(outdated_beginning, remembered, " of this node, but this directory ends at ", known,
                     ". The node has stopped serving. If a copy of its directory was started while this process was "
                     "paused or unreachable, keep both directories",
                     outdated_advice);
}

bool lives_are_noted(const ledger::State& state) {
    return state.agreed.members().size() == state.addresses.size() + 1 &&
           std::all_of(state.addresses.begin(), state.addresses.end(),
                       [](const ledger::Address& address) { return address.life != 0; });
}

}  // namespace ashlar::node
