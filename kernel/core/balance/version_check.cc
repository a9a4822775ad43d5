#include "balance/version_check.h"

#include <algorithm>

#include "kit/text.h"
#include "tables/spoken_protocol.h"

namespace ashlar::balance {
namespace {

/// The first protocol whose nodes can read cluster metadata with moving partitions.
constexpr std::uint8_t protocol_of_moves = 4;
/// The first protocol whose nodes can read metadata in which a new plan supersedes a running rebalancing.
constexpr std::uint8_t protocol_of_overtaking = 5;

}  // namespace

std::uint8_t VersionCheck::protocol_of(NodeId node) const {
    return tables::spoken_protocol(node, members_, changes_.state().addresses);
}

std::vector<NodeId> VersionCheck::below(std::uint8_t protocol, const RingEdit& edit) const {
    const ledger::Agreed& agreed = changes_.state().agreed;
    std::vector<NodeId> asked;
    for (const Member& member : agreed.members()) asked.push_back(member.node);
    for (const Member& member : edit.join) asked.push_back(member.node);
    for (const auto& [old, now] : edit.replace) asked.push_back(now.node);
    std::erase_if(asked, [&](NodeId node) {
        return std::ranges::count(edit.dead, node) != 0 || std::ranges::binary_search(agreed.move.dead, node) ||
               protocol_of(node) >= protocol;
    });
    return asked;
}

Result<void> VersionCheck::all_can_read(const RingEdit& edit) const {
    std::vector<NodeId> older = below(protocol_of_moves, edit), unheard;
    // A member of unknown version is assumed to support rebalancing if one is already in progress.
    const ledger::Agreed& agreed = changes_.state().agreed;
    // It is also assumed to if this node has stored any member's version. Versions are first stored when all members
    // have been reached, so a member without one has joined since then, and joining is a rebalancing.
    const bool has_notes = std::ranges::any_of(changes_.state().addresses,
                                               [](const ledger::Address& noted) { return noted.protocol != 0; });
    std::erase_if(older, [&](NodeId node) {
        if (protocol_of(node) != 0) return false;
        if (!agreed.move.any() && !has_notes) unheard.push_back(node);
        return true;
    });
    if (!older.empty())
        return fail(Code::unsupported,
                    "these nodes run an older version that does not support rebalancing; upgrade them first: " +
                        names_.list_of(older, ", "));
    if (unheard.empty()) return {};
    return fail(Code::unsupported,
                kit::text(names_.list_of(unheard), unheard.size() == 1 ? " has" : " have",
                          " not been reachable since this node started, so support for rebalancing cannot be "
                          "confirmed. Start each such node, or force-remove it in the same plan (--dead ",
                          names_.name_of(unheard.front()), ")"));
}

bool VersionCheck::may_overtake(const RingEdit& edit) const {
    return below(protocol_of_overtaking, edit).empty();
}

}  // namespace ashlar::balance
