#include "node/remembered_identity.h"

#include <algorithm>

#include "kit/text.h"
#include "member/compatibility.h"

namespace ashlar::node {
namespace {

WallTime copy_time(const LastRun& run) {
    return run.unanswered.life != 0 ? run.unanswered.ran_until : run.until;
}

/// Says what the members have seen of the node, and where the disk ends.
std::string outdated_words(const RememberedIdentity& past, View consequence) {
    const std::uint64_t lease = past.lost_lease > past.lease ? past.lease : past.last_run.unanswered.lease;
    const bool is_life = past.latest > past.known;
    return kit::text("the data directory is an outdated copy: other members have seen ",
                     is_life ? "incarnation " + incarnation_text(past.latest) : lease_text(past.lost_lease, past.known),
                     " of this node, but the copy ends at ",
                     is_life ? "incarnation " + incarnation_text(past.known) : std::to_string(lease), consequence);
}

}  // namespace

bool RememberedIdentity::lacks_lease(std::uint64_t noted) const {
    return noted > lease || (last_run.unanswered.lease < noted && noted < last_run.unanswered.first_lease);
}

/// A tombstone is purged a whole grace period after every replica had it, and only by a node that has been running for
/// that long. That node has renewed its watermark after half of the period (watermark_writer.h). Each side measures an
/// age with its own clock, so the clocks need not agree.
bool RememberedIdentity::may_lack_purged_tombstones(Duration age, WallTime now, Duration tombstone_grace) const {
    const WallTime copied = copy_time(last_run);
    if (copied.us <= 0) return false;
    const std::int64_t copy_age = now.us - copied.us;
    return copy_age >= tombstone_grace.us && copy_age - age.us >= tombstone_grace.us / 2;
}

Result<void> RememberedIdentity::check_age(WallTime now, Duration tombstone_grace) const {
    if (!evidence_age || !may_lack_purged_tombstones(*evidence_age, now, tombstone_grace)) return {};
    return fail(Code::conflict,
                outdated_words(*this,
                               ". Their data is so much newer that starting from this copy could bring back deleted "
                               "data. Start this node with an empty data directory instead; it will replace its old "
                               "identity and be rebuilt from the other replicas. If this copy's data is needed, "
                               "remove the file `watermark` from node.data_directory to accept that risk"));
}

UnansweredStart RememberedIdentity::unanswered_start(const ledger::State& state) const {
    if (is_answered || known == 0 || state.agreed.members().size() < 2) return {};
    if (last_run.unanswered.life != 0) return last_run.unanswered;
    return {known, last_run.until, lease, state.counter_lease};
}

std::string RememberedIdentity::refusal() const {
    return outdated_words(*this,
                          ". The node has stopped serving, so that it brings back no deleted data. Start it with an "
                          "empty data directory; it will replace its old identity and be rebuilt from the other "
                          "replicas");
}

std::string RememberedIdentity::warning() const {
    constexpr View repair = ". This node does not count towards read quorums until anti-entropy has repaired it";
    if (copy_time(last_run).us > 0) return outdated_words(*this, repair);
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
                         const wire::RosterEntry& self, Duration note_age) {
    wire::RosterEntry out = known == nullptr ? asker : *known;
    auto noted = std::find_if(state.addresses.begin(), state.addresses.end(),
                              [&](const ledger::Address& address) { return address.node == asker.node; });
    if (noted != state.addresses.end() && noted->life > out.incarnation) {
        out.incarnation = noted->life;
        out.heartbeat = 0;
        out.convergence_age = note_age;
        out.counters = noted->counters;
        out.background_at = noted->background_at;
    }
    return wire::GossipDelta{{std::move(out), self}, {}};
}

wire::Message noted_lease(const ledger::Address& noted, Duration note_age) {
    wire::RosterEntry entry;
    entry.node = noted.node;
    entry.name = noted.name;
    entry.incarnation = noted.life;
    entry.counters = noted.counters;
    entry.convergence_age = note_age;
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

bool lives_are_noted(const ledger::State& state) {
    return state.agreed.members().size() == state.addresses.size() + 1 &&
           std::all_of(state.addresses.begin(), state.addresses.end(),
                       [](const ledger::Address& address) { return address.life != 0; });
}

}  // namespace ashlar::node
