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

/// The estimate of a peer's clock uses the readings of this many rounds, because some messages are delayed.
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
    detect_pause(now);
    if (is_large()) news.observe(roster.self);
    if (from.node == NodeId{}) return true;
    if (from.node == roster.self.node) {
        if (delta) hear_duplicate(turn, from, *delta);
        return true;
    }
    if (Peer* known = roster.find(from.node); known != nullptr && !compatibility.refuses(from.node)) {
        if (known->record->is_outdated(from.incarnation)) {
            if (delta) answer_outdated_process(turn, from, *delta);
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
        send_to_peer(turn, from.node, std::move(delta));
    };
    if (digest.heartbeats.empty()) {
        wire::GossipDelta delta = answer_entry_digest(roster, digest.marks, random);
        return answer(delta);
    }
    merge_marks(from.node, digest.heartbeats, turn.now.steady);
    HeartbeatAnswer deltas = answer_heartbeat_digest(roster, digest.heartbeats, random);
    answer(deltas.entries);
    answer(deltas.heartbeats);
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) merge_entry(turn, from, entry);
    if (compatibility.refuses(from.node)) return;
    if (!delta.heartbeats.empty() && roster.find(from.node) != nullptr)
        merge_marks(from.node, delta.heartbeats, turn.now.steady);
    if (delta.wanted.empty()) return;
    wire::GossipDelta given = wanted_entries(roster, delta.wanted);
    if (!given.entries.empty()) send_to_peer(turn, from.node, std::move(given));
}

void Members::Impl::merge_marks(NodeId from, const std::vector<wire::HeartbeatMark>& marks, Instant now) {
    const MergedHeartbeats merged = merge_heartbeats(roster, marks, now);
    for (Peer* peer : merged.advanced) {
        detector.heard(peer->node, Evidence{Channel::gossip, true, from, peer->heartbeat, {}}, now);
        if (peer->state != PeerState::alive) judge_one(*peer, now);
        if (peer->accuses) apply_accusations(*peer, {}, now);
    }
    if (merged.own) about_self(*merged.own);
}

/// Answers a process with an outdated incarnation by sending it the newer gossip entry of its own node ID.
void Members::Impl::answer_outdated_process(const port::Turn& turn, const wire::Sender& from,
                                            const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) {
        if (entry.node != from.node || !well_formed(entry)) continue;
        turn.effects.send(port::Peer{from.node, entry.background_at}, port::Channel::background,
                          wire::GossipDelta{{kit::existing(roster.find(from.node), in_roster).entry()}, {}});
        return;
    }
}

void Members::Impl::heard(const port::Turn& turn, const wire::Sender& from, const wire::Probe& asked) {
    if (asked.target == NodeId{} || asked.target == roster.self.node)
        send_to_peer(turn, from.node, wire::ProbeResponse{asked.ref, roster.self.node, true});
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
    if (asked->asker != NodeId{})
        send_to_peer(turn, asked->asker, wire::ProbeResponse{asked->asker_ref, asked->target, true});
    alive(asked->target, Evidence{Channel::probe, true, roster.self.node, 0, now - asked->sent}, now);
}

void Members::Impl::merge_entry(const port::Turn& turn, const wire::Sender& from, const wire::RosterEntry& entry) {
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
            // Send this node's entry back, so that the refused node can log the reason too.
            if (entry.node == from.node)
                turn.effects.send(port::Peer{entry.node, entry.background_at}, port::Channel::background,
                                  wire::GossipDelta{{roster.self}, {}});
            return;
    }
    const Roster::UpdateResult merged = roster.merge(entry, own ? Source::own : Source::anothers, now);
    // Only an entry sent by the node itself shows its current clock. An entry without a time is the announcement that a
    // node sends while it starts (node/identity_check.h).
    if (Peer* known = own && entry.wall.us != 0 ? roster.find(entry.node) : nullptr) {
        known->record->clock.hear(base::lead_of(entry.wall, turn.now.wall), now,
                                  Duration{rules.gossip_interval.us * clock_rounds});
        clocks.hear(entry.node, entry.wall, now);
    }
    if (merged.what == Roster::UpdateKind::old) return own ? send_known_entry(turn, entry) : void();
    if (merged.what == Roster::UpdateKind::unconfirmed) return request_confirmation(turn, entry);
    if (merged.what == Roster::UpdateKind::full) {
        counters.rejected.add();
        return;
    }
    note_merged_entry(merged, from, entry, now);
    apply_accusations(kit::existing(roster.find(entry.node), in_roster), before, now);
}

/// Handles a node that has restarted at a new address with a lower heartbeat than this node has stored. Gossip still
/// goes to the old address, so the stored entry is sent to the new one. The node then continues from that heartbeat.
void Members::Impl::send_known_entry(const port::Turn& turn, const wire::RosterEntry& said) {
    const wire::RosterEntry& known = kit::existing(roster.find(said.node), in_roster).entry();
    if (said.background_at != known.background_at)
        turn.effects.send(port::Peer{said.node, said.background_at}, port::Channel::background,
                          wire::GossipDelta{{known}, {}});
}

/// Handles a relayed entry that is implausible or that only its own node can confirm. The node is asked for its entry
/// at both its known address and the reported one.
void Members::Impl::request_confirmation(const port::Turn& turn, const wire::RosterEntry& said) {
    counters.unconfirmed.add();
    PeerRecord& known = *kit::existing(roster.find(said.node), in_roster).record;
    if (known.questioned.us != 0 && turn.now.steady - known.questioned < rules.gossip_interval) return;
    known.questioned = turn.now.steady;
    const wire::Message request = wire::GossipDelta{{roster.self}, {wire::RosterMark{said.node, 0, 0}}};
    turn.effects.send(port::Peer{said.node, known.entry.background_at}, port::Channel::background, request);
    if (said.background_at != known.entry.background_at)
        turn.effects.send(port::Peer{said.node, said.background_at}, port::Channel::background, request);
}

void Members::Impl::note_merged_entry(Roster::UpdateResult merged, const wire::Sender& from,
                                      const wire::RosterEntry& entry, Instant now) {
    Peer& known = kit::existing(roster.find(entry.node), in_roster);
    if (merged.gone != NodeId{}) detector.forget(merged.gone);
    if (merged.what == Roster::UpdateKind::corrected) detector.forget(entry.node);
    if (merged.what != Roster::UpdateKind::newer) detector.watch(entry.node, entry.incarnation, now);
    if (merged.what != Roster::UpdateKind::newer || merged.moved) ++changes;
    if (from.node == entry.node) known.proven = true;
    if (merged.what == Roster::UpdateKind::joined) log_peer_event("life", entry, "was discovered", now);
    if (merged.what == Roster::UpdateKind::restarted) {
        probing.forget(entry.node);
        known.unanswered = false;
        log_peer_event("life", entry, kit::text("restarted, incarnation ", ledger::incarnation_of(entry.incarnation)),
                       now);
    }
    detector.heard(entry.node, Evidence{Channel::gossip, true, from.node, entry.heartbeat, {}}, now);
    judge_one(known, now);
}

/// Tells the failure detector which nodes `accuser` reports as failed, if the accuser is alive and its entry is
/// current. Nodes that were in its previous list, `before`, and are no longer listed are reported as alive.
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
