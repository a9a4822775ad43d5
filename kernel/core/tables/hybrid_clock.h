// The hybrid logical clock for last-write-wins tables. It follows the wall clock, but never lags a timestamp it has
// seen.
//
// Each timestamp is later than all that this node has issued, read, joined or seen in a client's context. A write
// therefore beats the one that it saw, even if this node's clock is behind. Another node's timestamp advances the clock
// by at most limits.clock_skew. One beyond that bound is still accepted, because the replicas must converge and its key
// must stay writable. Only writes that build on it get later timestamps, and the operator is told that a clock is
// wrong. Event loop only.
//
// See Kulkarni et al., "Logical Physical Clocks", OPODIS 2014.
#pragma once

#include <string>

#include "ashlar/conflict_resolver.h"
#include "ashlar/host.h"
#include "port/turn.h"

namespace ashlar::tables {

/// The most that a wrong clock is assumed to be ahead. A later time is treated as invalid input.
inline constexpr Duration clock_error_max = seconds(100LL * 366 * 86'400);

/// Returns the latest timestamp of the versions, or 0 if there are none.
WallTime latest_of(const Reading& reading);

class HybridClock {
public:
    HybridClock(Duration skew_most, Log& log) : skew_most_(skew_most), log_(log) {}

    /// Returns a timestamp later than all seen so far and than `after`, the timestamp on which the write builds.
    WallTime next(WallTime wall, WallTime after);
    /// Advances the clock past the timestamps of an entry that this replica holds or receives.
    void observe(const Reading& reading, WallTime wall);
    /// Advances the clock past another node's timestamp, unless that is more than limits.clock_skew ahead.
    void observe_stamp(WallTime stamp, WallTime wall);
    /// Advances the clock past a context's timestamp. Fails with invalid_request if no clock can have issued it.
    Result<void> admit(WallTime stamp, WallTime wall);
    /// Whether stored timestamps are known to be more than limits.clock_skew in the future. A write must then read its
    /// key first, or it could lose to an earlier write.
    bool knows_stamps_ahead(WallTime wall) const;
    /// Resets this clock after the wall clock was set back by more than limits.clock_skew, to rejoin the other nodes.
    void fall_back(WallTime wall);
    /// Logs a warning, once, if a clock is wrong.
    void pump(const port::Turn& turn);
    /// Returns the warning for the status as of the last pump(), or an empty string if all clocks seem right.
    const std::string& problem() const { return problem_; }

private:
    Duration skew_most_;
    Log& log_;
    WallTime last_{0};
    WallTime fell_from_{0};
    WallTime farthest_{0};  ///< The latest timestamp that was too far in the future when it was seen.
    NodeId maker_;          ///< The node that issued `farthest_`.
    std::string problem_;
};

}  // namespace ashlar::tables
