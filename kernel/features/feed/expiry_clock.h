// The time by which a feed decides whether a value has expired. Event loop only.
//
// If a fast clock made the feed report a value as expired, the follower would lose it for good, because the key is not
// delivered again. Delivering a value that has already expired does no harm, because the follower applies the expiry
// time itself. The feed therefore goes by the slowest clock that it knows: those of the other members, and this node's
// own before a recent jump.
#pragma once

#include "features/feed/parts.h"
#include "features/feed/position.h"

namespace ashlar::feed {

class ExpiryClock {
public:
    /// Call this regularly, even while there are no followers.
    void observe(const Now& now);
    /// Records the slowest wall clock, according to gossip, among the other live nodes whose logs `position` follows.
    void compare(Instant now, const Position& position, const Parts& parts);
    WallTime read(const Now& now) const;

private:
    // Each wall clock is stored as its offset from this node's monotonic clock, which never jumps.
    static constexpr Duration unknown{INT64_MAX};
    /// The lowest offset of this node's wall clock in the current and in the previous `jump_window`.
    Duration own_ = unknown, own_before_ = unknown;
    Instant window_ends_{0};
    Duration members_ = unknown;
};

}  // namespace ashlar::feed
