// The latest roster entry of every node, and the rule for which of two entries is newer.
//
// An entry is replaced only by one with a higher incarnation, or with the same incarnation and a higher heartbeat. So
// delayed messages never undo newer ones. Once a node has sent its own entry here, relayed entries about it are
// believed within bounds only: no other name, no higher incarnation, and no heartbeat that it cannot have reached.
// Before that, they are believed until the node sends its own. So no false claim keeps a node's own entry out.
//
// At most wire::members_max nodes are known, half of them only through others. When there is no room, a node that is
// down or known only through others is dropped. Relayed entries do not bring a forgotten node back unless they are
// newer. Messages made here stay below 64 KiB. What does not fit goes with a later round, since each message begins at
// a random place. Knows no detector and sends nothing. Loop only.
// Paper: van Renesse et al., "Efficient reconciliation and flow control for anti-entropy protocols", 2008 (digest,
// delta).
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "ashlar/failure_detector.h"
#include "ashlar/host.h"
#include "kit/invariant.h"
#include "member/clock_lead.h"
#include "wire/codec.h"
#include "wire/message.h"

namespace ashlar::member {

/// Names the invariant behind lookups of a node that the caller has just found or added.
inline constexpr const char* in_roster = "the node is in the roster";

/// Limits of one message. A mark takes 23 bytes at most: 2048 of them, or entries_bytes_max and wanted_max together,
/// are less than 64 KiB.
inline constexpr std::size_t entries_max = 64;
inline constexpr std::size_t entries_bytes_max = 48 * 1024;
inline constexpr std::size_t wanted_max = 512;
inline constexpr std::size_t marks_max = 2048;
/// Nodes that one entry may accuse; a node that accuses more names them in turns.
inline constexpr std::size_t accuses_max = 512;

/// Nodes known only through others.
inline constexpr std::size_t spoken_of_max = wire::members_max / 2;
/// An honest heartbeat rises by one a round, and by a little more when a node stops or adopts the value that others
/// know.
inline constexpr std::uint64_t heartbeat_slack = 1000;
inline constexpr std::uint64_t heartbeats_per_round = 4;
/// An honest incarnation never gets this far ahead (256 unclean starts) while only others report the node.
inline constexpr std::uint32_t life_leap_max = std::uint32_t{1} << 24;

/// Which node sent an entry: the one it describes, or another that relays it.
enum class Source : std::uint8_t { own, anothers };

/// A node other than this one.
struct PeerRecord {
    wire::RosterEntry entry;
    PeerState state = PeerState::alive;  ///< decided from all sources
    Opinion own;                         ///< of this node's detector alone
    std::vector<NodeId> accusers;        ///< believed nodes that report it, sorted
    Instant heard;                       ///< the last message or newer heartbeat
    Instant advanced;                    ///< when its entry last became newer
    bool unanswered = false;             ///< the last direct probe failed: probe again
    bool proven = false;                 ///< has shown life since it is known, and was not only mentioned by others
    bool spoken = false;                 ///< has sent its own entry in this incarnation (`spoken_at`, `spoken_beat`)
    Instant spoken_at;
    std::uint64_t spoken_beat = 0;
    ClockLead clock;
    bool clock_is_off = false;  ///< the log has said so
    Instant questioned;         ///< when this node last asked it to confirm what others report

    /// Whether a process that reports this incarnation is outdated: the node has started again since.
    bool is_outdated(std::uint32_t life) const;
    void speaks(std::uint64_t heartbeat, Instant now);
};

class Roster {
public:
    Roster(wire::RosterEntry own, Duration round) : self(std::move(own)), round_(round) {}

    enum class UpdateKind : std::uint8_t {
        old,          ///< nothing new
        newer,        ///< the same incarnation, a higher heartbeat
        restarted,    ///< a higher incarnation
        joined,       ///< not known before
        corrected,    ///< the node's own entry, which replaces impossible relayed claims though it looks older
        unconfirmed,  ///< not taken: the node itself must confirm it
        full,         ///< not known before, and no room
    };
    struct UpdateResult {
        UpdateKind what = UpdateKind::old;
        bool moved = false;  ///< its address or protocol has changed
        NodeId gone;         ///< the node dropped to make room
    };
    UpdateResult take(const wire::RosterEntry& entry, Source by, Instant now);

    /// Removes it. Relayed entries bring it back only if they are newer than the one removed; its own entry always
    /// does.
    void forget(NodeId node);

    PeerRecord* find(NodeId node);
    const PeerRecord* find(NodeId node) const;

    wire::GossipDigest digest(Random& random) const;
    /// What the sender of the digest lacks, and requests for what is newer there.
    wire::GossipDelta answer(const wire::GossipDigest& digest, Random& random) const;
    /// The requested entries that are newer than the marks in the request.
    wire::GossipDelta give(const std::vector<wire::RosterMark>& wanted) const;

    wire::RosterEntry self;
    std::map<NodeId, PeerRecord> peers;

private:
    using Place = std::map<NodeId, PeerRecord>::const_iterator;
    Place random_place(Random& random) const;
    UpdateKind weigh(const PeerRecord& known, const wire::RosterEntry& entry, Source by, Instant now) const;
    /// Whether there is room for one more; `gone`: the node dropped for it.
    bool make_room(Source by, NodeId& gone);

    /// Whether the mark is no newer than the entry that the node had when it was forgotten.
    bool is_gone(const wire::RosterMark& mark) const;

    Duration round_;
    std::map<NodeId, wire::RosterMark> gone_;  ///< at most wire::members_max
};

}  // namespace ashlar::member
