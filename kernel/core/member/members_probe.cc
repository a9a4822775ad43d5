// Decides which peers are probed, and sends the probes.
#include <algorithm>
#include <utility>

#include "member/members_impl.h"

namespace ashlar::member {
namespace {

/// A response that arrives up to this long after the timeout still counts as a sign of life.
constexpr Duration late_answers = seconds(2);
/// A node that relays a probe waits at most this long, whatever the request asks for.
constexpr Duration relay_longest = seconds(10);
/// The limit on probes per gossip round, for each of probe_doubtful(), probe_overdue() and probe_for_detector().
constexpr std::size_t looks_max = 16;
/// A heartbeat is overdue after this many gossip rounds. With 1,000 nodes, about one heartbeat in 100,000 is that late.
constexpr std::int64_t overdue_rounds = 4;

}  // namespace

void Members::Impl::expire_probes(const port::Turn& turn) {
    for (const Asked& asked : probing.overdue(turn.now.steady, late_answers)) {
        if (asked.asker != NodeId{}) {
            send_to_peer(turn, asked.asker, wire::ProbeResponse{asked.asker_ref, asked.target, false});
        } else if (asked.direct()) {
            counters.probes_failed.add();
            failed(asked.target, Evidence{Channel::probe, false, roster.self.node, 0, {}}, turn.now.steady);
        }
    }
}

/// In a large cluster, only the nodes that report a peer as down probe it. The others learn of its return by gossip.
bool Members::Impl::is_probed_by_others(const Peer& peer) const {
    return peer.state == PeerState::down && is_large() && !std::ranges::binary_search(roster.self.accuses, peer.node);
}

/// Sends the probes that the failure detector requests. In a large cluster, probes of peers that are already suspected
/// are limited per round. Other probes are always sent, because the detector counts an unsent probe as failed.
void Members::Impl::probe_for_detector(const port::Turn& turn) {
    const auto send = [&](const Probe& wanted) {
        const Duration wait = wanted.wait.us > 0 ? wanted.wait : rules.probe_timeout;
        if (wanted.helpers.empty()) probe(turn, wanted.target, wanted.target, wait);
        for (NodeId helper : wanted.helpers) probe(turn, helper, wanted.target, wait);
    };
    const std::vector<Probe> due = detector.due(turn.now.steady);
    std::vector<const Probe*> rationed;
    for (const Probe& wanted : due) {
        Peer* target = roster.find(wanted.target);
        if (target != nullptr) target->is_stirred = true;
        if (!is_large() || target == nullptr || target->is_believed())
            send(wanted);
        else if (!is_probed_by_others(*target))
            rationed.push_back(&wanted);
    }
    for (std::size_t i = 0; i < rationed.size() && schedule.suspect_probes < looks_max; ++i) {
        std::swap(rationed[i], rationed[i + random.next() % (rationed.size() - i)]);
        ++schedule.suspect_probes;
        send(*rationed[i]);
    }
}

/// Probes the peers whose heartbeat is overdue, so that they can respond before the failure detector suspects them.
/// Gossip has no upper bound on its delay, and a large cluster has so many pairs of nodes that rare delays do occur.
void Members::Impl::probe_overdue(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    if (lenient(now)) return;
    const std::int64_t since_us = now.us - rounds(overdue_rounds).us;
    std::vector<NodeId> overdue;
    for (const Peer& peer : roster.peers)
        if (peer.checked.us <= since_us && peer.state <= PeerState::slow) overdue.push_back(peer.node);
    for (NodeId node : choose(std::move(overdue), looks_max - schedule.overdue_probes, random)) {
        ++schedule.overdue_probes;
        kit::existing(roster.find(node), in_roster).checked = now;
        probe(turn, node, node, rules.probe_timeout);
    }
}

/// Probes three kinds of peer. Suspected peers are probed to give the failure detector evidence other than gossip.
/// Peers that are known only through other nodes are probed to confirm that they are alive. Peers that missed their
/// last probe are probed again, so that one lost message does not count against them for ever.
void Members::Impl::probe_doubtful(const port::Turn& turn) {
    const bool awaits_marks = is_large();
    const Instant recently{turn.now.steady.us - rounds(overdue_rounds).us};
    std::vector<NodeId> doubtful;
    for (const Peer& peer : roster.peers) {
        // In a large cluster, a newly discovered peer needs no probe while its heartbeat keeps rising in digests.
        const bool is_unproven = !peer.proven && (!awaits_marks || peer.is_accused || peer.advanced <= recently);
        if (peer.is_believed() && !is_unproven && !peer.unanswered) continue;
        if (!is_probed_by_others(peer) && !probing.waits_for(peer.node)) doubtful.push_back(peer.node);
    }
    for (NodeId node : choose(std::move(doubtful), looks_max, random)) probe(turn, node, node, rules.probe_timeout);
}

void Members::Impl::probe(const port::Turn& turn, NodeId to, NodeId target, Duration wait) {
    const Instant now = turn.now.steady;
    send_probe(turn, Asked{to, target, now, now + wait, {}, {}}, wait);
}

void Members::Impl::relay(const port::Turn& turn, NodeId asker, const wire::Probe& asked) {
    const Instant now = turn.now.steady;
    const Duration wait = std::min(asked.wait.us > 0 ? asked.wait : rules.probe_timeout, relay_longest);
    // Give the target only half of the timeout, so that even a "no response" report reaches the requesting node in
    // time. A requesting node that gets no report at all concludes that it may be unhealthy itself.
    send_probe(turn, Asked{asked.target, asked.target, now, now + Duration{wait.us / 2}, asker, asked.ref}, wait);
}

void Members::Impl::send_probe(const port::Turn& turn, const Asked& asked, Duration wait) {
    if (roster.find(asked.to) == nullptr) return;
    const auto ref = probing.begin(asked);
    if (!ref) return;
    counters.probes.add();
    schedule.tick = std::min(schedule.tick, asked.until);
    send_to_peer(turn, asked.to, wire::Probe{*ref, asked.target, wait});
}

}  // namespace ashlar::member
