#include "member/members_impl.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "member/entry_digest.h"
#include "member/heartbeat_digest.h"

namespace ashlar::member {
namespace {

/// A delay of more than this many rounds means that the node was paused (SIGSTOP, a suspended machine), not just busy.
constexpr std::int64_t away_rounds = 3;
/// After a pause, the node marks no further peer down for this many gossip rounds. That gives it time to read the
/// messages that have queued up, and lets other nodes' earlier failure reports expire.
constexpr std::int64_t lenient_rounds = fresh_rounds;
constexpr Duration tick_longest = milliseconds(250);
/// A node that is down and not in the ring is forgotten after this many rounds of silence.
constexpr std::int64_t absent_rounds = 30;
/// In a large cluster, Members::report() resends the entry for this many rounds, since gossip would be slow to do so.
constexpr std::uint64_t report_repeats = 2;
/// A node republishes its entry at least this often, because peers ignore heartbeats that are far ahead of the entry.
constexpr std::uint64_t refresh_rounds_most = 128;
/// In a large cluster, each round requests a new clock reading from at most this many peers whose clock is wrong.
constexpr std::size_t clock_checks_max = 2;

}  // namespace

Counters::Counters(Meter& meter)
    : rounds(meter.metric("ashlar_gossip_rounds_total", "Gossip rounds started by this node.", "member_rounds")),
      probes(meter.metric("ashlar_probes_total", "Probes sent to unresponsive nodes.", "member_probes")),
      probes_failed(
          meter.metric("ashlar_probes_failed_total", "Probes that received no response.", "member_probes_failed")),
      stalls(meter.metric("ashlar_pauses_total", "Times that this node was paused for more than a second.",
                          "member_pauses", "member_stalls")),
      duplicates(meter.metric("ashlar_duplicate_names_total", "Nodes seen with the same name as another node.",
                              "member_duplicate_names", "member_namesakes")),
      rejected(meter.metric("ashlar_nodes_rejected_total",
                            "Nodes rejected as incompatible, for example because of different plugins.",
                            "member_rejected", "member_turned_away")),
      unconfirmed(meter.metric("ashlar_down_reports_verified_total",
                               "Reports from peers that a node is down, which this node checked for itself.",
                               "member_claims_verified", "member_doubted")),
      marked_down(meter.metric("ashlar_nodes_marked_down_total", "Times that this node marked a peer as down.",
                               "member_marked_down", "member_condemned")),
      known(meter.status_only("member_known")),
      suspect(meter.status_only("member_suspect")),
      down(meter.status_only("member_down")) {}

std::string called(const wire::RosterEntry& entry) {
    return kit::text(printable(entry.name), " (", kit::hex16(entry.node.value), ")");
}

std::string lead_text(const PeerRecord& known) {
    const std::int64_t lead = known.clock.value().us / 1'000'000;
    return kit::text(called(known.entry), " is ", lead < 0 ? -lead : lead, lead < 0 ? " s behind" : " s ahead");
}

Members::Impl::Impl(FailureDetector& the_detector, Random& the_random, Log& the_log, Meter& meter, Rules the_rules,
                    wire::RosterEntry self)
    : detector(the_detector),
      random(the_random),
      log(the_log),
      counters(meter),
      rules(std::move(the_rules)),
      roster(std::move(self), std::max(rules.gossip_interval, milliseconds(1))),
      compatibility(the_log, meter),
      probing(the_random.next()) {
    rules.large_from = std::max(rules.large_from, 2u);
    rules.gossip_interval.us = std::max<std::int64_t>(rules.gossip_interval.us, 1000);
}

Instant Members::Impl::due() const {
    return schedule.started ? std::min({schedule.round, schedule.half_round, schedule.tick}) : Instant{0};
}

void Members::Impl::pump(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    roster.self.wall = turn.now.wall;
    if (!schedule.started) {
        schedule.started = true;
        schedule.tick = now;
        // A random offset keeps nodes that start together from gossiping in lockstep.
        const auto spread = static_cast<std::uint64_t>(rules.gossip_interval.us / 4);
        schedule.round = now + Duration{static_cast<std::int64_t>(random.next() % (spread + 1))};
    }
    detect_pause(now);
    if (now >= schedule.tick) tick(turn);
    if (now >= schedule.round) round(turn);
    if (now < schedule.half_round) return;
    schedule.half_round = port::never;
    gossip(turn, partners(rules.gossip_peers / 2), {});
}

void Members::Impl::detect_pause(Instant now) {
    schedule.now = now;
    if (!schedule.started) return;
    const Duration away = now - due();
    if (away.us <= rules.gossip_interval.us * away_rounds) return;
    counters.stalls.add();
    log.write(LogLevel::warn,
              kit::text("this node was paused for ", away.us / 1000,
                        " ms, or its machine was overloaded; ignoring the heartbeats missed in that time"));
    detector.paused(away, now);
    probing.clear();
    news.refresh();
    schedule.lenient_until = now + Duration{rules.gossip_interval.us * lenient_rounds};
    schedule.round = schedule.tick = now;
}

void Members::Impl::tick(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    ++schedule.ticks;
    expire_probes(turn);
    probe_for_detector(turn);
    judge(now);
    if (is_large()) probe_overdue(turn);
    const Duration step{std::min(tick_longest.us, rules.gossip_interval.us / 4)};
    schedule.tick = std::min(now + step, probing.earliest());
}

void Members::Impl::round(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    counters.rounds.add();
    ++schedule.rounds;
    schedule.overdue_probes = schedule.suspect_probes = 0;
    // Each node republishes its full entry periodically. The period grows with the cluster, so that a node receives
    // about 32 such entries per round, and the node ID staggers the nodes within the period.
    const std::uint64_t refresh_rounds =
        std::clamp<std::uint64_t>((roster.peers.size() + 1) * 2 / rules.large_from, 1, refresh_rounds_most);
    const bool refreshes = (schedule.rounds + roster.self.node.value) % refresh_rounds == 0;
    if (refreshes) news.refresh();
    beat(turn);
    // A large cluster contacts half of the peers in mid-round, to pass on what the first half has replied.
    const std::size_t later = is_large() ? rules.gossip_peers / 2 : 0;
    schedule.half_round = later != 0 ? now + Duration{rules.gossip_interval.us / 2} : port::never;
    std::vector<NodeId> nodes = partners(rules.gossip_peers - later);
    add_doubters(roster, nodes, random);
    // A large cluster contacts seeds only at each refresh, or a seed given by host name would be flooded by all nodes.
    gossip(turn, nodes,
           !is_large() || refreshes ? unmet_seeds.choose(roster, rules.seeds, random) : std::vector<View>{});
    if (is_large()) recheck_clocks(turn);
    if (schedule.rounds <= schedule.report_until)
        send_to_peer(turn, schedule.report_to, wire::GossipDelta{{roster.self}, {}});
    probe_doubtful(turn);
    const std::int64_t fifth = rules.gossip_interval.us / 5;
    const auto jitter = static_cast<std::int64_t>(random.next() % static_cast<std::uint64_t>(fifth + 1));
    schedule.round = now + Duration{rules.gossip_interval.us - fifth / 2 + jitter};
}

void Members::Impl::beat(const port::Turn& turn) {
    roster.self.wall = turn.now.wall;
    news.beat(roster.self, !is_large());
}

std::vector<NodeId> Members::Impl::partners(std::size_t count) {
    return is_large() ? choose_nearby(roster, count, random) : choose_anywhere(roster, count, random);
}

void Members::Impl::gossip(const port::Turn& turn, const std::vector<NodeId>& nodes, const std::vector<View>& seeds) {
    if (is_large()) news.observe(roster.self);
    if (nodes.empty() && seeds.empty()) return;
    // This node's own entry goes first, so that a peer that does not know it yet learns where to answer.
    const wire::Message own = wire::GossipDelta{{roster.self}, {}};
    const wire::Message digest =
        is_large() ? wire::GossipDigest{{}, heartbeat_digest(roster)} : entry_digest(roster, random);
    for (NodeId node : nodes) {
        send_to_peer(turn, node, own);
        send_to_peer(turn, node, digest);
    }
    for (View address : seeds) {
        const port::Peer seed{NodeId{}, address};
        turn.effects.send(seed, port::Channel::background, own);
        // In a large cluster a seed gets no digest, because this node's entry is enough for two clusters to meet.
        if (!is_large()) turn.effects.send(seed, port::Channel::background, digest);
    }
}

/// Asks peers with a wrong clock for a new reading, because in a large cluster their next message may be hours away.
void Members::Impl::recheck_clocks(const port::Turn& turn) {
    std::vector<NodeId> wrong;
    for (const Peer& peer : roster.peers)
        if (peer.clock_is_off && peer.state != PeerState::down) wrong.push_back(peer.node);
    for (NodeId node : choose(std::move(wrong), clock_checks_max, random))
        send_to_peer(turn, node, wire::GossipDelta{{roster.self}, {wire::RosterMark{node, 0, 0}}});
}

void Members::Impl::report(const port::Turn& turn, NodeId to) {
    beat(turn);
    send_to_peer(turn, to, wire::GossipDelta{{roster.self}, {}});
    if (!is_large()) return;
    schedule.report_to = to;
    schedule.report_until = schedule.rounds + report_repeats;
}

void Members::Impl::keep_to(const Ring& ring, Instant now) {
    if (ring.members.empty() || now - schedule.swept < rules.gossip_interval) return;
    schedule.swept = now;
    const Duration absent{rules.gossip_interval.us * absent_rounds};
    std::vector<NodeId> gone;
    for (const Peer& peer : roster.peers)
        if (peer.state == PeerState::down && now - peer.heard >= absent && ring.member(peer.node) == nullptr)
            gone.push_back(peer.node);
    for (NodeId node : gone) {
        log_peer_event("state", kit::existing(roster.find(node), in_roster).entry(),
                       "is down and not in the ring; removed it from the membership list", now);
        roster.forget(node);
        detector.forget(node);
        clocks.forget(node);
        ++changes;
    }
}

void Members::Impl::log_peer_event(View topic, const wire::RosterEntry& entry, const std::string& what, Instant now,
                                   LogLevel level) {
    if (auto line =
            said.say(kit::text(topic, kit::hex16(entry.node.value)), kit::text("node ", called(entry), " ", what), now))
        log.write_fields(level, *line, {{"peer", entry.name}, {"peer_id", kit::hex16(entry.node.value)}});
}

void Members::Impl::send_to_peer(const port::Turn& turn, NodeId to, const wire::Message& message) {
    const Peer* known = roster.find(to);
    if (known == nullptr) return;
    turn.effects.send(peer_of(roster.self, known->entry(), port::Channel::background), port::Channel::background,
                      message);
}

}  // namespace ashlar::member
