#include "features/feed/expiry_clock.h"

#include <algorithm>

#include "base/clock_skew.h"

namespace ashlar::feed {
namespace {

/// If this node's clock jumps forward, the feed ignores the jump for between one and two times this duration.
constexpr Duration jump_window = seconds(600);
/// Gossip delays clock readings, so a member's clock that seems slower by less than this is treated as correct.
constexpr Duration gossip_delay_most = seconds(5);

Duration lead_over_steady(WallTime wall, Instant steady) {
    return base::lead_of(wall, WallTime{steady.us});
}

}  // namespace

void ExpiryClock::observe(const Now& now) {
    if (window_ends_ <= now.steady) {
        own_before_ = std::exchange(own_, unknown);
        window_ends_ = now.steady + jump_window;
    }
    own_ = std::min(own_, lead_over_steady(now.wall, now.steady));
}

void ExpiryClock::compare(Instant now, const Position& position, const Parts& parts) {
    members_ = unknown;
    for (const LogCursor& log : position.logs) {
        if (log.node == parts.catalogue.self() || parts.health.state(log.node) == PeerState::down) continue;
        const wire::RosterEntry* entry = parts.members.entry(log.node);
        if (entry == nullptr || entry->wall.us <= 0) continue;
        const Instant written{now.us - parts.members.entry_age(log.node, now).us};
        members_ = std::min(members_, lead_over_steady(entry->wall, written));
    }
}

WallTime ExpiryClock::read(const Now& now) const {
    const Duration slowest = std::min({own_, own_before_, members_});
    const bool is_fast = slowest < lead_over_steady(now.wall, now.steady) - gossip_delay_most;
    return is_fast ? WallTime{now.steady.us + slowest.us} : now.wall;
}

}  // namespace ashlar::feed
