#include "node/remembered_identity.h"

#include <algorithm>

#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::node {
namespace {

constexpr View outdated_beginning = "the data directory is an outdated copy: other members have seen ";

/// Returns an error text that contrasts the latest run that the members have seen with the latest run on this disk.
std::string outdated_words(const RememberedIdentity& past, View consequence) {
    if (past.latest > past.known)
        return kit::text(outdated_beginning, "incarnation ", incarnation_text(past.latest),
                         " of this node, but the copy ends at incarnation ", incarnation_text(past.known), consequence);
    if (past.lost_lease != 0)
        return kit::text(outdated_beginning, lease_text(past.lost_lease, past.known),
                         " of this node, but the copy ends at ", past.lease, consequence);
    return kit::text(outdated_beginning, "writes of this node in incarnation ", incarnation_text(past.skipped_life),
                     " that the copy lacks", consequence);
}

}  // namespace

/// `members_lead` is computed from times recorded while both nodes ran, so later clock changes do not affect it.
void RememberedIdentity::add_evidence(const wire::RosterEntry& seen, WallTime now) {
    const UnconfirmedStart& start = last_run.start;
    const bool is_skipped = start.has_skipped(seen.incarnation, seen.counters);
    if (is_skipped)
        skipped_life = seen.incarnation;
    else if (seen.incarnation == known)
        lost_lease = std::max(lost_lease, seen.counters);
    else
        latest = std::max(latest, seen.incarnation);
    const WallTime copied =
        is_skipped || (!start.unheard.empty() && start.life == known) ? start.ran_until : last_run.until;
    const bool is_dated = seen.heartbeat == 0 && seen.convergence_age.us > 0;
    const WallTime contact = is_dated ? WallTime{seen.convergence_age.us} : std::max(now, seen.wall);
    if (copied.us > 0 && contact > copied) members_lead = std::max(members_lead, Duration{contact.us - copied.us});
}

Result<void> RememberedIdentity::check_age(Duration tombstone_grace) const {
    if (!may_lack_purged_tombstones(tombstone_grace)) return {};
    return fail(Code::conflict,
                outdated_words(*this,
                               ". Their data is so much newer that starting from this copy could bring back deleted "
                               "data. Start this node with an empty data directory instead; it will replace its old "
                               "identity and be rebuilt from the other replicas. If this copy's data is needed, "
                               "remove the file `watermark` from node.data_directory to accept that risk"));
}

UnconfirmedStart RememberedIdentity::unconfirmed_start(const ledger::State& state) const {
    UnconfirmedStart out = last_run.start;
    if (!out.unheard.empty() && out.ran_until.us > 0) {
        if (out.next_life == out.life && out.life == known) out.next_life = state.known_life();
        return out;
    }
    if (known == 0) return {};
    out = {last_run.until, known, state.known_life(), lease,
           state.known_life() == known ? state.counter_lease : UINT64_MAX};
    for (const Member& member : state.agreed.members())
        if (member.node != state.node) out.unheard.push_back(member.node);
    return out;
}

std::string RememberedIdentity::refusal() const {
    return outdated_words(*this,
                          ". The node has stopped serving, so that it brings back no deleted data. Start it with an "
                          "empty data directory; it will replace its old identity and be rebuilt from the other "
                          "replicas");
}

std::string RememberedIdentity::warning() const {
    constexpr View repair = ". This node does not count towards read quorums until anti-entropy has repaired it";
    if (last_run.until.us > 0) return outdated_words(*this, repair);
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
    if (noted != state.addresses.end() && noted->life > out.incarnation) {
        out.incarnation = noted->life;
        out.heartbeat = 0;
        out.convergence_age = Duration{last_contact.us};
        out.counters = noted->counters;
        out.background_at = noted->background_at;
    }
    return wire::GossipDelta{{std::move(out), self}, {}};
}

wire::Message noted_lease(const ledger::Address& noted, WallTime last_contact) {
    wire::RosterEntry entry;
    entry.node = noted.node;
    entry.name = noted.name;
    entry.incarnation = noted.life;
    entry.counters = noted.counters;
    entry.convergence_age = Duration{last_contact.us};
    entry.background_at = noted.background_at;
    return wire::GossipDelta{{std::move(entry)}, {}};
}

std::string incarnation_text(std::uint32_t life) {
    return kit::text(ledger::incarnation_of(life), ".", life & 0xffff);
}

std::string older_copy_words(View remembered, View known) {
    return kit::text(outdated_beginning, remembered, " of this node, but the copy ends at ", known,
                     ". Starting from it would bring back deleted data. Start this node with an empty data directory "
                     "instead; it will replace its old identity and be rebuilt from the other replicas");
}

std::string lease_text(std::uint64_t lease, std::uint32_t life) {
    return kit::text("versions up to ", lease, " of incarnation ", incarnation_text(life));
}

bool lives_are_noted(const ledger::State& state) {
    return state.agreed.members().size() == state.addresses.size() + 1 &&
           std::all_of(state.addresses.begin(), state.addresses.end(),
                       [](const ledger::Address& address) { return address.life != 0; });
}

}  // namespace ashlar::node
