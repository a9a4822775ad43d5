#include "member/gossip_targets.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace ashlar::member {
namespace {

/// A node that knows no peer contacts this many seeds per round, because clients may be waiting for it to join.
constexpr std::size_t seeds_max = 16;

/// choose_nearby() picks random peers once in this many calls, in case the links to its usual peers have failed.
constexpr std::uint64_t distant_one_in = 40;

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

std::vector<NodeId> choose_anywhere(const Roster& roster, std::size_t count, Random& random) {
    std::vector<NodeId> living;
    for (const Peer& peer : roster.peers)
        if (peer.state != PeerState::down) living.push_back(peer.node);
    return choose(std::move(living), count, random);
}

std::vector<NodeId> choose_nearby(const Roster& roster, std::size_t count, Random& random) {
    const auto is_live = [](const Peer& peer) { return peer.proven && peer.state <= PeerState::slow; };
    const std::size_t all = roster.peers.size(), first = roster.place_of(roster.self.node);
    std::vector<NodeId> nearby;
    std::size_t distance = 0;
    for (std::size_t i = first; i < first + all; ++i) {
        const Peer& peer = roster.peers[i < all ? i : i - all];
        if (is_live(peer) && std::has_single_bit(++distance)) nearby.push_back(peer.node);
    }
    // A node that finds few of its peers alive may itself be cut off, so it tries arbitrary peers more often.
    const std::uint64_t anywhere_one_in = distance * 2 <= all ? 2 : distant_one_in;
    if (nearby.empty() || random.next() % anywhere_one_in == 0) return choose_anywhere(roster, count, random);
    return choose(std::move(nearby), count, random);
}

void add_doubters(const Roster& roster, std::vector<NodeId>& chosen, Random& random) {
    std::vector<NodeId> fallen, accusers;
    for (const Peer& peer : roster.peers) {
        if (peer.state == PeerState::down) fallen.push_back(peer.node);
        if (peer.accuses && std::ranges::binary_search(peer.entry().accuses, roster.self.node))
            accusers.push_back(peer.node);
    }
    if (random.next() % (roster.peers.size() - fallen.size() + 1) < fallen.size())
        for (NodeId node : choose(fallen, 1, random)) chosen.push_back(node);
    for (NodeId node : choose(accusers, 1, random))
        if (std::find(chosen.begin(), chosen.end(), node) == chosen.end()) chosen.push_back(node);
}

std::vector<View> UnmetSeeds::choose(const Roster& roster, const std::vector<std::string>& seeds, Random& random) {
    if (std::exchange(as_of_, roster.address_changes()) != roster.address_changes()) {
        std::vector<View> met{roster.self.background_at};
        for (const Peer& peer : roster.peers) met.push_back(peer.entry().background_at);
        std::ranges::sort(met);
        unmet_.clear();
        for (const std::string& seed : seeds)
            if (!std::ranges::binary_search(met, View(seed))) unmet_.push_back(seed);
    }
    const std::size_t told = std::min(unmet_.size(), roster.peers.empty() ? seeds_max : 1);
    const std::uint64_t first = told > 0 ? random.next() % unmet_.size() : 0;
    std::vector<View> out;
    for (std::size_t i = 0; i < told; ++i) out.push_back(unmet_[(first + i) % unmet_.size()]);
    return out;
}

}  // namespace ashlar::member
