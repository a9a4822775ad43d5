#include "node/older_copy.h"

#include <algorithm>

#include "kit/text.h"
#include "member/roster.h"

namespace ashlar::node {

OlderCopy::OlderCopy(const RememberedIdentity& past, std::uint32_t life, tables::MissingRanges& missing, Log& log)
    : known_(past.known), life_(life), is_confirmed_(past.is_confirmed), missing_(missing), log_(log) {
    if (!past.is_older()) return;
    lost_ = past.latest;
    gap_ = Gap::open;  // recorded at the start (first_start.h)
}

bool OlderCopy::hear(const Ring& ring, const wire::Sender& from, const wire::Message& message, NodeId self) {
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
    return older_but_serving_words(lost_, known_);
}

}  // namespace ashlar::node
