// What this node knows about one other node.
//
// In a large cluster, every gossip message is compared with all peers. The fields needed for that are kept together in
// `Peer`, which is stored in one array for cache efficiency, and the rest is in `PeerRecord`. Event loop only.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "ashlar/failure_detector.h"
#include "member/clock_lead.h"
#include "wire/roster_entry.h"

namespace ashlar::member {

struct PeerRecord {
    wire::RosterEntry entry;
    Instant taken;                 ///< When the entry arrived.
    Opinion own;                   ///< The opinion of this node's failure detector alone.
    std::vector<NodeId> accusers;  ///< The live nodes that report the peer as failed, sorted.
    /// Whether the peer has sent its entry to this node directly. The next two fields record when, and with what
    /// heartbeat.
    bool spoken = false;
    Instant spoken_at;
    std::uint64_t spoken_beat = 0;
    ClockLead clock;
    Instant questioned;  ///< When this node last asked the peer to confirm a relayed entry.

    /// Whether `incarnation` is from before the peer's latest known restart, so that messages carrying it are outdated.
    bool is_outdated(std::uint32_t incarnation) const;
    void speaks(std::uint64_t heartbeat, Instant now);
};

/// The message for a violation of the invariant below.
inline constexpr const char* versions_are_ordered = "the versions of a roster entry satisfy held <= news <= heartbeat";

/// The frequently used state of a peer. The *version* of its gossip entry is the heartbeat of the entry's last change.
struct Peer {
    NodeId node;
    std::uint64_t heartbeat = 0;  ///< The highest heartbeat received, in an entry or in a digest.
    std::uint64_t news = 0;       ///< The newest version of the peer's entry that is known to exist.
    std::uint64_t held = 0;       ///< The version of the entry that this node holds.
    Instant advanced;             ///< When `heartbeat` last rose.
    Instant heard;                ///< The time of the last message or higher heartbeat.
    Instant checked;  ///< The time of the last sign of life, or of the last probe sent because none had come.
    std::unique_ptr<PeerRecord> record;
    std::uint32_t incarnation = 0;
    PeerState state = PeerState::alive;  ///< The state that results from this node's detector and other nodes' reports.
    PeerState opinion = PeerState::alive;  ///< The state according to this node's own failure detector alone.
    bool unanswered : 1 = false;           ///< The last direct probe failed: probe again.
    bool proven : 1 = false;        ///< The peer has shown a sign of life, and was not merely mentioned by others.
    bool is_marked : 1 = false;     ///< A digest has raised `heartbeat` at least once.
    bool is_stirred : 1 = false;    ///< Evidence other than a heartbeat has arrived since `state` was computed.
    bool accuses : 1 = false;       ///< The peer's entry reports some node as failed.
    bool is_accused : 1 = false;    ///< Some live node reports this peer as failed.
    bool is_refused : 1 = false;    ///< The peer's latest entry was refused as incompatible.
    bool clock_is_off : 1 = false;  ///< The peer's clock has been logged as wrong.

    const wire::RosterEntry& entry() const { return record->entry; }
    /// Whether this node holds the newest version of the peer's entry that it has heard of.
    bool is_current() const { return held == news; }
    /// Whether this node's own detector finds the peer alive or slow.
    bool is_believed() const { return opinion == PeerState::alive || opinion == PeerState::slow; }
    void set_opinion(Opinion own) {
        opinion = own.state;
        record->own = std::move(own);
    }
};

}  // namespace ashlar::member
