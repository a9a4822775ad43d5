// The ring as requests see it, including any partitions that are moving from an earlier ring to the target ring.
//
// Each of these rings is called a *layout*. Without rebalancing, the target ring (`wanted`) is the only layout. A
// topology is immutable, and the placements of all tables share it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "port/ring_move.h"

namespace ashlar::ring {

/// Returns whether two rings have the same members and partition assignments, whatever their epochs.
bool same_layout(const Ring& one, const Ring& other);

/// Like Ring::partition_of, but needs no search if the partitions have equal sizes.
inline std::size_t partition_in(const Ring& ring, Token token) {
    const auto guess = static_cast<std::size_t>((token >> 32) * ring.claims.size() >> 32);
    return ring.range_of(guess).holds(token) ? guess : ring.partition_of(token);
}

class Topology {
public:
    /// Creates the topology of a ring without any rebalancing.
    explicit Topology(std::shared_ptr<const Ring> ring, std::string replicator = {});
    /// Creates the topology of a rebalancing to `wanted`. `replicator` names that ring's replicator (replicators.h).
    Topology(const Ring& wanted, std::vector<Member> members, port::RingMove move, std::string replicator = {});

    /// Returns a combined ring in which each partition is assigned as in the layout that currently serves its reads.
    /// The ring has the members and partition boundaries of all layouts, and the epoch of the target ring.
    const std::shared_ptr<const Ring>& ring() const { return ring_; }
    /// The first token of each partition of ring().
    const std::shared_ptr<const std::vector<Token>>& cuts() const { return cuts_; }
    bool moves() const { return layouts_.size() > 1; }
    /// Returns the rings that partitions are moving from, oldest first, followed by the target ring.
    const std::vector<std::shared_ptr<const Ring>>& layouts() const { return layouts_; }
    const port::RingMove& move() const { return move_; }
    /// Returns the name of the replicator that places keys in a layout.
    const std::string& replicator(std::size_t layout) const {
        return layout < move_.former.size() ? move_.former[layout].replicator : replicator_;
    }
    /// Returns the range around a token and its rebalancing stage. Without rebalancing, the stage is always `stable`.
    const port::RingSpan& span_of(Token token) const;
    /// Returns the index of the ring to which a token range is moving.
    std::size_t next_layout(const port::RingSpan& span) const { return move_.next_of(span); }
    /// Returns the index of the ring whose replicas serve the reads of a token range.
    std::size_t read_layout(const port::RingSpan& span) const {
        return span.stage == port::MoveStage::switched ? next_layout(span) : span.layout;
    }
    /// Returns the latest epoch in which the replicas or the rebalancing stage of any of these tokens changed. Replicas
    /// reject a request whose coordinator has a different value.
    Epoch term(const TokenRange& tokens) const;

private:
    std::shared_ptr<const Ring> ring_;
    std::shared_ptr<const std::vector<Token>> cuts_;
    std::vector<std::shared_ptr<const Ring>> layouts_;
    port::RingMove move_;
    std::string replicator_;
};

}  // namespace ashlar::ring
