// Decides which tombstones of a table may be purged, from the results (*proofs*) of anti-entropy for each range.
//
// A proof states that all replicas reported the same hash for a range in one comparison, and that no member can supply
// a version older than a certain time, the *floor*. A proof takes effect only after the grace period, by which time
// every message that was in flight has been merged with the tombstone or has expired. The purge cutoff, or *permit*, of
// a range is the lowest floor within it. The caller discards all proofs when replicas change. There is at most one
// record for each range whose comparisons this node runs. Event loop only.
//
// See docs/internals/protocols.md, "Safe deletes".
#pragma once

#include <deque>
#include <map>

#include "ashlar/types.h"

namespace ashlar::repair {

class PurgeProofs {
public:
    explicit PurgeProofs(Duration grace) : grace_(grace) {}

    /// Records that no member can supply a version of these tokens that is older than `floor`.
    void prove(const TokenRange& tokens, WallTime floor, Instant now);
    /// Returns the time before which tombstones of these tokens may be purged, or 0 if none may be.
    WallTime permit(const TokenRange& tokens, Instant now) const;
    /// Returns an upper bound on every result of permit() at this time. It is derived from a separate log of the calls
    /// of prove(), so that an invariant can check permit() against it.
    WallTime permit_limit(Instant now) const;
    std::size_t pieces() const { return pieces_.size(); }

private:
    struct Piece {
        Token last = 0;
        WallTime ripe{0};     ///< The purge cutoff that is already in effect.
        WallTime waiting{0};  ///< The purge cutoff that takes effect at `ripens`.
        Instant ripens{0};
        WallTime floor(Instant now) const { return waiting.us != 0 && ripens <= now ? waiting : ripe; }
    };
    /// An item of the log behind permit_limit(): the highest cutoff so far, for up to a quarter of the grace period.
    struct Period {
        Instant began;
        WallTime highest_floor;
    };
    void split(Token first);
    void log_proof(WallTime floor, Instant now);

    Duration grace_;
    std::map<Token, Piece> pieces_;  ///< Indexed by first token. The pieces do not overlap.
    std::deque<Period> periods_;     ///< Oldest first.
};

}  // namespace ashlar::repair
