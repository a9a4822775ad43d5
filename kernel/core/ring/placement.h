// Where a table's keys live: who is asked to read and to write a token, what neighbours have the same owners, and the
// needs per level. A placement belongs to one topology, and is cheap to make because it shares the preference lists
// of each ring (preference_lists.h).
//
// While a partition moves (port/ring_move.h) its former and its next owners both store writes. An answer then counts
// for the groups of one ring, of the other, or of both: its `sides`.
//
// Paper: DeCandia et al., Dynamo, SOSP 2007, 4.3 (preference list). Loop only.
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

/// Bits: the rings in which a node owns a token.
using Sides = std::uint8_t;
inline constexpr Sides present_side = 1;
inline constexpr Sides wanted_side = 2;  ///< of a partition that moves
inline constexpr Sides both_sides = present_side | wanted_side;

/// What a level asks of one table's owners. Shared with the requests that count by it.
struct Needs {
    std::vector<Need> groups;
    std::uint32_t needed = 0;                   ///< answers in all; of a partition that moves: of the larger side
    std::size_t wanted_from = ~std::size_t{0};  ///< groups from this index on are of the wanted ring
    Sides side(std::size_t group) const { return group < wanted_from ? present_side : wanted_side; }
};

/// Where the coordinator stands.
struct Seat {
    NodeId self;
    std::string datacentre;
};

class Placement {
public:
    /// Nothing moves.
    Placement(std::shared_ptr<const Ring> ring, const Replicator& replicator, Replication replication, Seat seat);
    Placement(const Placement&) = delete;
    Placement& operator=(const Placement&) = delete;
    /// `replications`: of the table in each layout.
    Placement(std::shared_ptr<const Topology> topology, const Replicators& replicators,
              std::vector<Replication> replications, Seat seat);

    /// The preference list of a token for reads; valid as long as this placement, as are the others.
    const Walk& walk(Token token);
    /// Returns the owners in walk(), without keeping the whole list.
    std::span<const NodeId> owners(Token token);
    /// Returns the partitions of ring() that a node owns in any layout, in ascending order. They include all that it
    /// holds or will hold.
    std::vector<std::uint32_t> partitions_of(NodeId node) const;
    const std::shared_ptr<const PreferenceLists>& lists(std::size_t layout) const { return layouts_[layout].lists; }
    /// As walk(), for writes: while a partition moves, its owners in both rings, then the stand-ins.
    const Walk& writers(Token token);
    /// In which rings a node of writers() is an owner.
    Sides sides(Token token, NodeId owner);
    /// Who owns the token or will: these compare what they hold. `with_next`: also while the move is paused.
    std::vector<NodeId> holders(Token token, bool with_next = false);
    /// Whether anybody who owns the token in this layout was not given up for dead.
    bool has_living_owner(std::size_t layout, Token token);
    /// Whether the wanted ring gives the token to other owners than it has.
    bool moves(Token token);
    /// All tokens around this one that the same nodes own: what one question to them can cover.
    const TokenRange& run(Token token);
    /// What a level asks of those that are read. Fails as Replicator::needs does.
    Result<std::shared_ptr<const Needs>> needs(const Consistency& consistency, Token token = 0);
    /// What it asks of those that write.
    Result<std::shared_ptr<const Needs>> write_needs(const Consistency& consistency, Token token);
    Epoch term(const TokenRange& tokens) const { return topology_->term(tokens); }
    /// The ring that is read now (Topology::ring).
    const Ring& ring() const { return *topology_->ring(); }
    /// The data centre of a member; empty for a stranger.
    View datacentre_of(NodeId node) const;

private:
    using LevelKey = std::pair<Level, std::uint32_t>;
    using NeedsByLevel = std::map<LevelKey, std::shared_ptr<const Needs>>;
    /// One ring with the table's replication in it.
    struct Layout {
        std::shared_ptr<const Ring> ring;
        const Replicator* replicator;
        std::shared_ptr<const PreferenceLists> lists;
        /// The lists that requests have used, by PreferenceLists::number. Empty until the first request.
        std::vector<std::unique_ptr<const Walk>> walks;
        /// Only what the replicator granted is kept, so the owners bound its size.
        NeedsByLevel needs;
        // A request asks for the same token several times in a row.
        Token latest = 0;
        std::optional<std::size_t> partition = {};  ///< of `latest`; none: nobody has asked
        std::size_t partition_of(Token token);
    };
    const Walk& walk_in(std::size_t layout, Token token);
    std::span<const NodeId> owners_in(std::size_t layout, Token token);
    Result<std::shared_ptr<const Needs>> needs_in(std::size_t layout, const Consistency& consistency);
    bool is_joint(const port::RingSpan& span) const { return span.stage != port::MoveStage::settled; }
    bool same_owners(std::size_t a, std::size_t b);

    std::shared_ptr<const Topology> topology_;
    Seat seat_;
    std::vector<Layout> layouts_;
    std::vector<TokenRange> runs_;  ///< by partition; one that ends before it begins is not worked out yet
    std::map<Token, Walk> joint_;   ///< writers() of partitions that move, by first token
    /// write_needs() of those, by the layout they live by and the next one.
    std::map<std::pair<std::size_t, std::size_t>, NeedsByLevel> joint_needs_;
};

}  // namespace ashlar::ring
