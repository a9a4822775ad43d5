// Finds the protocol version of a member, even one that has been down since before this node started.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::tables {

/// Returns the newest protocol that the node spoke when it was last heard from, or 0 if that is unknown.
inline std::uint8_t spoken_protocol(NodeId node, const member::Members& members,
                                    const std::vector<ledger::Address>& noted) {
    if (const wire::RosterEntry* entry = members.entry(node)) return entry->protocol_max;
    const auto found = std::ranges::find(noted, node, &ledger::Address::node);
    return found == noted.end() ? std::uint8_t{0} : found->protocol;
}

}  // namespace ashlar::tables
