// Finds the protocol version of a member, even one that has been down since before this node started.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "ledger/ledger.h"
#include "member/members.h"

namespace ashlar::tables {

/// Returns the newest protocol that the node is known to speak. That is at least wire::protocol_min, even if the node
/// was never heard from or an earlier release stored an older protocol for it, because it cannot return with less.
inline std::uint8_t spoken_protocol(NodeId node, const member::Members& members,
                                    const std::vector<ledger::Address>& noted) {
    if (const wire::RosterEntry* entry = members.entry(node)) return entry->protocol_max;
    const auto found = std::ranges::find(noted, node, &ledger::Address::node);
    return found == noted.end() ? wire::protocol_min : std::max(found->protocol, wire::protocol_min);
}

}  // namespace ashlar::tables
