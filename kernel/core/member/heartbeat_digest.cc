#include "member/heartbeat_digest.h"

#include <algorithm>

#include "kit/invariant.h"
#include "member/entry_digest.h"

namespace ashlar::member {
namespace {

wire::HeartbeatMark make_mark(NodeId node, std::uint32_t incarnation, std::uint64_t heartbeat, std::uint64_t news,
                              std::uint64_t held) {
    kit::invariant(held <= news && news <= heartbeat, versions_are_ordered);
    const auto distance = [](std::uint64_t later, std::uint64_t earlier) {
        return static_cast<std::uint16_t>(std::min<std::uint64_t>(later - earlier, UINT16_MAX));
    };
    return {node, heartbeat, incarnation, distance(heartbeat, news), distance(news, held)};
}

wire::HeartbeatMark heartbeat_mark(const Peer& peer) {
    return make_mark(peer.node, peer.incarnation, peer.heartbeat, peer.news, peer.held);
}

std::uint64_t held_by_sender(const wire::HeartbeatMark& mark) {
    return mark.heartbeat - mark.news_age - mark.lag;
}

/// Rotates the items by a random amount, so that the size limit does not always cut off the same ones.
template <class Item>
void start_anywhere(std::vector<Item>& items, Random& random) {
    if (items.size() < 2) return;
    std::rotate(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(random.next() % items.size()), items.end());
}

/// The nodes whose gossip entries differ between a peer's digest and this node's membership list.
struct EntryDifferences {
    std::vector<const Peer*> unknown_there, newer_here;
    std::vector<wire::RosterMark> unknown_here, newer_there;

    void compare(const Peer& peer, const wire::HeartbeatMark& mark) {
        const std::pair here(peer.incarnation, peer.held), there(mark.incarnation, held_by_sender(mark));
        if (here > there) newer_here.push_back(&peer);
        if (here < there) newer_there.push_back(wire::RosterMark{peer.node, peer.incarnation, peer.held});
    }
};

}  // namespace

std::vector<wire::HeartbeatMark> heartbeat_digest(const Roster& roster) {
    const wire::RosterEntry& self = roster.self;
    const std::size_t own_place = roster.place_of(self.node);
    std::vector<wire::HeartbeatMark> out(roster.peers.size() + 1);
    out[own_place] = make_mark(self.node, self.incarnation, self.heartbeat, version_of(self), version_of(self));
    for (std::size_t i = 0; i < roster.peers.size(); ++i)
        out[i < own_place ? i : i + 1] = heartbeat_mark(roster.peers[i]);
    return out;
}

MergedHeartbeats merge_heartbeats(Roster& roster, const std::vector<wire::HeartbeatMark>& marks, Instant now) {
    MergedHeartbeats out;
    out.advanced.reserve(marks.size());
    Peer* peer = roster.peers.data();
    Peer* const end = peer + roster.peers.size();
    for (const wire::HeartbeatMark& mark : marks) {
        while (peer != end && peer->node.value < mark.node.value) ++peer;
        if (peer == end || peer->node.value != mark.node.value) {
            if (mark.node == roster.self.node) out.own = mark;
            continue;
        }
        if (mark.heartbeat <= peer->heartbeat || mark.incarnation != peer->incarnation) continue;
        if (mark.heartbeat - peer->held > heartbeat_slack || peer->is_refused) continue;
        peer->heartbeat = mark.heartbeat;
        peer->news = mark.heartbeat - mark.news_age;
        peer->held = std::min(peer->held, peer->news);
        peer->advanced = peer->heard = peer->checked = now;
        // One rise of the heartbeat may be old news of a dead node, so only the second proves that the peer is alive.
        if (peer->is_marked) peer->proven = true;
        peer->is_marked = true;
        out.advanced.push_back(peer);
    }
    return out;
}

HeartbeatAnswer answer_heartbeat_digest(const Roster& roster, const std::vector<wire::HeartbeatMark>& marks,
                                        Random& random) {
    const wire::RosterEntry& self = roster.self;
    HeartbeatAnswer out;
    std::vector<wire::HeartbeatMark>& higher = out.heartbeats.heartbeats;
    higher.reserve(marks.size());
    EntryDifferences differences;
    bool lacks_self = true;
    const Peer* peer = roster.peers.data();
    const Peer* const end = peer + roster.peers.size();
    for (const wire::HeartbeatMark& mark : marks) {
        for (; peer != end && peer->node.value < mark.node.value; ++peer) differences.unknown_there.push_back(peer);
        if (peer != end && peer->node.value == mark.node.value) {
            if (peer->heartbeat > mark.heartbeat && peer->incarnation == mark.incarnation)
                higher.push_back(heartbeat_mark(*peer));
            differences.compare(*peer++, mark);
        } else if (mark.node == self.node) {
            // Send this node's own entry whenever the sender's copy is behind, even by one heartbeat, so that direct
            // gossip partners always have the current statistics and epoch.
            lacks_self = newer(self, mark) || held_by_sender(mark) < version_of(self);
        } else if (!roster.is_gone({mark.node, mark.incarnation, mark.heartbeat})) {
            differences.unknown_here.push_back(wire::RosterMark{mark.node, 0, 0});
        }
    }
    for (; peer != end; ++peer) differences.unknown_there.push_back(peer);

    out.entries.entries.reserve(
        std::min(1 + differences.unknown_there.size() + differences.newer_here.size(), entries_max));
    EntryBudget budget(out.entries);
    if (lacks_self) budget.add(self);
    for (auto* peers : {&differences.unknown_there, &differences.newer_here}) {
        start_anywhere(*peers, random);
        for (const Peer* offered : *peers)
            if (!budget.full()) budget.add(offered->entry());
    }
    std::vector<wire::RosterMark>& wanted = out.entries.wanted;
    for (auto* requests : {&differences.unknown_here, &differences.newer_there}) {
        start_anywhere(*requests, random);
        requests->resize(std::min(requests->size(), entries_max - wanted.size()));
        wanted.insert(wanted.end(), requests->begin(), requests->end());
    }
    return out;
}

}  // namespace ashlar::member
