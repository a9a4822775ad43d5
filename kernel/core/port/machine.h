// Identifies machines that run several nodes. Operators know a machine by its name, and rings by a number.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "ashlar/ring.h"
#include "kit/hash.h"
#include "wire/roster_entry.h"

namespace ashlar::port {

/// Returns the value for Member::machine. It is a hash of the name, so nodes need not agree on it. Two names with the
/// same hash count as one machine, which only keeps replicas further apart than necessary.
inline std::uint32_t machine_number(View name) {
    return name.empty() ? 0 : std::max(static_cast<std::uint32_t>(kit::hash64(name)), 1u);
}

inline bool has_machines(std::span<const Member> members) {
    return std::ranges::any_of(members, [](const Member& member) { return member.machine != 0; });
}

/// Returns a key that is equal exactly for the members that run on the same machine.
inline std::pair<std::uint32_t, NodeId> machine_key(const Member& member) {
    return {member.machine, member.machine == 0 ? member.node : NodeId{}};
}

/// Returns the ring member that a joining node asks to become.
inline Member member_of(const wire::RosterEntry& entry) {
    return Member{entry.node, entry.datacentre, entry.rack, entry.capacity, machine_number(entry.machine)};
}

}  // namespace ashlar::port
