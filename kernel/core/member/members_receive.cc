// Handles messages from other nodes.
#include <algorithm>
#include <iterator>

#include "base/clock_skew.h"
#include "kit/text.h"
#include "ledger/ledger.h"
#include "member/entry_digest.h"
#include "member/heartbeat_digest.h"
#include "member/members_impl.h"

namespace ashlar::member {
namespace {

/// The clock estimate covers so many rounds, since some messages take long.
constexpr std::int64_t clock_rounds = 5;

}  // namespace

bool Members::Impl::hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message) {
    const auto* digest = std::get_if<wire::GossipDigest>(&message);
    const auto* delta = std::get_if<wire::GossipDelta>(&message);
    const auto* asked = std::get_if<wire::Probe>(&message);
    const auto* answer = std::get_if<wire::ProbeResponse>(&message);
    if (!digest && !delta && !asked && !answer) return false;
    const Instant now = turn.now.steady;
    roster.self.wall = turn.now.wall;
    notice(now);
    if (!spreads_all()) news.observe(roster.self);
    if (from.node == NodeId{}) return true;
    if (from.node == roster.self.node) {
        if (delta) hear_duplicate(turn, from, *delta);
        return true;
    }
    if (Peer* known = roster.find(from.node); known != nullptr && !compatibility.refuses(from.node)) {
        if (known->record->is_outdated(from.incarnation)) {
            if (delta) is_outdated(turn, from, *delta);
            return true;
        }
        known->heard = now;
        known->proven = true;
    }
    if (delta) heard(turn, from, *delta);
    if (compatibility.refuses(from.node)) return true;
    if (digest) heard(turn, from, *digest);
    if (asked) heard(turn, from, *asked);
    if (answer) heard(turn, from, *answer);
    return true;
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDigest& digest) {
    if (roster.find(from.node) == nullptr) return;
    const auto answer = [&](wire::GossipDelta& delta) {
        if (delta.entries.empty() && delta.wanted.empty() && delta.heartbeats.empty()) return;
        say(turn, from.node, std::move(delta));
    };
    if (digest.heartbeats.empty()) {
        wire::GossipDelta delta = answer_entry_digest(roster, digest.marks, random);
        return answer(delta);
    }
    take_marks(from.node, digest.heartbeats, turn.now.steady);
    HeartbeatAnswer deltas = answer_heartbeat_digest(roster, digest.heartbeats, random);
    answer(deltas.entries);
    answer(deltas.heartbeats);
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) take(turn, from, entry);
    if (compatibility.refuses(from.node)) return;
    if (!delta.heartbeats.empty() && roster.find(from.node) != nullptr)
        take_marks(from.node, delta.heartbeats, turn.now.steady);
    if (delta.wanted.empty()) return;
    wire::GossipDelta given = wanted_entries(roster, delta.wanted);
    if (!given.entries.empty()) say(turn, from.node, std::move(given));
}

void Members::Impl::take_marks(NodeId from, const std::vector<wire::HeartbeatMark>& marks, Instant now) {
    const TakenHeartbeats taken = take_heartbeats(roster, marks, now);
    for (Peer* peer : taken.advanced) {
        detector.heard(peer->node, Evidence{Channel::gossip, true, from, peer->heartbeat, {}}, now);
        if (peer->state != PeerState::alive) judge_one(*peer, now);
        if (peer->accuses) apply_accusations(*peer, {}, now);
    }
    if (taken.own) about_self(*taken.own);
}

/// The process reports an incarnation of its node that is over. It only gets the newer entry, at the address it gives.
void Members::Impl::is_outdated(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) {
        if (entry.node != from.node || !well_formed(entry)) continue;
        turn.effects.send(port::Peer{from.node, entry.background_at}, port::Channel::background,
                          wire::GossipDelta{{kit::existing(roster.find(from.node), in_roster).entry()}, {}});
        return;
    }
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::Probe& asked) {
    if (asked.target == NodeId{} || asked.target == roster.self.node)
        say(turn, from.node, wire::ProbeResponse{asked.ref, roster.self.node, true});
    else if (asked.target != from.node && roster.find(from.node) != nullptr)
        relay(turn, from.node, asked);
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::ProbeResponse& answer) {
    const Instant now = turn.now.steady;
    const auto asked = probing.end(answer, from.node);
    if (!asked) return;
    if (!asked->direct()) {
        const Evidence evidence{Channel::indirect, answer.alive, from.node, 0, {}};
        if (answer.alive)
            alive(asked->target, evidence, now);
        else
            failed(asked->target, evidence, now);
        return;
    }
    if (asked->asker != NodeId{}) say(turn, asked->asker, wire::ProbeResponse{asked->asker_ref, asked->target, true});
    alive(asked->target, Evidence{Channel::probe, true, roster.self.node, 0, now - asked->sent}, now);
}

