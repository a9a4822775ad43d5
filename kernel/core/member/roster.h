// The latest roster entry of every node, and the rule for which of two entries is newer.
//
// An entry is replaced only by one with a higher incarnation, or with the same incarnation and a higher heartbeat, so
// delayed messages never undo newer ones. Relayed entries are trusted until the node sends its own entry here. From
// then on, a relayed entry must not change the name, raise the incarnation or have an implausibly high heartbeat. A
// false report therefore cannot keep a node's real entry out.
//
// The roster holds at most wire::members_max nodes, of which at most half are known only from relayed entries. When it
// is full, it drops a node that is down or known only in that way. A relayed entry brings a forgotten node back only if
// it is newer. The roster uses no failure detector and sends nothing. Event loop only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "kit/invariant.h"
#include "member/peer.h"
#include "wire/codec.h"
#include "wire/message.h"

namespace ashlar::member {

/// Names the invariant behind lookups of a node that the caller has just found or added.
inline constexpr const char* in_roster = "the node is in the roster";

/// An entry accuses at most this many nodes. A node with more suspects rotates through them.
inline constexpr std::size_t accuses_max = 512;

/// At most this many nodes are known only from relayed entries.
inline constexpr std::size_t spoken_of_max = wire::members_max / 2;
/// The tolerance for relayed heartbeats. A heartbeat normally rises by one a round, and by a little more when its node
/// stops or adopts the value that its peers remember.
inline constexpr std::uint64_t heartbeat_slack = 1000;
inline constexpr std::uint64_t heartbeats_per_round = 4;
/// A real incarnation never advances this far (256 unclean starts) while the node is known only from relayed entries.
inline constexpr std::uint32_t life_leap_max = std::uint32_t{1} << 24;

/// Which node sent an entry: the one it describes, or another that relays it.
enum class Source : std::uint8_t { own, anothers };

/// Whether `a` is newer than `b`. Each can be a roster entry or a mark.
template <class A, class B>
bool newer(const A& a, const B& b) {
    return std::pair(a.incarnation, a.heartbeat) > std::pair(b.incarnation, b.heartbeat);
}

/// The heartbeat at which the entry last had news.
inline std::uint64_t version_of(const wire::RosterEntry& entry) {
    return entry.heartbeat - std::min<std::uint64_t>(entry.news_age, entry.heartbeat);
}

class Roster {
public:
    Roster(wire::RosterEntry own, Duration round) : self(std::move(own)), round_(round) {}

    enum class UpdateKind : std::uint8_t {
        old,          ///< Nothing new.
        newer,        ///< The same incarnation, a higher heartbeat.
        restarted,    ///< A higher incarnation.
        joined,       ///< Not known before.
        corrected,    ///< The node's own entry has replaced an implausible relayed one that looked newer.
        unconfirmed,  ///< The entry was not stored, because the node itself must confirm it.
        full,         ///< Not known before, and no room.
    };
    struct UpdateResult {
        UpdateKind what = UpdateKind::old;
        bool moved = false;  ///< The node's address or protocol has changed.
        NodeId gone;         ///< The node dropped to make room.
    };
    UpdateResult merge(const wire::RosterEntry& entry, Source by, Instant now);

    /// Removes a node. A relayed entry brings it back only if it is newer than the removed one, but the node's own
    /// entry always does.
    void forget(NodeId node);

    /// The result is valid until a node is added or removed.
    Peer* find(NodeId node);
    const Peer* find(NodeId node) const;
    /// Returns the index in `peers` of the first node whose ID is not below `node`.
    std::size_t place_of(NodeId node) const;
    /// Whether the node was forgotten, and the mark is no newer than its last known heartbeat.
    bool is_gone(const wire::RosterMark& mark) const;
    /// Rises whenever a node is added or removed, or its address changes.
    std::uint64_t address_changes() const { return address_changes_; }

    wire::RosterEntry self;
    std::vector<Peer> peers;  ///< sorted by node

private:
    UpdateKind weigh(const PeerRecord& known, const wire::RosterEntry& entry, Source by, Instant now) const;
    void remove(const Peer& peer);
    /// Returns whether there is room for another node. If a node was dropped to make room, its ID is stored in `gone`.
    bool make_room(Source by, NodeId& gone);

    Duration round_;
    std::uint64_t address_changes_ = 0;
    std::map<NodeId, wire::RosterMark> gone_;  ///< at most wire::members_max
};

}  // namespace ashlar::member
