// Tells anti-entropy when a comparison of whole partitions may keep failing on a block that a replica cannot read.
#pragma once

#include <algorithm>
#include <span>

#include "member/members.h"

namespace ashlar::repair {

inline bool has_damaged_replica(const member::Members& members, std::span<const NodeId> replicas) {
    return std::ranges::any_of(replicas, [&members](NodeId node) {
        const wire::RosterEntry* entry = members.entry(node);
        return entry != nullptr && entry->has(wire::Alarm::damaged_file);
    });
}

}  // namespace ashlar::repair
