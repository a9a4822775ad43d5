// The placement of a table's keys: which nodes serve the reads and writes of a token, which neighbouring partitions
// have the same replicas, and what each consistency level requires. A placement belongs to one topology, and is cheap
// to create because it shares each ring's preference lists (preference_lists.h).
//
// While a partition moves (port/ring_move.h), both its old and its new replicas store writes. A replica's response then
// counts towards the quorum of the old ring, the new ring or both. The two rings are called `sides`.
//
// Preference lists follow DeCandia et al., "Dynamo", SOSP 2007, section 4.3. Event loop only.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "ring/replicators.h"
#include "ring/topology.h"

namespace ashlar::ring {

/// A bit set that says whether a node is a token's replica in the current ring, in the target ring, or in both.
using Sides = std::uint8_t;
inline constexpr Sides present_side = 1;
inline constexpr Sides wanted_side = 2;  ///< The ring to which a partition is moving.
inline constexpr Sides both_sides = present_side | wanted_side;

/// The responses that a consistency level requires from a table's replicas. Requests share this object.
struct Needs {
    std::vector<Need> groups;
    std::uint32_t needed = 0;  ///< The total number of responses. During a move, that of the ring that needs more.
    std::size_t wanted_from = ~std::size_t{0};  ///< The groups from this index on apply to the new ring.
    Sides side(std::size_t group) const { return group < wanted_from ? present_side : wanted_side; }
};

/// The identity and data centre of the coordinating node.
struct Seat {
    NodeId self;
    std::string datacentre;
};

class Placement {
public:
    /// Creates the placement for a ring without any rebalancing.
    Placement(std::shared_ptr<const Ring> ring, const Replicator& replicator, Replication replication, Seat seat);
    Placement(const Placement&) = delete;
    Placement& operator=(const Placement&) = delete;
    /// `replications` has the table's replication settings for each ring in Topology::layouts().
    Placement(std::shared_ptr<const Topology> topology, const Replicators& replicators,
              std::vector<Replication> replications, Seat seat);

    /// Returns a token's preference list for reads. All returned lists are valid for as long as this placement.
    const Walk& walk(Token token);
    /// Returns the replicas that serve a token's reads, without caching the whole preference list.
    std::span<const NodeId> owners(Token token);
    /// Returns the partitions of ring() of which a node is a replica before, during or after the current rebalancing.
    /// They are in ascending order.
    std::vector<std::uint32_t> partitions_of(NodeId node) const;
    const std::shared_ptr<const PreferenceLists>& lists(std::size_t layout) const { return layouts_[layout].lists; }
    /// Returns the preference list for writes. While a partition moves, it begins with the replicas of both rings.
    const Walk& writers(Token token);
    /// Returns whether `owner`, a node from writers(), is a replica in the current ring, the target ring, or both.
    Sides sides(Token token, NodeId owner);
    /// Returns the current and future replicas of a token, which are the nodes that anti-entropy compares. While
    /// rebalancing is paused, future replicas that receive no writes yet are included only if `with_next` is set.
    std::vector<NodeId> holders(Token token, bool with_next = false);
    /// Whether the ring with the index `layout` gives the token a replica that has not been force-removed.
    bool has_living_owner(std::size_t layout, Token token);
    /// Whether the current rebalancing changes the replicas of the token.
    bool moves(Token token);
    /// Returns the widest range around this token that has the same replicas, and that one request can therefore cover.
    const TokenRange& run(Token token);
    /// Returns the responses that a read at this consistency level requires. Fails if Replicator::needs fails.
    Result<std::shared_ptr<const Needs>> needs(const Consistency& consistency, Token token = 0);
    /// Returns the responses that a write at this level requires.
    Result<std::shared_ptr<const Needs>> write_needs(const Consistency& consistency, Token token);
    Epoch term(const TokenRange& tokens) const { return topology_->term(tokens); }
    /// Returns the ring that currently serves reads (Topology::ring).
    const Ring& ring() const { return *topology_->ring(); }
    /// Returns the data centre of a member, or an empty string for any other node.
    View datacentre_of(NodeId node) const;

private:
    using LevelKey = std::pair<Level, std::uint32_t>;
    using NeedsByLevel = std::map<LevelKey, std::shared_ptr<const Needs>>;
    /// One ring, with the table's preference lists in that ring.
    struct Layout {
        std::shared_ptr<const Ring> ring;
        const Replicator* replicator;
        std::shared_ptr<const PreferenceLists> lists;
        /// The preference lists that requests have used so far, indexed by PreferenceLists::number().
        std::vector<std::unique_ptr<const Walk>> walks;
        /// Only levels that the replicator accepts are cached, so the replication factor bounds the size.
        NeedsByLevel needs;
        // The last token is cached, because a request looks up the same token several times in a row.
        Token latest = 0;
        std::optional<std::size_t> partition = {};  ///< The partition of the token `latest`.
        std::size_t partition_of(Token token);
    };
    const Walk& walk_in(std::size_t layout, Token token);
    std::span<const NodeId> owners_in(std::size_t layout, Token token);
    Result<std::shared_ptr<const Needs>> needs_in(std::size_t layout, const Consistency& consistency);
    bool is_joint(const port::RingSpan& span) const { return span.stage != port::MoveStage::stable; }
    bool same_owners(std::size_t a, std::size_t b);

    std::shared_ptr<const Topology> topology_;
    Seat seat_;
    std::vector<Layout> layouts_;
    std::vector<TokenRange> runs_;  ///< The cached run() of each partition, or first > last if not computed yet.
    std::map<Token, Walk> joint_;   ///< The cached writers() of moving partitions, by first token.
    /// The cached write_needs() of moving partitions, by the indices of their old and new ring.
    std::map<std::pair<std::size_t, std::size_t>, NeedsByLevel> joint_needs_;
};

}  // namespace ashlar::ring
