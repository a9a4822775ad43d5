// Detects other processes with this node's identity: a data directory was copied, or a machine cloned.
#include <algorithm>

#include "kit/text.h"
#include "ledger/ledger.h"
#include "member/members_impl.h"

namespace ashlar::member {
namespace {

/// Gossip may show this node's ID at another address merely because the node has moved. If the heartbeat at that
/// address rises this many times, another process must be running there.
constexpr std::uint32_t rises_enough = 3;
/// For this many gossip rounds after a start (the warm-up), peers may still report a higher heartbeat from this node's
/// previous run, because a node that stopped before its cluster formed can keep its incarnation. After the warm-up, a
/// higher heartbeat must come from another process.
constexpr std::uint64_t warm_up_rounds = 30;
/// After the first `warm_up_rounds`, this many reports of a higher heartbeat show that a duplicate process runs.
constexpr std::uint64_t namesake_counts = 3;
constexpr std::int64_t quiet_rounds = 60;
/// A process with this node's ID is assumed to have stopped after this many gossip rounds without a sign of it.
constexpr std::int64_t gone_rounds = 10;
/// This node adopts a higher heartbeat that peers report for it at most once per gossip round, and only if it is at
/// most this far ahead, so that false reports cannot make the heartbeat overflow.
constexpr std::uint64_t heartbeat_leap_max = std::uint64_t{1} << 32;
/// After its address has changed, this node raises its heartbeat this far above the one that a peer remembers. The
/// margin keeps delayed gossip, which still has the old address, from looking newer.
constexpr std::uint64_t moved_lead = heartbeat_slack / 4;

}  // namespace

bool Members::Impl::is_elsewhere(const wire::RosterEntry& entry) const {
    return entry.background_at != roster.self.background_at || entry.link_at != roster.self.link_at;
}

/// Handles a message whose sender has this node's ID. Entries with this node's own addresses are skipped, because a
/// node that is one of its own seeds receives its own gossip.
void Members::Impl::hear_duplicate(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta) {
    for (const wire::RosterEntry& entry : delta.entries) {
        if (entry.node != roster.self.node || !is_elsewhere(entry) || !well_formed(entry)) continue;
        note_duplicate(entry, from.incarnation, true, turn.now.steady);
        if (!delta.wanted.empty()) send_to_duplicate(turn, entry, false);
    }
}

void Members::Impl::send_to_duplicate(const port::Turn& turn, const wire::RosterEntry& to, bool asks) {
    wire::GossipDelta message{{roster.self}, {}};
    if (asks) message.wanted.push_back(wire::RosterMark{to.node, 0, 0});
    turn.effects.send(port::Peer{to.node, to.background_at}, port::Channel::background, message);
}

/// Handles a peer's copy of this node's own gossip entry, which may reveal a duplicate process. If the copy has a
/// higher heartbeat in the same incarnation, this node continues from that heartbeat.
void Members::Impl::about_self(const port::Turn& turn, NodeId from, const wire::RosterEntry& entry) {
    const Instant now = turn.now.steady;
    wire::RosterEntry& self = roster.self;
    const bool same_incarnation = entry.incarnation == self.incarnation && entry.heartbeat > self.heartbeat;
    // The peer's copy of the entry looks newer than this node's own, so publish a new version to replace it.
    if (entry.incarnation == self.incarnation && version_of(entry) > version_of(self)) news.refresh();
    if (entry.incarnation <= self.incarnation && !same_incarnation) return;
    if (!rules.is_confirmed && !same_incarnation) {
        if (entry.incarnation - self.incarnation <= life_leap_max) later_incarnations[from] = entry.incarnation;
        return;
    }
    if (is_elsewhere(entry) && entry.heartbeat > duplicate.beat) {
        duplicate.beat = entry.heartbeat;
        ++duplicate.rises;
        send_to_duplicate(turn, entry, true);
    }
    // A later incarnation proves that there is a duplicate process. A higher heartbeat does so only if it keeps rising,
    // because it may be delayed gossip from before a restart.
    if (!same_incarnation || duplicate.rises >= rises_enough || schedule.overtaken >= namesake_counts)
        note_duplicate(entry, entry.incarnation, false, now);
    if (same_incarnation) overtake(entry.heartbeat, is_elsewhere(entry) ? moved_lead : 1);
}

/// Handles the item about this node in a peer's digest, and adopts its heartbeat if that is higher. If another process
/// may have written the peer's copy of the entry, the heartbeat is ignored until the full entry shows its address.
void Members::Impl::about_self(const wire::HeartbeatMark& mark) {
    const wire::RosterEntry& self = roster.self;
    if (mark.incarnation != self.incarnation) return;
    const std::uint64_t version = mark.heartbeat - mark.news_age;
    if (version > version_of(self)) news.refresh();
    if (mark.heartbeat > self.heartbeat && version - mark.lag <= self.heartbeat) overtake(mark.heartbeat, 1);
}

/// Raises this node's heartbeat to `lead` above a heartbeat that its peers attribute to it.
void Members::Impl::overtake(std::uint64_t heartbeat, std::uint64_t lead) {
    wire::RosterEntry& self = roster.self;
    if (schedule.refuted == schedule.rounds + 1 || heartbeat - self.heartbeat > heartbeat_leap_max) return;
    if (heartbeat >= heartbeat_end - heartbeat_leap_max) return;
    schedule.refuted = schedule.rounds + 1;
    if (schedule.rounds > warm_up_rounds) ++schedule.overtaken;
    self.heartbeat = heartbeat + lead;
    self.news_age = 0;
}

void Members::Impl::note_duplicate(const wire::RosterEntry& entry, std::uint32_t incarnation, bool by_itself,
                                   Instant now) {
    counters.duplicates.add();
    const bool was_proven = duplicate.is_proven && now < duplicate.until;
    if (was_proven && !by_itself) return;
    const Duration lasts{rules.gossip_interval.us * gone_rounds};
    const bool is_new = duplicate.at != entry.background_at || now >= duplicate.quiet_until;
    duplicate.at = entry.background_at;
    duplicate.incarnation = incarnation;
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

bool Members::Impl::is_superseded() const {
    if (!duplicate.is_proven || schedule.now >= duplicate.until) return false;
    const wire::RosterEntry& self = roster.self;
    return std::pair(duplicate.incarnation, View(self.background_at)) > std::pair(self.incarnation, View(duplicate.at));
}

}  // namespace ashlar::member
