// The agreed ring as requests use it, while partitions may be on their way from a former ring to the wanted one.
//
// Immutable; shared by the placements of all tables and with what answers for the node. At rest there is one layout,
// the wanted ring, and everything here answers from it at once.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "port/ring_move.h"

namespace ashlar::ring {

/// Returns whether two rings have the same members and claims, whatever their epochs.
bool same_layout(const Ring& one, const Ring& other);

/// As Ring::partition_of, but without a search if the partitions have equal sizes.
inline std::size_t partition_in(const Ring& ring, Token token) {
    const auto guess = static_cast<std::size_t>((token >> 32) * ring.claims.size() >> 32);
    return ring.range_of(guess).holds(token) ? guess : ring.partition_of(token);
}

class Topology {
public:
    /// Nothing moves.
    explicit Topology(std::shared_ptr<const Ring> ring, std::string replicator = {});
    /// `replicator`: of the wanted ring, as the agreed state names it (ring/replicators.h).
    Topology(const Ring& wanted, std::vector<Member> members, port::RingMove move, std::string replicator = {});

    /// The ring that is read now: all members, and the partitions as all layouts cut them, each with the owner of its
    /// claim in the layout that counts. Its epoch is that of the agreed state.
    const std::shared_ptr<const Ring>& ring() const { return ring_; }
    /// The first token of each partition of ring().
    const std::shared_ptr<const std::vector<Token>>& cuts() const { return cuts_; }
    bool moves() const { return layouts_.size() > 1; }
    /// The former rings, oldest first, then the wanted one.
    const std::vector<std::shared_ptr<const Ring>>& layouts() const { return layouts_; }
    const port::RingMove& move() const { return move_; }
    /// Which replicator places keys in a layout.
    const std::string& replicator(std::size_t layout) const {
        return layout < move_.former.size() ? move_.former[layout].replicator : replicator_;
    }
    /// How far the partition of a token is. At rest: settled in the only layout.
    const port::RingSpan& span_of(Token token) const;
    /// The layout whose owners come next.
    std::size_t next_layout(const port::RingSpan& span) const { return move_.next_of(span); }
    /// The layout whose owners answer reads.
    std::size_t read_layout(const port::RingSpan& span) const {
        return span.stage == port::MoveStage::switched ? next_layout(span) : span.layout;
    }
    /// The epoch in which the owners of any of these tokens last changed, or how far they are: what requests for them
    /// must agree on.
    Epoch term(const TokenRange& tokens) const;

private:
    std::shared_ptr<const Ring> ring_;
    std::shared_ptr<const std::vector<Token>> cuts_;
    std::vector<std::shared_ptr<const Ring>> layouts_;
    port::RingMove move_;
    std::string replicator_;
};

}  // namespace ashlar::ring
