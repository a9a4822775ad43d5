#include "request/versions/record_keeping.h"

#include <algorithm>

namespace ashlar::request {
namespace {

constexpr Duration members_look_pause = seconds(1);
/// A client may retry a write for this long after its first attempt. It is the longest deadline of the libraries.
constexpr Duration repeated_within = seconds(60);
/// A replica that is silent for this long may have failed. Client libraries retry at another node after half a second.
constexpr Duration fallen_silent_after = milliseconds(300);

}  // namespace

bool RecordKeeping::is_on(bool also_alone) {
    const ledger::State& state = changes_.state();
    if (state.addresses.empty() && !state.agreed.move.any()) return also_alone && state.agreed.ring.members.size() == 1;
    return state.keeps_request_records;
}

bool RecordKeeping::is_in_doubt(Instant now, const Walk& walk) const {
    for (std::uint32_t i = 0; i < walk.owners; ++i) {
        if (walk.nodes[i] == changes_.state().node) continue;
        const Duration silent = now - members_.heard(walk.nodes[i]);
        if (silent < repeated_within && (silent > fallen_silent_after || !members_.healthy(walk.nodes[i]))) return true;
    }
    return false;
}

WallTime RecordKeeping::horizon(const Now& now) {
    look(now.steady);
    if (!delivered_) return WallTime{0};
    // The times in records come from other nodes' clocks, hence the allowance for skew.
    const Duration age = (now.steady - *delivered_) + repeated_within + limits_.clock_skew;
    return WallTime{std::max<std::int64_t>(now.wall.us - age.us, 0)};
}

void RecordKeeping::look(Instant now) {
    if (now < look_at_) return;
    look_at_ = now + members_look_pause;
    const ledger::State& state = changes_.state();
    if (state.agreed.move.any()) return;
    Duration oldest{0};
    for (const Member& member : state.agreed.ring.members) {
        const wire::RosterEntry* entry = members_.entry(member.node);
        if (entry == nullptr || !members_.healthy(member.node) || entry->hints != 0 || entry->refilling_milli != 0)
            return;
        oldest = std::max(oldest, entry->convergence_age + members_.entry_age(member.node, now));
    }
    // Give up if that age reaches back before the start of the monotonic clock, as no Instant can express that.
    if (oldest.us > now.us) return;
    delivered_ = Instant{now.us - oldest.us};
}

}  // namespace ashlar::request
