#include "member/gossip_targets.h"

#include <algorithm>
#include <set>
#include <utility>

namespace ashlar::member {
namespace {

/// Seeds contacted per round while no other node is known: clients may be waiting for this node to join.
constexpr std::size_t seeds_max = 16;

/// Seeds whose address is neither this node's nor that of a known node: a cluster may have formed apart there. A seed
/// given as a host name never matches an address, so the node keeps contacting it.
std::vector<View> unmet(const Roster& roster, const std::vector<std::string>& seeds) {
    std::set<View> met{roster.self.background_at};
    for (const auto& [node, known] : roster.peers) met.insert(known.entry.background_at);
    std::vector<View> out;
    for (const std::string& seed : seeds)
        if (!met.contains(seed)) out.push_back(seed);
    return out;
}

}  // namespace

std::vector<NodeId> choose(std::vector<NodeId> from, std::size_t count, Random& random) {
    count = std::min(count, from.size());
    for (std::size_t i = 0; i < count; ++i) std::swap(from[i], from[i + random.next() % (from.size() - i)]);
    from.resize(count);
    return from;
}

port::Peer peer_of(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, port::Channel channel) {
    return port::Peer{theirs.node, channel == port::Channel::link ? theirs.link_at : theirs.background_at,
                      std::min(ours.protocol_max, theirs.protocol_max)};
}

std::vector<port::Peer> choose_targets(const Roster& roster, const std::vector<std::string>& seeds,
                                       std::uint32_t gossip_peers, Random& random) {
    std::vector<NodeId> living, fallen, accusers;
    for (const auto& [node, known] : roster.peers) {
        (known.state == PeerState::down ? fallen : living).push_back(node);
        const auto& accused = known.entry.accuses;
        if (std::binary_search(accused.begin(), accused.end(), roster.self.node)) accusers.push_back(node);
    }
    std::vector<NodeId> chosen = choose(living, gossip_peers, random);
    if (random.next() % (living.size() + 1) < fallen.size())
        for (NodeId node : choose(fallen, 1, random)) chosen.push_back(node);
    for (NodeId node : choose(accusers, 1, random))
        if (std::find(chosen.begin(), chosen.end(), node) == chosen.end()) chosen.push_back(node);

    std::vector<port::Peer> out;
    for (NodeId node : chosen)
        out.push_back(
            peer_of(roster.self, kit::existing(roster.find(node), in_roster).entry, port::Channel::background));
    const std::vector<View> islands = unmet(roster, seeds);
    const std::size_t told = std::min(islands.size(), roster.peers.empty() ? seeds_max : 1);
    const std::uint64_t first = told > 0 ? random.next() % islands.size() : 0;
    for (std::size_t i = 0; i < told; ++i) out.push_back(port::Peer{NodeId{}, islands[(first + i) % islands.size()]});
    return out;
}

}  // namespace ashlar::member
