// Decides which tombstones may be purged on a ring of one. Pure.
//
// A tombstone may be purged only when all owners were proven to hold the same in one round, and no member can bring
// anything older. If this node is the only member, there is no other copy to compare. With any other member this rule
// permits nothing, and rounds must prove it (purge_proofs.h). The grace period keeps request ids answerable as long as
// promised, and tolerates a clock that was set back a little.
#pragma once

#include <optional>

#include "ashlar/ring.h"

namespace ashlar::repair {

/// Tombstones written before the returned time may be purged; nothing: none may.
inline std::optional<WallTime> forget_before(const Ring& ring, NodeId self, WallTime now, Duration grace) {
    if (ring.members.size() != 1 || ring.members.front().node != self) return std::nullopt;
    WallTime before{now.us - grace.us};
    return before.us > 0 ? std::optional(before) : std::nullopt;
}

}  // namespace ashlar::repair
