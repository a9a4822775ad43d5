// Groups the partitions that this node holds by their list of owners.
//
// Tables with the same replication have the same owners, so a group spans all of those tables. With P partitions and N
// nodes, a node leads at most about P / N groups, however many tables there are. The groups are computed again for each
// epoch, and nodes at the same epoch compute the same groups.
#pragma once

#include <limits>
#include <map>
#include <memory>
#include <vector>

#include "tables/catalogue.h"

namespace ashlar::repair {

struct PartitionGroup {
    /// This limit lets one message hold a hash of each partition.
    static constexpr std::size_t partitions_most = 8192;

    std::size_t replication = 0;            ///< Index in PartitionGroups::replications.
    std::vector<NodeId> owners;             ///< The current and the next owners (ring::Placement::holders).
    std::vector<std::uint32_t> partitions;  ///< Indices into the ring's claims, ascending.
    bool is_joint = false;                  ///< The partitions are in the stage port::MoveStage::joint.
    Epoch term;  ///< For a joint group, the latest epoch in which one of its partitions became joint.
};

struct PartitionGroups {
    static constexpr std::uint32_t none = std::numeric_limits<std::uint32_t>::max();

    struct TablesAlike {
        std::vector<TableId> tables;  ///< Ascending.
        /// The group of each partition of the ring, or `none` if this node does not hold it.
        std::vector<std::uint32_t> at;
    };
    std::shared_ptr<const Ring> ring;
    std::vector<TablesAlike> replications;
    std::map<TableId, std::size_t> by_table;  ///< index in `replications`
    std::vector<PartitionGroup> groups;
};

/// Computes the groups of these tables in the catalogue's ring. A single-node ring has no groups.
PartitionGroups partition_groups(tables::Catalogue& catalogue, const std::vector<TableId>& tables);

}  // namespace ashlar::repair
