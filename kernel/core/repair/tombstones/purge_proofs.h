// Decides which tombstones of a table may be purged, from what rounds have proven range by range. Pure.
//
// A proof says of a range: all owners reported the same hash in one round, and no member can bring anything older than
// the floor. A proof counts after the `grace` period. By then every message that was in flight has been applied beside
// the tombstone, or is dead. The permit of a range is the lowest floor in it. Proofs of another epoch do not count.
// Loop only; bounded by the ranges of the partitions whose rounds this node starts.
//
// See docs/internals/protocols.md, "Safe deletes".
#pragma once

#include <map>

#include "ashlar/types.h"

namespace ashlar::repair {

class PurgeProofs {
public:
    explicit PurgeProofs(Duration grace) : grace_(grace) {}

    /// A round has proven these tokens: no member can bring anything older than `floor`.
    void prove(const TokenRange& tokens, WallTime floor, Instant now);
    /// Tombstones of these tokens written before the returned time may be purged; 0: none may.
    WallTime permit(const TokenRange& tokens, Instant now) const;
    std::size_t pieces() const { return pieces_.size(); }

private:
    struct Piece {
        Token last = 0;
        WallTime ripe{0};     ///< the floor that counts now
        WallTime waiting{0};  ///< the floor that counts from `ripens` on
        Instant ripens{0};
        WallTime floor(Instant now) const { return waiting.us != 0 && ripens <= now ? waiting : ripe; }
    };
    void split(Token first);

    Duration grace_;
    std::map<Token, Piece> pieces_;  ///< by first token; they do not overlap
};

}  // namespace ashlar::repair
