// The latest roster entry of every node, and the rule for which of two entries is newer.
//
// An entry is replaced only by one with a higher incarnation, or with the same incarnation and a higher heartbeat. So
// delayed messages never undo newer ones. Once a node has sent its own entry here, relayed entries about it are
// believed within bounds only: no other name, no higher incarnation, and no heartbeat that it cannot have reached.
// Before that, they are believed until the node sends its own. So no false claim keeps a node's own entry out.
//
// At most wire::members_max nodes are known, half of them only through others. When there is no room, a node that is
// down or known only through others is dropped. Relayed entries do not bring a forgotten node back unless they are
// newer. Knows no detector and sends nothing. Loop only.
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

/// Compares entries and marks with each other.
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

    /// The result is valid until a node is added or removed.
    Peer* find(NodeId node);
    const Peer* find(NodeId node) const;
    /// The index in `peers` of the first node that is not below this one.
    std::size_t place_of(NodeId node) const;
    /// Whether the node was forgotten, and the mark is no newer than what was known of it then.
    bool is_gone(const wire::RosterMark& mark) const;
    /// Rises whenever a node is added or removed, or its address changes.
    std::uint64_t address_changes() const { return address_changes_; }

    wire::RosterEntry self;
    std::vector<Peer> peers;  ///< sorted by node

private:
    UpdateKind weigh(const PeerRecord& known, const wire::RosterEntry& entry, Source by, Instant now) const;
    void remove(const Peer& peer);
    /// Whether there is room for one more; `gone`: the node dropped for it.
    bool make_room(Source by, NodeId& gone);

    Duration round_;
    std::uint64_t address_changes_ = 0;
    std::map<NodeId, wire::RosterMark> gone_;  ///< at most wire::members_max
};

}  // namespace ashlar::member
