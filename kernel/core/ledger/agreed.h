// The cluster metadata: the ring and the table definitions, which the members agree on and number with an epoch.
//
// The encoding is canonical, so two nodes can compare their metadata by its bytes. The same bytes are decided by Paxos,
// sent to nodes that are behind, and stored in each node's metadata file. Decoding rejects bytes that are too large or
// not canonical.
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

/// The metadata must fit into one message between nodes, with room to spare. A member takes about 50 bytes, a partition
/// 16 (2 in the compact format 1000), and a table about 60.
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

/// Records a recovery from a lost majority, in which the surviving minority force-removed all other members.
struct Recovery {
    Epoch after;                    ///< The last epoch that the survivors knew.
    std::vector<NodeId> survivors;  ///< The voters that decided the recovery, sorted.
    std::vector<NodeId> lost;       ///< The members that the recovery removed, sorted.
    bool operator==(const Recovery&) const = default;
};

struct Agreed {
    Ring ring;  ///< The target of any rebalancing. Its epoch is that of the metadata, or 0 until the cluster forms.
    std::vector<port::Table> tables;  ///< Sorted by name.
    std::uint32_t last_table = 0;     ///< The highest table ID that was ever assigned.
    std::uint64_t origin = 0;         ///< A random number chosen at formation, to tell clusters of the same name apart.
    std::uint64_t stamp = 0;  ///< A random number for each epoch, by which its proposer recognises its own proposal.
    port::RingMove move;      ///< The partitions that are still moving to their replicas in `ring`.
    /// The name of the replicator plugin for `ring`. Until an operator changes the replicator it is empty, and each
    /// node uses its configured one (State::replicator). If it is set, each ring in `move` also names a replicator.
    std::string replicator;
    /// An epoch that is part of every node's writer ID in vector clocks (Actor::slice), or 0 if none was chosen yet.
    Epoch named_from;
    kit::ClusterSettings settings;
    /// If the latest epochs changed only settings, such as permissions, this is the epoch before them. Otherwise 0.
    Epoch placed;
    /// The latest changes by operators, oldest first. Formats before 700 have no history, so it is empty in those.
    std::vector<NotedChange> history;
    /// The sorted names of the members' machines. They are kept here because gossip omits members that are down.
    std::vector<std::string> machines;
    // The next two fields are 0 unless some table is serial.
    Epoch owned_since;       ///< Since this epoch, the keys of serial tables have had their current replicas.
    WallTime purged_before;  ///< Serial tables may purge tombstones up to this time. New writes get later times.
    /// Whether the metadata is so large that it uses the compact format 1000.
    bool is_compact = false;
    std::vector<Recovery> recoveries;  ///< All recoveries from a lost majority, oldest first.
    Departures departures;
    Epoch epoch() const { return ring.epoch; }
    bool has_feed() const;
    /// Returns the epoch of the ring as requests and clients see it. A change of settings alone does not raise it.
    Epoch ring_epoch() const { return placed.value != 0 ? placed : epoch(); }
    /// Finds a member, which may be joining or leaving in a rebalancing. Returns nullptr for any other node.
    const Member* member(NodeId node) const;
    /// Returns all members, including those that are joining or leaving, sorted by node ID.
    std::vector<Member> members() const;
    /// Returns the sorted nodes that vote on the next epoch: all members except force-removed ones. A joining node
    /// votes only once its ring serves reads, so that a failed join cannot cost the cluster its majority.
    std::vector<NodeId> voters() const;
    /// Whether the node was force-removed when the cluster recovered from the loss of its majority.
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
    wire::Ballot accepted;     ///< The ballot last accepted. Its round is 0 if there is none.
    Bytes value;               ///< The accepted value.
    std::uint64_t voters = 0;  ///< The hash of the list of voters. A promise for epoch 1 fixes this list for ever.
    bool operator==(const Vote&) const = default;
};

/// Returns whether a table is serial (linearizable), which depends on the capabilities of its conflict resolver.
using SerialTest = std::function<bool(const port::Table&)>;
/// Turns `next`, an edited copy of `before`, into the metadata of `epoch`, and updates its derived fields. Without
/// `is_serial`, no table is serial.
void follow(const Agreed& before, Epoch epoch, Agreed& next, const SerialTest& is_serial = {});
/// Returns the oldest format that can represent this metadata.
std::uint64_t format_of(const Agreed& agreed);
/// Returns the oldest supported protocol whose nodes can read the result of encode_agreed().
std::uint8_t protocol_of(const Agreed& agreed);
Bytes encode_agreed(const Agreed& agreed);
/// Fails with corrupt if the bytes are damaged or not canonical, or if a claim's owner is not a member.
Result<Agreed> decode_agreed(View bytes);
/// Returns the epoch of encoded cluster metadata, without decoding or checking the rest.
Epoch epoch_in(View bytes);
/// Returns the tables of `before` that `now` lacks, whose data must be deleted.
std::vector<port::Table> gone(const Agreed& before, const Agreed& now);

}  // namespace ashlar::ledger
