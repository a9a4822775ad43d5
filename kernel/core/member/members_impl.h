// The implementation of Members: roster, compatibility check, detector and probes (members_impl.cc: timers and gossip
// rounds; members_judge.cc: states and accusations; members_probe.cc: probes; members_receive.cc: messages;
// duplicate_node.cc: processes with the same identity).
#pragma once

#include "base/repeats.h"
#include "member/compatibility.h"
#include "member/gossip_targets.h"
#include "member/members.h"
#include "member/own_news.h"
#include "member/probes.h"
#include "member/roster.h"

namespace ashlar::member {

/// An accusation counts while its author's heartbeat has risen within so many rounds.
inline constexpr std::int64_t fresh_rounds = 5;

/// Metrics.
struct Counters {
    explicit Counters(Meter& meter);
    Meter::Counter& rounds;
    Meter::Counter& probes;
    Meter::Counter& probes_failed;
    Meter::Counter& stalls;
    Meter::Counter& duplicates;   ///< signs of a second process with this node's identity
    Meter::Counter& rejected;     ///< nodes rejected because the roster was full
    Meter::Counter& unconfirmed;  ///< relayed claims about a node that only the node itself can confirm
    Meter::Counter& marked_down;  ///< how often a node was marked down
    Meter::Counter& known;
    Meter::Counter& suspect;
    Meter::Counter& down;
};

/// When the next work is due, and until when silence proves nothing.
struct Schedule {
    bool started = false;
    Instant now;                       ///< time of the last event
    Instant round;                     ///< next gossip round
    Instant half_round = port::never;  ///< when a node of a large cluster contacts the rest of this round's partners
    Instant tick;                      ///< next check of probes and states
    Instant lenient_until{0};          ///< marks no further peer down before
    Instant swept{0};                  ///< last search for nodes to forget
    std::uint64_t rounds = 0;
    std::uint64_t ticks = 0;
    std::size_t overdue_probes = 0;  ///< sent in this round
    std::size_t suspect_probes = 0;  ///< sent in this round, at the detector's request
    NodeId report_to;
    std::uint64_t report_until = 0;  ///< the last round that repeats the report to that node
    std::uint64_t overtaken = 0;  ///< how often others knew a higher heartbeat than this node's own, since it settled
    std::uint64_t refuted = 0;    ///< 1 + the round in which this node last adopted a higher heartbeat
};

/// Another process with this node's identity.
struct DuplicateNode {
    std::string at;
    std::uint32_t life = 0;
    bool is_proven = false;   ///< it has sent a message itself
    Instant until{-1};        ///< counts as gone then, unless heard of again
    Instant quiet_until{-1};  ///< no log line before then
    std::uint64_t beat = 0;   ///< the highest heartbeat reported for another address
    std::uint32_t rises = 0;  ///< how often `beat` rose
};

struct Members::Impl {
    Impl(FailureDetector& detector, Random& random, Log& log, Meter& meter, Rules rules, wire::RosterEntry self);

    void pump(const port::Turn& turn);
    Instant due() const;
    /// Detects that this node was paused. It then does not count the silence of others against them.
    void notice(Instant now);
    bool lenient(Instant now) const { return now < schedule.lenient_until; }
    Duration rounds(std::int64_t count) const { return Duration{rules.gossip_interval.us * count}; }
    bool is_large() const {
        return roster.peers.size() + 1 >= rules.large_from &&
               roster.self.protocol_max >= wire::protocol_of_heartbeat_marks;
    }
    /// Whether every heartbeat is a new version of the entry, as small clusters and older peers need it.
    bool spreads_all() const { return !is_large() || has_older_peer; }
    void tick(const port::Turn& turn);
    void round(const port::Turn& turn);
    void beat(const port::Turn& turn);
    std::vector<NodeId> partners(std::size_t count);
    void gossip(const port::Turn& turn, const std::vector<NodeId>& nodes, const std::vector<View>& seeds);
    void recheck_clocks(const port::Turn& turn);
    void report(const port::Turn& turn, NodeId to);
    void keep_to(const Ring& ring, Instant now);
    /// Logs a line about a node, a few a minute at most: other nodes choose their names and how often they start.
    void tell(View topic, const wire::RosterEntry& entry, const std::string& what, Instant now,
              LogLevel level = LogLevel::info);
    /// Sends to a node of the roster; no other has an address.
    void say(const port::Turn& turn, NodeId to, const wire::Message& message);

