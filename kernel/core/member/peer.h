// What this node knows about one other node.
//
// Every gossip message of a large cluster visits all peers, so the fields that this needs are kept together in `Peer`,
// and the roster holds those in one array. The rest is in `PeerRecord`. Loop only.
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
    Instant taken;                 ///< when the entry arrived
    Opinion own;                   ///< of this node's detector alone
    std::vector<NodeId> accusers;  ///< believed nodes that report it, sorted
    bool spoken = false;           ///< has sent its own entry in this incarnation (`spoken_at`, `spoken_beat`)
    Instant spoken_at;
    std::uint64_t spoken_beat = 0;
    ClockLead clock;
    Instant questioned;  ///< when this node last asked it to confirm what others report

    /// Whether a process that reports this incarnation is outdated: the node has started again since.
    bool is_outdated(std::uint32_t life) const;
    void speaks(std::uint64_t heartbeat, Instant now);
};

/// Invariant: held <= news <= heartbeat, and the entry's own heartbeat is between `held` and `heartbeat`.
struct Peer {
    NodeId node;
    std::uint64_t heartbeat = 0;  ///< the highest one heard, in an entry or in a mark
    std::uint64_t news = 0;       ///< the newest version of its entry, as of `heartbeat`
    std::uint64_t held = 0;       ///< the version of the entry that this node holds
    Instant advanced;             ///< when `heartbeat` last rose
    Instant heard;                ///< the last message or higher heartbeat
    Instant checked;              ///< the last sign of life that the detector got, or the last probe for lack of one
    std::unique_ptr<PeerRecord> record;
    std::uint32_t incarnation = 0;
    PeerState state = PeerState::alive;    ///< decided from all sources
    PeerState opinion = PeerState::alive;  ///< the state in PeerRecord::own
    bool unanswered : 1 = false;           ///< the last direct probe failed: probe again
    bool proven : 1 = false;               ///< has shown life since it is known, and was not only mentioned by others
    bool is_marked : 1 = false;            ///< a mark has raised its heartbeat
    bool is_stirred : 1 = false;           ///< something other than a heartbeat has happened since it was last judged
    bool accuses : 1 = false;              ///< its entry accuses some node
    bool is_accused : 1 = false;           ///< PeerRecord::accusers is not empty
    bool is_older : 1 = false;             ///< it does not understand heartbeat marks
    bool is_refused : 1 = false;           ///< its latest entry was refused as incompatible
    bool clock_is_off : 1 = false;         ///< the log has said so

    const wire::RosterEntry& entry() const { return record->entry; }
    /// Whether the entry has all the news that this node has heard of.
    bool is_current() const { return held == news; }
    /// Whether this node's own detector finds the peer alive or slow.
    bool is_believed() const { return opinion == PeerState::alive || opinion == PeerState::slow; }
    void set_opinion(Opinion own) {
        opinion = own.state;
        record->own = std::move(own);
    }
};

}  // namespace ashlar::member
