// Decides whether each peer is alive, suspect or down, and which peers this node reports as failed.
#include <algorithm>

#include "base/clock_skew.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "member/down_verdict.h"
#include "member/members_impl.h"

namespace ashlar::member {
namespace {

/// An incompatible node counts as stopped if it has not contacted this node for this many gossip rounds. A running node
/// contacts its seeds and the members that it remembers, but not in every round, hence the margin.
constexpr std::int64_t refused_rounds = 15;
/// To save CPU time, a large cluster recomputes a peer's state only once in `sweep_ticks` ticks if the peer's heartbeat
/// has risen within the last `calm_rounds` gossip rounds and no other evidence about it has arrived.
constexpr std::int64_t calm_rounds = 2;
constexpr std::uint64_t sweep_ticks = 32;
/// In a large cluster, only a failed peer's neighbours in ID order normally report it. In case they do not, any node
/// reports the peer once its own detector has found it down for this many gossip rounds and no other node agrees.
constexpr std::int64_t unconfirmed_rounds = 10;
/// At least this many nodes report a failed peer, because the swim detector is slower with under three confirmations.
constexpr std::uint32_t accusers_least = 4;

}  // namespace

void Members::Impl::judge(Instant now) {
    const bool judges_all = !is_large();
    const Instant calm_from{now.us - rounds(calm_rounds).us};
    std::vector<Peer*> judged;
    std::uint64_t turn = schedule.ticks;
    bool has_accusations = false;
    for (Peer& peer : roster.peers) {
        has_accusations = has_accusations || peer.accuses || peer.is_accused;
        const bool is_calm =
            peer.state == PeerState::alive && peer.proven && !peer.is_stirred && peer.advanced.us > calm_from.us;
        if (++turn % sweep_ticks == 0 || judges_all || !is_calm) judged.push_back(&peer);
    }
    for (Peer* peer : judged) peer->set_opinion(detector.suspicion(peer->node, now));
    if (has_accusations) gather_accusers(roster, Instant{now.us - rounds(fresh_rounds).us});
    std::int64_t suspect = 0, down = 0;
    for (Peer* peer : judged) {
        peer->is_stirred = false;
        update_state(*peer, now);
        compare_clock(*peer);
        suspect += peer->state == PeerState::suspect ? 1 : 0;
        down += peer->state == PeerState::down ? 1 : 0;
    }
    roster.self.accuses.clear();
    if (suspect + down != 0 && !lenient(now)) accuse(now);
    counters.known.set(static_cast<std::int64_t>(roster.peers.size()) + 1);
    counters.suspect.set(suspect);
    counters.down.set(down);
}

void Members::Impl::judge_one(Peer& peer, Instant now) {
    peer.set_opinion(detector.suspicion(peer.node, now));
    update_state(peer, now);
}

Instant Members::Impl::refused_since() const {
    return Instant{schedule.now.us - rounds(refused_rounds).us};
}

void Members::Impl::update_state(Peer& peer, Instant now) {
    // An incompatible node counts as down, so that it receives no requests. The reason has already been logged.
    if (compatibility.refuses_since(peer.node, refused_since())) {
        if (peer.state != PeerState::down) ++changes;
        peer.state = PeerState::down;
        return;
    }
    const PeerState state = verdict(roster, peer, lenient(now));
    if (state == peer.state) return;
    std::string why;
    if (state == PeerState::suspect || state == PeerState::down) why = reasons(*peer.record);
    // A stop has its own rate limit, so that it is logged even if the peer's state has just changed several times.
    log_peer_event(peer.entry().stopping ? "stop" : "state", peer.entry(),
                   kit::text("is ", name_of(state), " (was ", name_of(peer.state), ")", why.empty() ? "" : ": ", why),
                   now, state == PeerState::down ? LogLevel::warn : LogLevel::info);
    if (state == PeerState::down) {
        const PeerRecord& known = *peer.record;
        const bool has_second_source = !known.accusers.empty() || known.entry.stopping || known.own.against.size() > 1;
        kit::invariant(known.own.state == PeerState::down && has_second_source,
                       "a peer is marked down only if the failure detector and a second source agree");
        counters.marked_down.add();
    }
    peer.state = state;
    ++changes;
}

void Members::Impl::compare_clock(Peer& peer) {
    const PeerRecord& known = *peer.record;
    if (peer.clock_is_off == base::is_far_off(known.clock.value(), rules.clock_skew)) return;
    peer.clock_is_off = !peer.clock_is_off;
    const std::string line =
        peer.clock_is_off
            ? kit::text("the clock of ", lead_text(known),
                        " relative to this node, which exceeds limits.clock_skew: one of the two clocks is wrong")
            : kit::text("the clocks of ", called(known.entry), " and this node are in sync again");
    log.write_fields(peer.clock_is_off ? LogLevel::warn : LogLevel::info, line,
                     {{"peer", known.entry.name}, {"peer_id", kit::hex16(known.entry.node.value)}});
}

/// Reports, in this node's gossip entry, the peers that its own detector suspects. Others' reports are not repeated.
///
/// Whenever that list changes, all nodes fetch the entry again. So in a large cluster a suspect is listed only by the
/// nearest live nodes that precede it in the order of IDs, eight by default, however many nodes have failed.
void Members::Impl::accuse(Instant now) {
    std::vector<NodeId>& accuses = roster.self.accuses;
    const std::size_t all = roster.peers.size(), own_place = roster.place_of(roster.self.node);
    const std::size_t accusers = is_large() ? std::max(rules.large_from / 8, accusers_least) : all + 1;
    std::size_t nearer = 0;
    for (std::size_t i = own_place; i < own_place + all; ++i) {
        const Peer& peer = roster.peers[i < all ? i : i - all];
        if (peer.is_believed()) {
            ++nearer;
            continue;
        }
        const bool is_unconfirmed = peer.opinion == PeerState::down && peer.state != PeerState::down &&
                                    now - peer.record->own.since >= rounds(unconfirmed_rounds);
        if (nearer < accusers || is_unconfirmed) accuses.push_back(peer.node);
    }
    std::sort(accuses.begin(), accuses.end());
    if (accuses.size() <= accuses_max) return;
    const std::size_t first = schedule.rounds * accuses_max % accuses.size();
    std::rotate(accuses.begin(), accuses.begin() + static_cast<std::ptrdiff_t>(first), accuses.end());
    accuses.resize(accuses_max);
    std::sort(accuses.begin(), accuses.end());
}

void Members::Impl::alive(NodeId node, const Evidence& evidence, Instant now) {
    detector.heard(node, evidence, now);
    Peer* known = roster.find(node);
    if (known == nullptr) return;
    known->heard = known->checked = now;
    known->proven = known->is_stirred = true;
    if (evidence.channel == Channel::probe) known->unanswered = false;
    if (known->state != PeerState::alive) judge_one(*known, now);
}

void Members::Impl::failed(NodeId node, const Evidence& evidence, Instant now) {
    detector.heard(node, evidence, now);
    Peer* known = roster.find(node);
    if (known == nullptr) return;
    known->is_stirred = true;
    if (evidence.channel == Channel::probe) known->unanswered = true;
}

}  // namespace ashlar::member