void Members::Impl::take(const port::Turn& turn, const wire::Sender& from, const wire::RosterEntry& entry) {
    const Instant now = turn.now.steady;
    if (entry.node == roster.self.node) return well_formed(entry) ? about_self(turn, from.node, entry) : void();
    const bool own = from.node == entry.node && from.incarnation == entry.incarnation;
    const CompatibilityCheck::Answer answer = compatibility.judge(roster.self, entry, own, rules.cluster, now);
    std::vector<NodeId> before;
    if (Peer* known = roster.find(entry.node)) {
        known->is_refused = compatibility.refuses(entry.node);
        known->is_stirred = known->is_stirred || own || known->is_refused;
        if (known->accuses) before = known->entry().accuses;
    }
    switch (answer) {
        case CompatibilityCheck::Answer::welcome:
            break;
        case CompatibilityCheck::Answer::refused:
            return;
        case CompatibilityCheck::Answer::refused_aloud:
            // So that the operator of the refused node finds the reason in its log, too.
            if (entry.node == from.node)
                turn.effects.send(
                    port::Peer{entry.node, entry.background_at, compatibility.protocol_at(entry.background_at)},
                    port::Channel::background, wire::GossipDelta{{roster.self}, {}});
            return;
    }
    const Roster::UpdateResult taken = roster.take(entry, own ? Source::own : Source::anothers, now);
    // Only the node's own message shows its clock of now. An entry without wall time only announces a start
    // (node/identity_check.h).
    if (Peer* known = own && entry.wall.us != 0 ? roster.find(entry.node) : nullptr)
        known->record->clock.hear(base::lead_of(entry.wall, turn.now.wall), now,
                                  Duration{rules.gossip_interval.us * clock_rounds});
    if (taken.what == Roster::UpdateKind::old) return own ? direct(turn, entry) : void();
    if (taken.what == Roster::UpdateKind::unconfirmed) return request_confirmation(turn, entry);
    if (taken.what == Roster::UpdateKind::full) {
        counters.rejected.add();
        return;
    }
    entered(taken, from, entry, now);
    apply_accusations(kit::existing(roster.find(entry.node), in_roster), before, now);
}

/// The node's heartbeat is lower than the known one, and its address has changed. Send the known entry to the new
/// address: nobody else writes there, so the node would never learn its heartbeat.
void Members::Impl::direct(const port::Turn& turn, const wire::RosterEntry& said) {
    const wire::RosterEntry& known = kit::existing(roster.find(said.node), in_roster).entry();
    if (said.background_at != known.background_at)
        turn.effects.send(port::Peer{said.node, said.background_at}, port::Channel::background,
                          wire::GossipDelta{{known}, {}});
}

/// Others report something about a node that cannot be true, or that only the node itself can confirm. Ask it at its
/// known address and at the reported one.
void Members::Impl::request_confirmation(const port::Turn& turn, const wire::RosterEntry& said) {
    counters.unconfirmed.add();
    PeerRecord& known = *kit::existing(roster.find(said.node), in_roster).record;
    if (known.questioned.us != 0 && turn.now.steady - known.questioned < rules.gossip_interval) return;
    known.questioned = turn.now.steady;
    const wire::Message request_confirmation = wire::GossipDelta{{roster.self}, {wire::RosterMark{said.node, 0, 0}}};
    turn.effects.send(port::Peer{said.node, known.entry.background_at}, port::Channel::background,
                      request_confirmation);
    if (said.background_at != known.entry.background_at)
        turn.effects.send(port::Peer{said.node, said.background_at}, port::Channel::background, request_confirmation);
}

void Members::Impl::entered(Roster::UpdateResult taken, const wire::Sender& from, const wire::RosterEntry& entry,
                            Instant now) {
    Peer& known = kit::existing(roster.find(entry.node), in_roster);
    if (taken.gone != NodeId{}) detector.forget(taken.gone);
    if (taken.what == Roster::UpdateKind::corrected) detector.forget(entry.node);
    if (taken.what != Roster::UpdateKind::newer) detector.watch(entry.node, entry.incarnation, now);
    if (taken.what != Roster::UpdateKind::newer || taken.moved) ++changes;
    if (from.node == entry.node) known.proven = true;
    if (taken.what == Roster::UpdateKind::joined) tell("life", entry, "was discovered", now);
    if (taken.what == Roster::UpdateKind::restarted) {
        probing.forget(entry.node);
        known.unanswered = false;
        tell("life", entry, kit::text("restarted, incarnation ", ledger::incarnation_of(entry.incarnation)), now);
    }
    detector.heard(entry.node, Evidence{Channel::gossip, true, from.node, entry.heartbeat, {}}, now);
    judge_one(known, now);
}

/// Passes the accusations of an entry to the detector: each again with every new heartbeat of its author, unless that
/// has news which this node has yet to fetch, and a withdrawal when the entry no longer names the node.
void Members::Impl::apply_accusations(const Peer& accuser, const std::vector<NodeId>& before, Instant now) {
    const std::vector<NodeId>& accuses = accuser.entry().accuses;
    const NodeId witness = accuser.node;
    if (accuser.is_believed() && accuser.is_current() && !lenient(now))
        for (NodeId accused : accuses)
            if (accused != witness) detector.heard(accused, Evidence{Channel::word, false, witness, 0, {}}, now);
    std::vector<NodeId> withdrawn;
    std::set_difference(before.begin(), before.end(), accuses.begin(), accuses.end(), std::back_inserter(withdrawn));
    for (NodeId cleared : withdrawn) detector.heard(cleared, Evidence{Channel::word, true, witness, 0, {}}, now);
}

}  // namespace ashlar::member
