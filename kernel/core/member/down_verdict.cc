#include "member/down_verdict.h"

#include <algorithm>
#include <string>

#include "kit/text.h"

namespace ashlar::member {
namespace {

const char* name_of_channel(Channel channel) {
    switch (channel) {
        case Channel::gossip:
            return "gossip";
        case Channel::probe:
            return "probe";
        case Channel::indirect:
            return "indirect probe";
        case Channel::data_path:
            return "requests";
        case Channel::word:
            return "word";
    }
    return "?";
}

/// Counts the channels of this node's own observations. The reports of other nodes count through `accusers`.
std::size_t own_channels(const Opinion& opinion) {
    std::vector<Channel> channels = opinion.against;
    std::sort(channels.begin(), channels.end());
    channels.erase(std::unique(channels.begin(), channels.end()), channels.end());
    return static_cast<std::size_t>(std::ranges::count_if(channels, [](Channel c) { return c != Channel::word; }));
}

bool another_witness(const Roster& roster, NodeId node) {
    return std::ranges::any_of(roster.peers,
                               [node](const Peer& peer) { return peer.node != node && peer.is_believed(); });
}

bool second_source(const Roster& roster, const Peer& peer) {
    if (peer.is_accused || peer.entry().stopping) return true;
    return !another_witness(roster, peer.node) && own_channels(peer.record->own) >= 2;
}

}  // namespace

void gather_accusers(Roster& roster, Instant fresh_from) {
    std::vector<const Peer*> accusers;
    for (Peer& peer : roster.peers) {
        if (peer.accuses && peer.is_believed() && peer.advanced > fresh_from && peer.is_current())
            accusers.push_back(&peer);
        if (!peer.is_accused) continue;
        peer.record->accusers.clear();
        peer.is_accused = false;
    }
    for (const Peer* accuser : accusers)
        for (NodeId node : accuser->entry().accuses) {
            Peer* accused = node == accuser->node ? nullptr : roster.find(node);
            if (accused == nullptr) continue;
            accused->record->accusers.push_back(accuser->node);
            accused->is_accused = true;
        }
}

PeerState verdict(const Roster& roster, const Peer& peer, bool lenient) {
    switch (peer.opinion) {
        case PeerState::down:
            if (peer.state == PeerState::down) return PeerState::down;
            return !lenient && second_source(roster, peer) ? PeerState::down : PeerState::suspect;
        case PeerState::suspect:
            return PeerState::suspect;
        default:
            // The peer announced that it stops; or it never showed life here, and others report it.
            if (peer.entry().stopping || (!peer.proven && peer.is_accused)) return PeerState::suspect;
            return peer.opinion;
    }
}

std::string reasons(const PeerRecord& known) {
    std::string out;
    for (Channel channel : known.own.against) {
        if (channel == Channel::word) continue;
        out += out.empty() ? "no response to " : ", ";
        out += name_of_channel(channel);
    }
    constexpr std::size_t named_max = 3;
    for (std::size_t i = 0; i < known.accusers.size() && i < named_max; ++i) {
        out += i > 0 ? ", " : out.empty() ? "suspected by " : "; suspected by ";
        out += kit::hex16(known.accusers[i].value);
    }
    if (known.accusers.size() > named_max) out += kit::text(" and ", known.accusers.size() - named_max, " more");
    if (known.entry.stopping) out += out.empty() ? "it is stopping" : "; it is stopping";
    return out;
}

const char* name_of(PeerState state) {
    switch (state) {
        case PeerState::alive:
            return "alive";
        case PeerState::slow:
            return "slow";
        case PeerState::suspect:
            return "suspect";
        case PeerState::down:
            return "down";
    }
    return "?";
}

}  // namespace ashlar::member
