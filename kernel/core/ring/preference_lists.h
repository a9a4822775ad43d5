// The preference lists of all partitions of one ring, for one replicator and one set of replication settings.
//
// The lists do not depend on the epoch, so they stay valid until the members or the partition assignments change. Once
// computed they are immutable, and any thread may read them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "ashlar/replicator.h"

namespace ashlar::ring {

class PreferenceLists {
public:
    /// The lists are empty until compute() is called.
    PreferenceLists(std::shared_ptr<const Ring> ring, Replication replication)
        : ring_(std::move(ring)), replication_(std::move(replication)) {}
    /// Computes the lists of `ring`, which must outlive the result.
    static std::shared_ptr<const PreferenceLists> of(const Replicator& replicator, const Ring& ring,
                                                     const Replication& replication);

    /// Calls the replicator once for each partition, which can take seconds. A second call does nothing.
    void compute(const Replicator& replicator);

    const Ring& ring() const { return *ring_; }
    const Replication& replication() const { return replication_; }
    std::span<const NodeId> owners(std::size_t partition) const {
        const std::uint32_t list = list_of_[partition];
        return {owners_.data() + begins_[list].owners, owners_.data() + begins_[list + 1].owners};
    }
    /// Returns the replicas followed by the fallback nodes.
    Walk walk(std::size_t partition) const;
    /// Returns the ID of a partition's list, which is below distinct(). Partitions with equal lists share an ID.
    std::uint32_t number(std::size_t partition) const { return list_of_[partition]; }
    std::size_t distinct() const { return begins_.size() - 1; }
    /// Returns the partitions of which this node is a replica, in ascending order.
    std::span<const std::uint32_t> owned_by(NodeId node) const;
    /// Returns false if the replicator listed a replica twice, or counted more replicas than it listed.
    bool has_distinct_owners() const { return has_distinct_owners_; }
    /// Returns false if the replicator listed a replica that is not a member of the ring.
    bool are_owners_members() const { return are_owners_members_; }
    /// Returns the memory that the lists take, without the ring.
    std::size_t bytes() const;

private:
    struct Begin {
        std::uint32_t owners = 0, fallbacks = 0;
    };
    std::span<const std::uint16_t> fallbacks_of(std::uint32_t list) const;

    std::shared_ptr<const Ring> ring_;
    Replication replication_;
    std::vector<std::uint32_t> list_of_;  ///< For each partition, the ID of its list.
    std::vector<Begin> begins_;           ///< The start offsets of each list, and then the end of the last list.
    std::vector<NodeId> owners_;
    std::vector<std::uint16_t> fallbacks_;  ///< Indices into `nodes_`.
    std::vector<NodeId> nodes_;             ///< The members, followed by any other nodes that the replicator listed.
    std::map<NodeId, std::vector<std::uint32_t>> owned_;
    bool has_distinct_owners_ = true;
    bool are_owners_members_ = true;
};

}  // namespace ashlar::ring
