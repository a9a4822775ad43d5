#include "node/older_copy.h"

#include <algorithm>

#include "kit/text.h"
#include "member/roster.h"

namespace ashlar::node {

OlderCopy::OlderCopy(const RememberedIdentity& past, std::uint32_t life, const request::DotCounters& dots,
                     tables::MissingRanges& missing, Log& log)
    : known_(past.known),
      life_(life),
      is_confirmed_(past.is_confirmed),
      dots_(dots),
      old_lease_(past.lease),
      first_lease_(dots.leased()),
      missing_(missing),
      log_(log) {
    if (!past.is_older()) return;
    lost_ = std::max(past.latest, known_);
    lost_lease_ = past.lost_lease;
    gap_ = Gap::open;  // recorded at the start (first_start.h)
}

bool OlderCopy::hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self) {
    if (const auto* delta = std::get_if<wire::GossipDelta>(&message)) return hear_lease(ring, from.node, *delta, self);
    const auto* digest = std::get_if<wire::GossipDigest>(&message);
    if (digest == nullptr || from.node == self) return false;
    const bool is_told = digest->marks.size() == 1 && digest->marks.front().node == self;
    if (known_ == 0 || gap_ != Gap::none || ring.member(from.node) == nullptr) return is_told;
    const auto consider = [&](const auto& mark) {
        if (mark.node != self || mark.incarnation <= known_ || mark.incarnation == life_) return;
        // If a running member reports a later incarnation than the present one, member/duplicate_node.cc handles it.
        const bool may_be = mark.incarnation < life_ || (!is_confirmed_ && mark.heartbeat == 0);
        if (may_be && mark.incarnation - known_ <= member::life_leap_max) lost_ = std::max(lost_, mark.incarnation);
    };
    for (const wire::RosterMark& mark : digest->marks) consider(mark);
    const auto own = std::ranges::lower_bound(digest->heartbeats, self, {}, &wire::HeartbeatMark::node);
    if (own != digest->heartbeats.end()) consider(*own);
    return is_told;
}

bool OlderCopy::hear_lease(const Ring& ring, NodeId from, const wire::GossipDelta& delta, NodeId self) {
    const auto own = std::ranges::find(delta.entries, self, &wire::RosterEntry::node);
    if (own == delta.entries.end() || from == self) return false;
    const bool is_note = own->heartbeat == 0;
    // A node that no member answered at its start continues in the incarnation `known_`, with leases of its own.
    const bool is_of_this_run = life_ == known_ && first_lease_ <= own->counters && own->counters <= dots_.leased();
    const bool is_lost = known_ != 0 && own->incarnation == known_ && own->counters > old_lease_ && !is_of_this_run;
    if (is_lost && ring.member(from) != nullptr) {
        lost_ = std::max(lost_, known_);
        lost_lease_ = std::max(lost_lease_, own->counters);
        if (!is_note && !is_confirmed_) witnesses_.insert(from);
        is_proven_ = !witnesses_.empty() && witnesses_.size() * 2 + 1 >= ring.members.size();
    }
    return is_note && delta.entries.size() == 1;
}

void OlderCopy::pump(const port::Turn& turn) {
    if (lost_ == 0 || gap_ != Gap::none) return;
    gap_ = Gap::opening;
    missing_.forget(
        turn, {TokenRange{}},
        [this](const port::Turn&, const Result<void>& outcome) {
            gap_ = outcome ? Gap::open : Gap::none;
            if (outcome) log_.write(LogLevel::warn, problem());
        },
        ledger::incarnation_of(lost_));
}

std::string OlderCopy::problem() const {
    if (lost_ == 0 || (gap_ == Gap::open && !missing_.any())) return {};
    if (lost_ == known_) return older_but_serving_words(lease_text(lost_lease_, known_), std::to_string(old_lease_));
    return older_but_serving_words("incarnation " + incarnation_text(lost_), "incarnation " + incarnation_text(known_));
}

std::string OlderCopy::refusal() const {
    return older_copy_words(lease_text(lost_lease_, known_), std::to_string(old_lease_));
}

}  // namespace ashlar::node
