// The implementation of Members. members_impl.cc has the timers and gossip rounds, members_judge.cc the peer states and
// accusations, members_probe.cc the probes, members_receive.cc the message handlers, and duplicate_node.cc the
// detection of other processes with this node's identity.
#pragma once

#include "base/repeats.h"
#include "member/compatibility.h"
#include "member/gossip_targets.h"
#include "member/members.h"
#include "member/own_news.h"
#include "member/probes.h"
#include "member/roster.h"

namespace ashlar::member {

/// A node's report that a peer has failed counts only if that node's heartbeat has risen within this many rounds.
inline constexpr std::int64_t fresh_rounds = 5;

struct Counters {
    explicit Counters(Meter& meter);
    Meter::Counter& rounds;
    Meter::Counter& probes;
    Meter::Counter& probes_failed;
    Meter::Counter& stalls;
    Meter::Counter& duplicates;   ///< Signs of a second process with this node's ID.
    Meter::Counter& rejected;     ///< Nodes rejected because the membership list was full.
    Meter::Counter& unconfirmed;  ///< Relayed entries that needed confirmation by the node they describe.
    Meter::Counter& marked_down;  ///< how often a node was marked down
    Meter::Counter& known;
    Meter::Counter& suspect;
    Meter::Counter& down;
};

/// The timers and per-round counters of gossip.
struct Schedule {
    bool started = false;
    Instant now;                       ///< Time of the last event.
    Instant round;                     ///< Next gossip round.
    Instant half_round = port::never;  ///< In a large cluster, when to contact this round's remaining peers.
    Instant tick;                      ///< Next check of probes and states.
    Instant lenient_until{0};          ///< No further peer is marked down before this time.
    Instant swept{0};                  ///< Last search for nodes to forget.
    std::uint64_t rounds = 0;
    std::uint64_t ticks = 0;
    std::size_t overdue_probes = 0;  ///< Probes sent in this round to peers whose heartbeat is late.
    std::size_t suspect_probes = 0;  ///< The probes of suspected peers that the detector requested in this round.
    NodeId report_to;
    std::uint64_t report_until = 0;  ///< The last round that resends this node's entry to `report_to`.
    std::uint64_t overtaken = 0;     ///< How often, after the warm-up, this node adopted a heartbeat from its peers.
    std::uint64_t refuted = 0;       ///< One more than the number of the last round with such an adoption.
};

/// Another process with this node's identity.
struct DuplicateNode {
    std::string at;
    std::uint32_t incarnation = 0;
    bool is_proven = false;   ///< The other process has contacted this node directly.
    Instant until{-1};        ///< The process counts as gone after this time.
    Instant quiet_until{-1};  ///< The duplicate is not logged again before this time.
    std::uint64_t beat = 0;   ///< The highest heartbeat that peers report for this ID at another address.
    std::uint32_t rises = 0;  ///< How often `beat` rose.
};

struct Members::Impl {
    Impl(FailureDetector& detector, Random& random, Log& log, Meter& meter, Rules rules, wire::RosterEntry self);

    void pump(const port::Turn& turn);
    Instant due() const;
    /// Checks whether this node was paused. If it was, the silence of its peers in that time is disregarded.
    void detect_pause(Instant now);
    bool lenient(Instant now) const { return now < schedule.lenient_until; }
    Duration rounds(std::int64_t count) const { return Duration{rules.gossip_interval.us * count}; }
    /// A small cluster gossips every heartbeat with the node's full entry, and a large one gossips heartbeats alone.
    bool is_large() const { return roster.peers.size() + 1 >= rules.large_from; }
    void tick(const port::Turn& turn);
    void round(const port::Turn& turn);
    void beat(const port::Turn& turn);
    std::vector<NodeId> partners(std::size_t count);
    void gossip(const port::Turn& turn, const std::vector<NodeId>& nodes, const std::vector<View>& seeds);
    void recheck_clocks(const port::Turn& turn);
    void report(const port::Turn& turn, NodeId to);
    void keep_to(const Ring& ring, Instant now);
    /// Logs an event of a peer. The rate is limited, because a peer could flood the log by restarting.
    void log_peer_event(View topic, const wire::RosterEntry& entry, const std::string& what, Instant now,
                        LogLevel level = LogLevel::info);
    /// Sends a message to a peer, or drops the message if gossip has not reported that peer.
    void send_to_peer(const port::Turn& turn, NodeId to, const wire::Message& message);

