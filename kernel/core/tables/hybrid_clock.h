// Hybrid logical clock for tables where the latest stamp wins: wall time, but never behind a stamp it has seen.
//
// Each stamp is later than all that this node issued, read, joined or saw in a client's context. So a write beats the
// one it saw, even if this node's clock is behind. How far a stamp may advance the clock is bounded. A stamp beyond
// the bound is accepted, since replicas must be able to agree and its key must stay writable. But only writes that
// build on it get later stamps, and the operator is told that a clock is wrong. Loop only.
//
// Paper: Kulkarni et al., "Logical Physical Clocks", OPODIS 2014.
#pragma once

#include <string>

#include "ashlar/conflict_resolver.h"
#include "ashlar/host.h"
#include "port/turn.h"

namespace ashlar::tables {

/// How far ahead a wrong clock may have been. A time beyond that is taken for bad input.
inline constexpr Duration clock_error_max = seconds(100LL * 366 * 86'400);

/// 0 if nothing was read.
WallTime latest_of(const Reading& reading);

class HybridClock {
public:
    HybridClock(Duration skew_most, Log& log) : skew_most_(skew_most), log_(log) {}

    /// A stamp later than all seen so far, and than `after`, which the write builds on.
    WallTime next(WallTime wall, WallTime after);
    /// Sees the stamps of an entry that a replica holds or joins.
    void observe(const Reading& reading, WallTime wall);
    /// Sees a stamp that another coordinator has admitted. Ignored beyond the bound.
    void observe_stamp(WallTime stamp, WallTime wall);
    /// Sees a stamp from a client's context. Fails with invalid_request if no clock can have issued it.
    Result<void> admit(WallTime stamp, WallTime wall);
    /// Whether stored stamps are known to lie beyond the bound. A write must then read its key, or it could lose to an
    /// earlier write.
    bool knows_stamps_ahead(WallTime wall) const;
    /// Follows a wall clock that was set back by more than the bound, as the other nodes never followed it ahead.
    void fall_back(WallTime wall);
    /// Logs a wrong clock, once.
    void pump(const port::Turn& turn);
    /// For status, as of the last pump(); empty: all stamps were within the bound.
    const std::string& problem() const { return problem_; }

private:
    Duration skew_most_;
    Log& log_;
    WallTime last_{0};
    WallTime fell_from_{0};
    WallTime farthest_{0};  ///< the latest stamp that was beyond the bound when seen
    NodeId maker_;          ///< the node that issued it
    std::string problem_;
};

}  // namespace ashlar::tables
