// The cluster metadata: the ring and the tables on which the members have agreed, under one epoch.
//
// The encoding is canonical, so two nodes can compare their metadata by its bytes. Those bytes are the value that
// consensus decides, are sent to nodes that are behind, and are stored in the ledger. Decoding rejects bytes that are
// too large or not canonical.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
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

/// The metadata must fit into one background message, with room to spare. A member takes about 50 bytes, a claim 16 (2
/// in format 1000), and a table about 60.
inline constexpr std::size_t agreed_bytes_max = 2 * 1024 * 1024 - 64 * 1024;

/// One entry in the history of operators' changes.
struct NotedChange {
    Epoch epoch;  ///< The epoch that the change created. It is 0 until follow() sets it.
    WallTime at;
    std::string node;  ///< The name of the node that received the call.
    std::string who;
    std::string what;
    bool operator==(const NotedChange&) const = default;
};
inline constexpr std::size_t history_max = 100;

/// A change that a minority of the voters decided, after an operator had force-removed all the others.
struct Recovery {
    Epoch after;                    ///< The last epoch that the survivors knew.
    std::vector<NodeId> survivors;  ///< The voters that decided the recovery, sorted.
    std::vector<NodeId> lost;       ///< The members that the recovery removed, sorted.
    bool operator==(const Recovery&) const = default;
};

struct Agreed {
    Ring ring;  ///< The wanted ring. Its epoch is that of the whole metadata, and 0 before the cluster has formed.
    std::vector<port::Table> tables;  ///< Sorted by name.
    std::uint32_t last_table = 0;     ///< The highest table ID that was ever assigned.
    std::uint64_t origin = 0;         ///< A random number from epoch 1, which distinguishes clusters of the same name.
    std::uint64_t stamp = 0;  ///< A random number for each epoch, by which its proposer recognises its own proposal.
    port::RingMove move;      ///< The partitions that do not follow `ring` yet.
    /// The replicator of `ring`, once a plan has changed it. If empty, each node uses the one that it was set up with
    /// (State::replicator). If it is set, every former ring in `move` names its replicator too.
    std::string replicator;
    /// Nodes that know this epoch use it as the Actor::slice of new versions. It is 0 until a node proposes one.
    Epoch named_from;
    kit::ClusterSettings settings;
    /// The earlier epoch since which only settings, such as permissions, have changed, or 0 if this epoch changed more.
    Epoch placed;
    /// The latest changes by operators, oldest first. They are kept only while the metadata needs format 700 or later.
    std::vector<NotedChange> history;
    /// The sorted names of the members' machines (port/machine.h). Gossip cannot supply them for members that are down.
    std::vector<std::string> machines;
    // The next two fields are 0 unless some table is serial.
    Epoch owned_since;       ///< Since this epoch, the keys of serial tables have had their current replicas.
    WallTime purged_before;  ///< Serial tombstones up to this time may be purged, and all new writes are later.
    /// The cluster is so large that it uses format 1000 for its size alone (consensus/compact_state.h).
    bool is_compact = false;
    std::vector<Recovery> recoveries;  ///< All recoveries of this cluster, oldest first.
    Departures departures;
    Epoch epoch() const { return ring.epoch; }
    bool has_feed() const;
    /// Returns the epoch of the ring as requests and clients see it. A change of settings alone does not raise it.
    Epoch ring_epoch() const { return placed.value != 0 ? placed : epoch(); }
    /// Finds a member of the wanted ring, of a former ring, or among those leaving. Returns nullptr for other nodes.
    const Member* member(NodeId node) const;
    /// Returns the members of all rings and those that are leaving, sorted by node ID.
    std::vector<Member> members() const;
    /// Returns the sorted voters for the next epoch, which are normally all members. During rebalancing they are the
    /// members of the rings that serve reads, except force-removed ones, so failing joiners cannot break the majority.
    std::vector<NodeId> voters() const;
    /// Whether a recovery has removed the node.
    bool has_lost(NodeId node) const {
        for (const Recovery& recovery : recoveries)
            if (std::ranges::binary_search(recovery.lost, node)) return true;
        return false;
    }
    bool operator==(const Agreed&) const = default;
};

/// Sorts members by node ID, and keeps only the first element for each node.
void keep_first_of_each(std::vector<Member>& members);

/// What this node has promised and accepted as a voter for the next epoch (Lamport, "Paxos Made Simple", 2001). It is
/// irrelevant once that epoch is decided.
struct Vote {
    Epoch epoch;               ///< The epoch being voted on, or 0 if there is no vote.
    wire::Ballot promised;     ///< Lower ballots are refused.
    wire::Ballot accepted;     ///< Its round is 0 if nothing has been accepted.
    Bytes value;               ///< The accepted value.
    std::uint64_t voters = 0;  ///< The hash of the voters. For epoch 1, a promise binds the node to that list for ever.
    bool operator==(const Vote&) const = default;
};

/// Tells whether a table is serial. The metadata names only the table's resolver, whose capabilities decide that.
using SerialTest = std::function<bool(const port::Table&)>;
/// Turns `next`, an edited copy of `before`, into the metadata of `epoch`, and updates its derived fields. Without
/// `is_serial`, no table is serial.
void follow(const Agreed& before, Epoch epoch, Agreed& next, const SerialTest& is_serial = {});
/// Returns the oldest format that can represent this metadata.
std::uint64_t format_of(const Agreed& agreed);
/// Returns the oldest protocol whose nodes can read the result of encode_agreed().
std::uint8_t protocol_of(const Agreed& agreed);
Bytes encode_agreed(const Agreed& agreed);
/// Fails with corrupt if the bytes are damaged or not canonical, or if a claim's owner is not a member.
Result<Agreed> decode_agreed(View bytes);
/// The epoch of an encoded state, without decoding or checking the rest.
Epoch epoch_in(View bytes);
/// Returns the tables of `before` that `now` lacks, whose data must be deleted.
std::vector<port::Table> gone(const Agreed& before, const Agreed& now);

}  // namespace ashlar::ledger
