#include "consensus/compact_state.h"

#include <algorithm>

namespace ashlar::consensus {

bool reads_newest_format(const ledger::State& state, const ClusterView& view, NodeId node) {
    const port::Peer peer = view.peer(node);
    if (!peer.address.empty() || node == state.node) return peer.protocol >= wire::protocol_of_decisions;
    const auto noted = std::ranges::find(state.addresses, node, &ledger::Address::node);
    return noted != state.addresses.end() && noted->protocol >= wire::protocol_of_decisions;
}

bool should_be_compact(const ledger::State& state, const ledger::Agreed& next, const ClusterView& view,
                       std::uint64_t least) {
    if (next.ring.members.size() * next.ring.claims.size() < least) return false;
    // If this format is already in use, all members can read it, because node/readable_state.h keeps other nodes out.
    if (state.agreed.is_compact) return true;
    const auto reads = [&](const Member& member) {
        return std::ranges::binary_search(next.move.dead, member.node) || reads_newest_format(state, view, member.node);
    };
    return std::ranges::all_of(state.agreed.members(), reads) && std::ranges::all_of(next.members(), reads);
}

}  // namespace ashlar::consensus
