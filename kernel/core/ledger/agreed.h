// What the members of a cluster have agreed on: the ring, and the tables that go with it, under one epoch.
//
// One value, one byte form: equal states are equal bytes, so that two nodes can tell whether they hold the same. The
// bytes travel (as the value of an agreement, as the answer to a node that was away) and stand in the ledger; what
// is not canonical or too large is refused. Plain values, any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "kit/cluster_settings.h"
#include "ledger/departures.h"
#include "port/request.h"
#include "port/ring_move.h"
#include "wire/message.h"

namespace ashlar::ledger {

/// What the background transport carries in one message, with room to spare. A member is about 50 bytes, a claim 16
/// (2 in format 1000), a table about 60.
inline constexpr std::size_t agreed_bytes_max = 2 * 1024 * 1024 - 64 * 1024;

/// Who changed the state, for those who ask later.
struct NotedChange {
    Epoch epoch;  ///< that it made; 0 until follow()
    WallTime at;
    std::string node;  ///< that was asked, by name
    std::string who;
    std::string what;
    bool operator==(const NotedChange&) const = default;
};
inline constexpr std::size_t history_max = 100;

/// A change that a minority of the voters decided, after an operator had force-removed all the others.
struct Recovery {
    Epoch after;                    ///< the last epoch that the survivors knew
    std::vector<NodeId> survivors;  ///< the voters that decided it, sorted
    std::vector<NodeId> lost;       ///< the members that it removed, sorted
    bool operator==(const Recovery&) const = default;
};

struct Agreed {
    Ring ring;                        ///< the wanted one; its epoch is that of all of this; 0: nothing is agreed yet
    std::vector<port::Table> tables;  ///< sorted by name
    std::uint32_t last_table = 0;     ///< highest table id ever given
    std::uint64_t origin = 0;         ///< drawn with epoch 1 and kept: tells two clusters of one name apart
    std::uint64_t stamp = 0;          ///< drawn for each epoch by whoever proposed it, who so knows its own
    port::RingMove move;              ///< partitions that do not live by `ring` yet
    /// The plugin that places keys on `ring`, once a plan has changed it. Empty: the one that every node was set up
    /// with (State::replicator). Named once, all rings under way name theirs.
    std::string replicator;
    /// Whoever has learned of this epoch names versions with it as Actor::slice. 0: nobody has asked for that yet.
    Epoch named_from;
    kit::ClusterSettings settings;
    /// The earlier epoch since which only settings have changed, such as rights; 0: this one changed more.
    Epoch placed;
    /// The last changes of operators, oldest first. Kept while the state has a setting that needs its format.
    std::vector<NotedChange> history;
    /// What the machines of members are called (port/machine.h), sorted: gossip cannot tell it of one that is down.
    std::vector<std::string> machines;
    // Both are 0 unless a table is serial.
    Epoch owned_since;       ///< from this epoch on its keys have had the owners that they have now
    WallTime purged_before;  ///< its tombstones may be purged up to then, and all that is written is later
    /// The cluster is so large that it uses format 1000 for its size alone (consensus/compact_state.h).
    bool is_compact = false;
    std::vector<Recovery> recoveries;  ///< all that the cluster has been through, oldest first
    Departures departures;
    Epoch epoch() const { return ring.epoch; }
    bool has_serial_table() const;
    bool has_feed() const;
    /// The number of the ring for requests and clients: a grant is no new ring.
    Epoch ring_epoch() const { return placed.value != 0 ? placed : epoch(); }
    /// In the wanted ring, or in a former one that partitions still live by; nullptr: no member.
    const Member* member(NodeId node) const;
    /// All of them, sorted by node.
    std::vector<Member> members() const;
    /// Who votes on the next epoch, sorted: the members. While partitions move, those of the rings that are read now,
    /// without the nodes given up for dead. So nodes that only join take no majority with them when they fail.
    std::vector<NodeId> voters() const;
    /// Whether a recovery has removed the node.
    bool has_lost(NodeId node) const {
        for (const Recovery& recovery : recoveries)
            if (std::ranges::binary_search(recovery.lost, node)) return true;
        return false;
    }
    bool operator==(const Agreed&) const = default;
};

/// Sorts them by node, and leaves the first entry of each.
void keep_first_of_each(std::vector<Member>& members);

/// What this node has promised and accepted as a voter on the next epoch (Lamport, "Paxos Made Simple", 2001). Of no
/// meaning once that epoch is known.
struct Vote {
    Epoch epoch;               ///< the one it is about; 0: none
    wire::Ballot promised;     ///< no older ballot is answered any more
    wire::Ballot accepted;     ///< round 0: none
    Bytes value;               ///< what was accepted
    std::uint64_t voters = 0;  ///< hash of who votes; for epoch 1 the promise binds to that list for good
    bool operator==(const Vote&) const = default;
};

/// Makes an edited copy of `before` the state of the next epoch.
void follow(const Agreed& before, Epoch epoch, Agreed& next);
/// The oldest format that can say all of it.
std::uint64_t format_of(const Agreed& agreed);
/// The oldest protocol whose nodes read the state as encode_agreed() writes it.
std::uint8_t protocol_of(const Agreed& agreed);
Bytes encode_agreed(const Agreed& agreed);
/// Refuses with corrupt: damaged, not canonical, or a ring whose claims are nobody's.
Result<Agreed> decode_agreed(View bytes);
/// The epoch of an encoded state, without decoding or checking the rest.
Epoch epoch_in(View bytes);
/// Tables of `before` that `now` has not: what they held is to be cleared.
std::vector<port::Table> gone(const Agreed& before, const Agreed& now);

}  // namespace ashlar::ledger
