// A machine that runs several nodes: people know it by its name, rings by a number. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>

#include "ashlar/ring.h"
#include "kit/hash.h"
#include "wire/roster_entry.h"

namespace ashlar::port {

/// Member::machine. It follows from the name, so that nodes need not agree on it. Two names with one number count as
/// one machine, which keeps replicas further apart than they must be.
inline std::uint32_t machine_number(View name) {
    return name.empty() ? 0 : std::max(static_cast<std::uint32_t>(kit::hash64(name)), 1u);
}

inline bool has_machines(std::span<const Member> members) {
    return std::ranges::any_of(members, [](const Member& member) { return member.machine != 0; });
}

/// Equal for members that fail together with their machine, and different for all others.
inline std::pair<std::uint32_t, NodeId> machine_key(const Member& member) {
    return {member.machine, member.machine == 0 ? member.node : NodeId{}};
}

/// The place that a new node asks for.
inline Member member_of(const wire::RosterEntry& entry) {
    return Member{entry.node, entry.datacentre, entry.rack, entry.capacity, machine_number(entry.machine)};
}

}  // namespace ashlar::port
