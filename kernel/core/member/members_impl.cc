#include "member/members_impl.h"

#include <algorithm>
#include <utility>

#include "base/clock_skew.h"
#include "kit/text.h"
#include "member/down_verdict.h"
#include "member/gossip_targets.h"

namespace ashlar::member {
namespace {

/// A call that is more rounds late than this means that the node was paused (SIGSTOP, a suspended machine), not busy.
constexpr std::int64_t away_rounds = 3;
/// An accusation counts while its author's entry was renewed within so many rounds.
constexpr std::int64_t fresh_rounds = 5;
/// For so many rounds after a pause the node marks no further peer down: it must first read what others sent meanwhile,
/// and every accusation from before has expired by then.
constexpr std::int64_t lenient_rounds = fresh_rounds;
constexpr Duration tick_longest = milliseconds(250);
/// An answer that arrives so long after the timeout still counts as a sign of life.
constexpr Duration late_answers = seconds(2);
/// The longest that a helper waits, whatever the request says.
constexpr Duration relay_longest = seconds(10);
/// Nodes that are down, in no ring and silent for so many rounds are forgotten.
constexpr std::int64_t absent_rounds = 30;
/// A refused node that has not sent its entry for so many rounds is down. It sends it to each seed and each member it
/// remembers, but not in every round.
constexpr std::int64_t refused_rounds = 15;
/// Doubtful peers probed per round.
constexpr std::size_t looks_max = 16;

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
    rules.gossip_interval.us = std::max<std::int64_t>(rules.gossip_interval.us, 1000);
}

Instant Members::Impl::due() const {
    return schedule.started ? std::min(schedule.round, schedule.tick) : Instant{0};
}

void Members::Impl::pump(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    roster.self.wall = turn.now.wall;
    if (!schedule.started) {
        schedule.started = true;
        schedule.tick = now;
        // Nodes that are started together must not send their gossip at the same moment for ever.
        const auto spread = static_cast<std::uint64_t>(rules.gossip_interval.us / 4);
        schedule.round = now + Duration{static_cast<std::int64_t>(random.next() % (spread + 1))};
    }
    notice(now);
    if (now >= schedule.tick) tick(turn);
    if (now >= schedule.round) round(turn);
}

void Members::Impl::notice(Instant now) {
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
    schedule.lenient_until = now + Duration{rules.gossip_interval.us * lenient_rounds};
    schedule.round = schedule.tick = now;
}

void Members::Impl::tick(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    for (const Asked& asked : probing.overdue(now, late_answers)) {
        if (asked.asker != NodeId{}) {
            say(turn, asked.asker, wire::ProbeResponse{asked.asker_ref, asked.target, false});
        } else if (asked.direct()) {
            counters.probes_failed.add();
            if (PeerRecord* known = roster.find(asked.target)) known->unanswered = true;
            detector.heard(asked.target, Evidence{Channel::probe, false, roster.self.node, 0, {}}, now);
        }
    }
    for (const Probe& wanted : detector.due(now)) {
        const Duration wait = wanted.wait.us > 0 ? wanted.wait : rules.probe_timeout;
        if (wanted.helpers.empty()) probe(turn, wanted.target, wanted.target, wait);
        for (NodeId helper : wanted.helpers) probe(turn, helper, wanted.target, wait);
    }
    judge(now);
    const Duration step{std::min(tick_longest.us, rules.gossip_interval.us / 4)};
    schedule.tick = std::min(now + step, probing.earliest());
}

void Members::Impl::round(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    counters.rounds.add();
    ++schedule.rounds;
    ++roster.self.heartbeat;
    // This node's own entry goes first, so that a peer that does not know it yet learns where to answer.
    const wire::Message own = wire::GossipDelta{{roster.self}, {}};
    const wire::Message digest = roster.digest(random);
    for (port::Peer& peer : choose_targets(roster, rules.seeds, rules.gossip_peers, random)) {
        if (peer.node == NodeId{}) peer.protocol = compatibility.protocol_at(peer.address);
        turn.effects.send(peer, port::Channel::background, own);
        turn.effects.send(peer, port::Channel::background, digest);
    }
    // Probe the peers that are in doubt, so that detectors that use gossip alone get a second channel. Probe those
    // known only through others. Probe again those that did not answer, so that one lost message does not count against
    // them for ever.
    std::vector<NodeId> doubtful;
    for (const auto& [node, known] : roster.peers)
        if ((!believed(known) || !known.proven || known.unanswered) && !probing.waits_for(node))
            doubtful.push_back(node);
    for (NodeId node : choose(std::move(doubtful), looks_max, random)) probe(turn, node, node, rules.probe_timeout);
    const std::int64_t fifth = rules.gossip_interval.us / 5;
    const auto jitter = static_cast<std::int64_t>(random.next() % static_cast<std::uint64_t>(fifth + 1));
    schedule.round = now + Duration{rules.gossip_interval.us - fifth / 2 + jitter};
}

void Members::Impl::judge(Instant now) {
    for (auto& [node, known] : roster.peers) known.own = detector.suspicion(node, now);
    gather_accusers(roster, Instant{now.us - rules.gossip_interval.us * fresh_rounds});
    std::int64_t suspect = 0, down = 0;
    for (auto& [node, known] : roster.peers) {
        settle(node, known, now);
        compare_clock(known);
        suspect += known.state == PeerState::suspect ? 1 : 0;
        down += known.state == PeerState::down ? 1 : 0;
    }
    accuse(now);
    counters.known.set(static_cast<std::int64_t>(roster.peers.size()) + 1);
    counters.suspect.set(suspect);
    counters.down.set(down);
}

void Members::Impl::keep_to(const Ring& ring, Instant now) {
    if (ring.members.empty() || now - schedule.swept < rules.gossip_interval) return;
    schedule.swept = now;
    const Duration absent{rules.gossip_interval.us * absent_rounds};
    std::vector<NodeId> gone;
    for (const auto& [node, known] : roster.peers)
        if (known.state == PeerState::down && now - known.heard >= absent && ring.member(node) == nullptr)
            gone.push_back(node);
    for (NodeId node : gone) {
        tell("state", kit::existing(roster.find(node), in_roster).entry,
             "is down and not in the ring; removed it from the membership list", now);
        roster.forget(node);
        detector.forget(node);
        ++changes;
    }
}

void Members::Impl::judge_one(NodeId node, PeerRecord& known, Instant now) {
    known.own = detector.suspicion(node, now);
    settle(node, known, now);
}

Instant Members::Impl::refused_since() const {
    return Instant{schedule.now.us - rules.gossip_interval.us * refused_rounds};
}

void Members::Impl::settle(NodeId node, PeerRecord& known, Instant now) {
    // Nothing may be sent to a node that is refused. The log has the reason already.
    if (compatibility.refuses_since(node, refused_since())) {
        if (known.state != PeerState::down) ++changes;
        known.state = PeerState::down;
        return;
    }
    const PeerState state = verdict(roster, node, known, lenient(now));
    if (state == known.state) return;
    std::string why;
    if (state == PeerState::suspect || state == PeerState::down) why = reasons(known);
    tell("state", known.entry,
         kit::text("is ", name_of(state), " (was ", name_of(known.state), ")", why.empty() ? "" : ": ", why), now,
         state == PeerState::down ? LogLevel::warn : LogLevel::info);
    if (state == PeerState::down) counters.marked_down.add();
    known.state = state;
    ++changes;
}

void Members::Impl::tell(View topic, const wire::RosterEntry& entry, const std::string& what, Instant now,
                         LogLevel level) {
    if (auto line =
            said.say(kit::text(topic, kit::hex16(entry.node.value)), kit::text("node ", called(entry), " ", what), now))
        log.write_fields(level, *line, {{"peer", entry.name}, {"peer_id", kit::hex16(entry.node.value)}});
}

void Members::Impl::compare_clock(PeerRecord& known) {
    if (known.clock_is_off == base::is_far_off(known.clock.value(), rules.clock_skew)) return;
    known.clock_is_off = !known.clock_is_off;
    const std::string line =
        known.clock_is_off
            ? kit::text("the clock of ", lead_text(known),
                        " relative to this node, which exceeds limits.clock_skew: one of the two clocks is wrong")
            : kit::text("the clocks of ", called(known.entry), " and this node are in sync again");
    log.write_fields(known.clock_is_off ? LogLevel::warn : LogLevel::info, line,
                     {{"peer", known.entry.name}, {"peer_id", kit::hex16(known.entry.node.value)}});
}

/// Accuses only nodes that this node's own detector suspects: a repeated accusation would look like a second witness.
void Members::Impl::accuse(Instant now) {
    std::vector<NodeId>& accuses = roster.self.accuses;
    accuses.clear();
    if (lenient(now)) return;
    for (const auto& [node, known] : roster.peers)
        if (!believed(known)) accuses.push_back(node);
    if (accuses.size() <= accuses_max) return;
    const std::size_t first = schedule.rounds * accuses_max % accuses.size();
    std::rotate(accuses.begin(), accuses.begin() + static_cast<std::ptrdiff_t>(first), accuses.end());
    accuses.resize(accuses_max);
    std::sort(accuses.begin(), accuses.end());
}

void Members::Impl::probe(const port::Turn& turn, NodeId to, NodeId target, Duration wait) {
    const Instant now = turn.now.steady;
    begin(turn, Asked{to, target, now, now + wait, {}, {}}, wait);
}

void Members::Impl::relay(const port::Turn& turn, NodeId asker, const wire::Probe& asked) {
    const Instant now = turn.now.steady;
    const Duration wait = std::min(asked.wait.us > 0 ? asked.wait : rules.probe_timeout, relay_longest);
    // Wait for half of the time. The rest is for the way to and from the asking node, which doubts its own health if no
    // answer comes in time.
    begin(turn, Asked{asked.target, asked.target, now, now + Duration{wait.us / 2}, asker, asked.ref}, wait);
}

void Members::Impl::begin(const port::Turn& turn, const Asked& asked, Duration wait) {
    if (roster.find(asked.to) == nullptr) return;
    const auto ref = probing.begin(asked);
    if (!ref) return;
    counters.probes.add();
    schedule.tick = std::min(schedule.tick, asked.until);
    say(turn, asked.to, wire::Probe{*ref, asked.target, wait});
}

void Members::Impl::say(const port::Turn& turn, NodeId to, const wire::Message& message) {
    const PeerRecord* known = roster.find(to);
    if (known == nullptr) return;
    turn.effects.send(peer_of(roster.self, known->entry, port::Channel::background), port::Channel::background,
                      message);
}

}  // namespace ashlar::member