    // members_judge.cc
    void judge(Instant now);
    void judge_one(Peer& peer, Instant now);
    void settle(Peer& peer, Instant now);
    /// A refused node runs if it has spoken since then.
    Instant refused_since() const;
    void accuse(Instant now);
    /// Logs when a clock turns out to be far off, and when it is right again.
    void compare_clock(Peer& peer);
    void alive(NodeId node, const Evidence& evidence, Instant now);
    void failed(NodeId node, const Evidence& evidence, Instant now);

    // members_probe.cc
    void expire_probes(const port::Turn& turn);
    void probe_for_detector(const port::Turn& turn);
    void probe_overdue(const port::Turn& turn);
    void probe_doubtful(const port::Turn& turn);
    bool is_probed_by_others(const Peer& peer) const;
    /// Sends a probe to `to`: for itself, or to be passed on to `target`.
    void probe(const port::Turn& turn, NodeId to, NodeId target, Duration wait);
    void relay(const port::Turn& turn, NodeId asker, const wire::Probe& asked);
    void begin(const port::Turn& turn, const Asked& asked, Duration wait);

    // members_receive.cc
    bool hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDigest& digest);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::Probe& asked);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::ProbeResponse& answer);
    void is_outdated(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void take(const port::Turn& turn, const wire::Sender& from, const wire::RosterEntry& entry);
    void direct(const port::Turn& turn, const wire::RosterEntry& said);
    void request_confirmation(const port::Turn& turn, const wire::RosterEntry& said);
    void entered(Roster::UpdateResult taken, const wire::Sender& from, const wire::RosterEntry& entry, Instant now);
    void take_marks(NodeId from, const std::vector<wire::HeartbeatMark>& marks, Instant now);
    void apply_accusations(const Peer& accuser, const std::vector<NodeId>& before, Instant now);

    // duplicate_node.cc
    bool is_elsewhere(const wire::RosterEntry& entry) const;
    void hear_duplicate(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void about_self(const port::Turn& turn, NodeId from, const wire::RosterEntry& entry);
    void about_self(const wire::HeartbeatMark& mark);
    void overtake(std::uint64_t heartbeat, std::uint64_t lead);
    void meet(const wire::RosterEntry& entry, std::uint32_t life, bool by_itself, Instant now);
    void tell_duplicate(const port::Turn& turn, const wire::RosterEntry& to, bool asks);
    std::string duplicate_problem() const;
    bool is_superseded() const;
    std::uint32_t newer_incarnation() const;

    FailureDetector& detector;
    Random& random;
    Log& log;
    Counters counters;
    Rules rules;
    Roster roster;
    CompatibilityCheck compatibility;
    ProbeTracker probing;
    OwnNews news;
    UnmetSeeds unmet_seeds;
    bool has_older_peer = false;  ///< one that is not down, as of the last tick
    Schedule schedule;
    DuplicateNode duplicate;
    /// Incarnations of this node that others remember, while its own is not confirmed.
    std::map<NodeId, std::uint32_t> later_incarnations;
    base::Repeats said;
    std::uint64_t changes = 0;
};

/// "n1 (0000000000000001)", for people; contains no line break.
std::string called(const wire::RosterEntry& entry);
/// "n1 (0000000000000001) is 90 s ahead"
std::string lead_text(const PeerRecord& known);

}  // namespace ashlar::member
