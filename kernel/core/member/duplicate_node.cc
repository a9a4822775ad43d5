// Detects other processes with this node's identity: a data directory was copied, or a machine cloned.
#include <algorithm>

#include "kit/text.h"
#include "ledger/ledger.h"
#include "member/members_impl.h"

namespace ashlar::member {
namespace {

/// A heartbeat from another address may be what others remember of an earlier address of this node. After it has risen
/// so often, another process is running there.
constexpr std::uint32_t rises_enough = 3;
/// A node that stopped cleanly before there was a ring may continue in the same incarnation, and learns its last
/// heartbeat from others. It has learned it after so many rounds: a higher heartbeat then comes from another process.
constexpr std::uint64_t settled_rounds = 30;
/// So many higher heartbeats after that, each above all before, prove another process.
constexpr std::uint64_t namesake_counts = 3;
constexpr std::int64_t quiet_rounds = 60;
/// A duplicate that was not heard of for so many rounds is gone.
constexpr std::int64_t gone_rounds = 10;
/// The node adopts a higher heartbeat once a round, and only if it is at most so far ahead: false claims would take
/// ages to use up the numbers.
constexpr std::uint64_t heartbeat_leap_max = std::uint64_t{1} << 32;
/// What others remember of this node at an earlier address may be some rounds behind its last heartbeat there. So far
/// above it no late word of that time brings the old address back.
constexpr std::uint64_t moved_lead = heartbeat_slack / 4;

}  // namespace

bool Members::Impl::is_elsewhere(const wire::RosterEntry& entry) const {
    return entry.background_at != roster.self.background_at || entry.link_at != roster.self.link_at;
}

/// Handles a message with this node's own id. If a seed is this node itself, its own entries come back: they are
/// skipped.
void Members::Impl::hear_duplicate(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) {
        if (entry.node != roster.self.node || !is_elsewhere(entry) || !well_formed(entry)) continue;
        meet(entry, from.incarnation, true, turn.now.steady);
        if (!delta.wanted.empty()) tell_duplicate(turn, entry, false);
    }
}

void Members::Impl::tell_duplicate(const port::Turn& turn, const wire::RosterEntry& to, bool asks) {
    wire::GossipDelta apply_accusations{{roster.self}, {}};
    if (asks) apply_accusations.wanted.push_back(wire::RosterMark{to.node, 0, 0});
    turn.effects.send(port::Peer{to.node, to.background_at}, port::Channel::background, apply_accusations);
}

/// Handles what another node reports about this one. If it knows a higher heartbeat of the same incarnation, this node
/// continues from there.
void Members::Impl::about_self(const port::Turn& turn, NodeId from, const wire::RosterEntry& entry) {
    const Instant now = turn.now.steady;
    wire::RosterEntry& self = roster.self;
    const bool same_life = entry.incarnation == self.incarnation && entry.heartbeat > self.heartbeat;
    // Others would keep a version that this process never wrote, and never fetch its own.
    if (entry.incarnation == self.incarnation && version_of(entry) > version_of(self)) news.refresh();
    if (entry.incarnation <= self.incarnation && !same_life) return;
    if (!rules.is_confirmed && !same_life) {
        if (entry.incarnation - self.incarnation <= life_leap_max) later_incarnations[from] = entry.incarnation;
        return;
    }
    if (is_elsewhere(entry) && entry.heartbeat > duplicate.beat) {
        duplicate.beat = entry.heartbeat;
        ++duplicate.rises;
        tell_duplicate(turn, entry, true);
    }
    // What others remember from before a restart may arrive late, but its heartbeat does not rise any more.
    if (!same_life || duplicate.rises >= rises_enough || schedule.overtaken >= namesake_counts)
        meet(entry, entry.incarnation, false, now);
    if (same_life) overtake(entry.heartbeat, is_elsewhere(entry) ? moved_lead : 1);
}

/// If the sender also holds a later entry than this node has written, that entry follows, and shows its address.
void Members::Impl::about_self(const wire::HeartbeatMark& mark) {
    const wire::RosterEntry& self = roster.self;
    if (mark.incarnation != self.incarnation) return;
    const std::uint64_t version = mark.heartbeat - mark.news_age;
    if (version > version_of(self)) news.refresh();
    if (mark.heartbeat > self.heartbeat && version - mark.lag <= self.heartbeat) overtake(mark.heartbeat, 1);
}

/// Continues `lead` above a heartbeat that others attribute to this node.
void Members::Impl::overtake(std::uint64_t heartbeat, std::uint64_t lead) {
    wire::RosterEntry& self = roster.self;
    if (schedule.refuted == schedule.rounds + 1 || heartbeat - self.heartbeat > heartbeat_leap_max) return;
    if (heartbeat >= heartbeat_end - heartbeat_leap_max) return;
    schedule.refuted = schedule.rounds + 1;
    if (schedule.rounds > settled_rounds) ++schedule.overtaken;
    self.heartbeat = heartbeat + lead;
    self.news_age = 0;
}

void Members::Impl::meet(const wire::RosterEntry& entry, std::uint32_t life, bool by_itself, Instant now) {
    counters.duplicates.add();
    const bool was_proven = duplicate.is_proven && now < duplicate.until;
    if (was_proven && !by_itself) return;
    const Duration lasts{rules.gossip_interval.us * gone_rounds};
    const bool is_new = duplicate.at != entry.background_at || now >= duplicate.quiet_until;
    duplicate.at = entry.background_at;
    duplicate.life = life;
    duplicate.is_proven = by_itself;
    duplicate.until = now + lasts;
    if (!is_new) return;
    duplicate.quiet_until = now + Duration{rules.gossip_interval.us * quiet_rounds};
    log.write(LogLevel::error, duplicate_problem());
}

std::string Members::Impl::duplicate_problem() const {
    if (schedule.now >= duplicate.until) return {};
    return kit::text("another process is running with the identity of this node, ", called(roster.self), ": it is at ",
                     printable(duplicate.at), ", and this one is at ", roster.self.background_at,
                     ". The data directory was copied: stop one of the two, or restart one with an empty data "
                     "directory so that it becomes a new node");
}

/// Counts only if at least half of the peers that are not down report a higher incarnation.
std::uint32_t Members::Impl::newer_incarnation() const {
    if (later_incarnations.empty()) return 0;
    const auto there = std::count_if(roster.peers.begin(), roster.peers.end(),
                                     [](const Peer& peer) { return peer.state != PeerState::down; });
    if (later_incarnations.size() * 2 < static_cast<std::size_t>(there)) return 0;
    return std::ranges::max_element(later_incarnations, {}, [](const auto& one) { return one.second; })->second;
}

bool Members::Impl::is_superseded() const {
    if (!duplicate.is_proven || schedule.now >= duplicate.until) return false;
    const wire::RosterEntry& self = roster.self;
    return std::pair(duplicate.life, View(self.background_at)) > std::pair(self.incarnation, View(duplicate.at));
}

}  // namespace ashlar::member
