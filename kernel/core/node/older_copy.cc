#include "node/older_copy.h"

#include <algorithm>

#include "member/roster.h"

namespace ashlar::node {

OlderCopy::OlderCopy(const RememberedIdentity& past, std::uint32_t life, const request::DotCounters& dots,
                     Duration tombstone_grace, tables::MissingRanges& missing, Log& log)
    : past_(past),
      life_(life),
      dots_(dots),
      first_lease_(dots.leased()),
      tombstone_grace_(tombstone_grace),
      missing_(missing),
      log_(log) {
    if (past.is_older()) gap_ = Gap::open;  // start_incarnation() has already marked all ranges as missing.
}

bool OlderCopy::hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self,
                     WallTime now) {
    if (from.node == self) return false;
    if (const auto* delta = std::get_if<wire::GossipDelta>(&message))
        return hear_entry(ring, from.node, *delta, self, now);
    const auto* digest = std::get_if<wire::GossipDigest>(&message);
    if (digest == nullptr) return false;
    const bool is_told = digest->marks.size() == 1 && digest->marks.front().node == self;
    if (past_.known == 0 || gap_ != Gap::none || ring.member(from.node) == nullptr) return is_told;
    const auto consider = [&](const auto& mark) {
        if (mark.node == self && is_lost_life(mark.incarnation, mark.heartbeat == 0))
            past_.latest = std::max(past_.latest, mark.incarnation);
    };
    for (const wire::RosterMark& mark : digest->marks) consider(mark);
    const auto own = std::ranges::lower_bound(digest->heartbeats, self, {}, &wire::HeartbeatMark::node);
    if (own != digest->heartbeats.end()) consider(*own);
    return is_told;
}

/// Whether `life`, which a member reports for this node, is an incarnation that was used after this disk was copied.
/// `is_note` means that the member has read it from its own disk, instead of receiving it by gossip.
bool OlderCopy::is_lost_life(std::uint32_t life, bool is_note) const {
    if (life <= past_.known || life == life_ || life - past_.known > member::life_leap_max) return false;
    return life < life_ || (!past_.is_confirmed && is_note);
}

bool OlderCopy::hear_entry(const Ring& ring, NodeId from, const wire::GossipDelta& delta, NodeId self, WallTime now) {
    const auto own = std::ranges::find(delta.entries, self, &wire::RosterEntry::node);
    if (own == delta.entries.end()) return false;
    const bool is_note = own->heartbeat == 0;
    const bool is_told = is_note && delta.entries.size() == 1;
    if (past_.known == 0 || ring.member(from) == nullptr) return is_told;
    // If the current run may have reserved the reported version counters, they are no sign of an outdated disk.
    const bool is_of_this_run =
        life_ == past_.known && first_lease_ <= own->counters && own->counters <= dots_.leased();
    const bool is_lost_lease = own->incarnation == past_.known && own->counters > past_.lease && !is_of_this_run;
    const bool is_skipped = past_.last_run.start.has_skipped(own->incarnation, own->counters);
    if (!is_lost_lease && !is_skipped && !(is_note && is_lost_life(own->incarnation, true))) return is_told;
    past_.add_evidence(*own, now);
    // If the members confirmed at the start that this disk is current, the report must be about a clone of this node.
    if (past_.is_confirmed && !is_skipped) return is_told;
    if (!is_note) witnesses_.insert(from);
    const bool is_too_old = past_.may_lack_purged_tombstones(tombstone_grace_);
    is_proven_ = is_proven_ || is_too_old || (!witnesses_.empty() && witnesses_.size() * 2 + 1 >= ring.members.size());
    return is_told;
}

void OlderCopy::pump(const port::Turn& turn) {
    if (!is_found() || gap_ != Gap::none) return;
    gap_ = Gap::opening;
    missing_.forget(
        turn, {TokenRange{}},
        [this](const port::Turn&, const Result<void>& outcome) {
            gap_ = outcome ? Gap::open : Gap::none;
            if (outcome) log_.write(LogLevel::warn, problem());
        },
        ledger::incarnation_of(std::max(past_.latest, past_.known)));
}

std::string OlderCopy::problem() const {
    return !is_found() || is_proven_ || (gap_ == Gap::open && !missing_.any()) ? std::string() : past_.warning();
}

}  // namespace ashlar::node
