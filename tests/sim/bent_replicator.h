// Wraps the node's replicator so that a test can inject a bug. Without a bug, every call is passed on unchanged.
#pragma once

#include <algorithm>

#include "ashlar/replicator.h"
#include "kit/clockwise.h"
#include "swarm.h"

namespace ashlar::sim {

class BentReplicator final : public Replicator {
public:
    BentReplicator(const Replicator& replicator, Sabotage sabotage) : replicator_(replicator), sabotage_(sabotage) {}

    void walk(const Ring& ring, Token token, const Replication& replication, Walk& walk) const noexcept override {
        if (sabotage_ == Sabotage::shift_halves && is_second_half(ring, token)) token = end_of(ring, token) + 1;
        replicator_.walk(sabotage_ == Sabotage::keep_old_lists ? remembered(ring) : ring, token, replication, walk);
        if (sabotage_ == Sabotage::miss_rack) stop_early(ring, token, replication, walk);
        if (sabotage_ == Sabotage::two_on_one_node && walk.owners > 1) walk.nodes[1] = walk.nodes[0];
    }
    Result<std::vector<Need>> needs(const Consistency& consistency, const Ring& ring, const Replication& replication,
                                    View datacentre) const noexcept override {
        return replicator_.needs(consistency, ring, replication, datacentre);
    }
    Result<void> check(const Replication& replication) const noexcept override {
        return replicator_.check(replication);
    }

private:
    static Token end_of(const Ring& ring, Token token) { return ring.range_of(ring.partition_of(token)).last; }
    /// Whether the token is in the second half of a partition that was split by doubling the partition count. A ring
    /// counts as doubled if every odd-numbered partition belongs to the same node as the partition before it.
    static bool is_second_half(const Ring& ring, Token token) {
        for (std::size_t i = 1; i < ring.claims.size(); i += 2)
            if (ring.claims[i].owner != ring.claims[i - 1].owner) return false;
        return ring.partition_of(token) % 2 == 1;
    }
    /// Injected bug: after a node was replaced, keeps returning the ring from before the replacement. Otherwise returns
    /// `ring`.
    const Ring& remembered(const Ring& ring) const {
        const bool is_replacement = ring.members.size() == last_.members.size() &&
                                    !std::ranges::equal(ring.members, last_.members, {}, &Member::node, &Member::node);
        if (!is_replacement) last_ = ring;
        return last_;
    }
    /// Injected bug: takes the first N nodes clockwise as replicas, even if they share a rack.
    void stop_early(const Ring& ring, Token token, const Replication& replication, Walk& walk) const {
        if (!replication.per_datacentre.empty()) return;
        Ring seen = ring;
        const std::vector<std::size_t> order = kit::clockwise(ring, token);
        for (std::size_t i = walk.owners; i < order.size(); ++i) seen.members[order[i]].capacity = 0;
        replicator_.walk(seen, token, replication, walk);
        for (std::size_t i = walk.nodes.size(); i < order.size(); ++i)
            walk.nodes.push_back(ring.members[order[i]].node);
    }

    const Replicator& replicator_;
    Sabotage sabotage_;
    mutable Ring last_;
};

}  // namespace ashlar::sim
