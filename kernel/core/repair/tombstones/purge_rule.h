// Decides which tombstones may be purged on a ring of one. Pure.
//
// A tombstone may be purged only when all owners were proven to hold the same in one round, and no member can bring
// anything older. If this node is the only member, there is no other copy to compare. With any other member this rule
// permits nothing, and rounds must prove it (purge_proofs.h). The grace period keeps request ids answerable as long as
// promised, and tolerates a clock that was set back a little.
#pragma once

#include <cstdint>
#include <optional>

#include "ashlar/plugin.h"
#include "ashlar/ring.h"

namespace ashlar::repair {

/// Tombstones written before the returned time may be purged; nothing: none may.
inline std::optional<WallTime> forget_before(const Ring& ring, NodeId self, std::uint64_t resolver_capabilities,
                                             WallTime now, Duration grace) {
    if (ring.members.size() != 1 || ring.members.front().node != self) return std::nullopt;
    // A resolver that counts per key starts again from 1 for a key that was purged. An old context would then cover new
    // versions.
    if ((resolver_capabilities & per_key_counters) != 0) return std::nullopt;
    WallTime before{now.us - grace.us};
    return before.us > 0 ? std::optional(before) : std::nullopt;
}

}  // namespace ashlar::repair