    // members_judge.cc
    void judge(Instant now);
    void judge_one(Peer& peer, Instant now);
    void update_state(Peer& peer, Instant now);
    /// Returns a cutoff time. An incompatible node that has not gossiped since then is assumed to have stopped.
    Instant refused_since() const;
    void accuse(Instant now);
    /// Logs when the peer's clock begins or ceases to differ from this node's by more than the allowed skew.
    void compare_clock(Peer& peer);
    void alive(NodeId node, const Evidence& evidence, Instant now);
    void failed(NodeId node, const Evidence& evidence, Instant now);

    // members_probe.cc
    void expire_probes(const port::Turn& turn);
    void probe_for_detector(const port::Turn& turn);
    void probe_overdue(const port::Turn& turn);
    void probe_doubtful(const port::Turn& turn);
    bool is_probed_by_others(const Peer& peer) const;
    /// Probes `target`, either directly or, if `to` is another node, through that node.
    void probe(const port::Turn& turn, NodeId to, NodeId target, Duration wait);
    void relay(const port::Turn& turn, NodeId asker, const wire::Probe& asked);
    void send_probe(const port::Turn& turn, const Asked& asked, Duration wait);

    // members_receive.cc
    bool hear(const port::Turn& turn, const wire::Sender& from, const wire::Message& message);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDigest& digest);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::Probe& asked);
    void heard(const port::Turn& turn, const wire::Sender& from, const wire::ProbeResponse& answer);
    void answer_outdated_process(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void merge_entry(const port::Turn& turn, const wire::Sender& from, const wire::RosterEntry& entry);
    void send_known_entry(const port::Turn& turn, const wire::RosterEntry& said);
    void request_confirmation(const port::Turn& turn, const wire::RosterEntry& said);
    void note_merged_entry(Roster::UpdateResult merged, const wire::Sender& from, const wire::RosterEntry& entry,
                           Instant now);
    void merge_marks(NodeId from, const std::vector<wire::HeartbeatMark>& marks, Instant now);
    void apply_accusations(const Peer& accuser, const std::vector<NodeId>& before, Instant now);

    // duplicate_node.cc
    bool is_elsewhere(const wire::RosterEntry& entry) const;
    void hear_duplicate(const port::Turn& turn, const wire::Sender& from, const wire::GossipDelta& delta);
    void about_self(const port::Turn& turn, NodeId from, const wire::RosterEntry& entry);
    void about_self(const wire::HeartbeatMark& mark);
    void overtake(std::uint64_t heartbeat, std::uint64_t lead);
    void note_duplicate(const wire::RosterEntry& entry, std::uint32_t incarnation, bool by_itself, Instant now);
    void send_to_duplicate(const port::Turn& turn, const wire::RosterEntry& to, bool asks);
    std::string duplicate_problem() const;
    bool is_superseded() const;

    FailureDetector& detector;
    Random& random;
    Log& log;
    Counters counters;
    Rules rules;
    Roster roster;
    CompatibilityCheck compatibility;
    ProbeTracker probing;
    OwnNews news;
    PeerClocks clocks{rules.clock_skew};
    UnmetSeeds unmet_seeds;
    Schedule schedule;
    DuplicateNode duplicate;
    /// For each peer, a later incarnation of this node that it reports. Stays empty if Rules::is_confirmed is set.
    std::map<NodeId, std::uint32_t> later_incarnations;
    base::Repeats said;
    std::uint64_t changes = 0;
};

/// Names a node for messages, as in "n1 (0000000000000001)". The text contains no line break.
std::string called(const wire::RosterEntry& entry);
/// Describes the offset of a peer's clock, as in "n1 (0000000000000001) is 90 s ahead".
std::string lead_text(const PeerRecord& known);

}  // namespace ashlar::member
