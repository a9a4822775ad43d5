// The membership list: the latest gossip entry of every node, and the rule for which of two entries is newer.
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

/// The invariant message for the lookup of a peer that must be in the membership list.
inline constexpr const char* in_roster = "the node is in the roster";

/// A gossip entry reports at most this many nodes as failed. A node that suspects more rotates through them.
inline constexpr std::size_t accuses_max = 512;

/// At most this many nodes may be known only through other nodes, without ever having contacted this one.
inline constexpr std::size_t spoken_of_max = wire::members_max / 2;
/// A heartbeat that another node relays may be this far ahead of the expected value. A heartbeat normally rises by one
/// per gossip round, and by a little more when its node stops or adopts the value that its peers remember.
inline constexpr std::uint64_t heartbeat_slack = 1000;
inline constexpr std::uint64_t heartbeats_per_round = 4;
/// A reported incarnation that is more than this far ahead is ignored as false. It would take 256 crashes to get there.
inline constexpr std::uint32_t life_leap_max = std::uint32_t{1} << 24;

/// Which node sent an entry: the one it describes, or another that relays it.
enum class Source : std::uint8_t { own, anothers };

/// Whether `a` is newer than `b`. Each can be a gossip entry or an item of a digest.
template <class A, class B>
bool newer(const A& a, const B& b) {
    return std::pair(a.incarnation, a.heartbeat) > std::pair(b.incarnation, b.heartbeat);
}

/// Returns the version of a gossip entry, which is the heartbeat at which its node last published a change.
inline std::uint64_t version_of(const wire::RosterEntry& entry) {
    return entry.heartbeat - std::min<std::uint64_t>(entry.news_age, entry.heartbeat);
}

class Roster {
public:
    Roster(wire::RosterEntry own, Duration round) : self(std::move(own)), round_(round) {}

    enum class UpdateKind : std::uint8_t {
        old,          ///< The entry is not newer than the stored one.
        newer,        ///< The entry has the same incarnation and a higher heartbeat.
        restarted,    ///< The entry has a higher incarnation.
        joined,       ///< The node was not known before.
        corrected,    ///< The node's own entry has replaced an implausible relayed one that looked newer.
        unconfirmed,  ///< The entry was not stored, because the node itself must confirm it.
        full,         ///< The node was not known before, and the list has no room for it.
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
    /// Whether the node was removed from the list, and this digest item is no newer than its last known heartbeat.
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
    std::map<NodeId, wire::RosterMark> gone_;  ///< The last heartbeats of up to wire::members_max removed nodes.
};

}  // namespace ashlar::member
