// The partitions that this node holds, grouped by who holds them with it.
//
// All tables with the same replication have the same owners, so a group says of each of its partitions in all of these
// tables who compares them. With P partitions and N nodes a node leads about P / N groups at most, however many tables
// there are. Nodes at the same epoch have the same groups. Made anew for each epoch; pure.
#pragma once

#include <limits>
#include <map>
#include <memory>
#include <vector>

#include "tables/catalogue.h"

namespace ashlar::repair {

struct PartitionGroup {
    /// So that one message can have a hash of each partition.
    static constexpr std::size_t partitions_most = 8192;

    std::size_t replication = 0;            ///< index in PartitionGroups::replications
    std::vector<NodeId> owners;             ///< who holds them or will (ring::Placement::holders)
    std::vector<std::uint32_t> partitions;  ///< of the ring, ascending
    bool is_joint = false;                  ///< they are about to change owners (port::MoveStage::joint)
    Epoch term;                             ///< if so: the latest in which one of them began to
};

struct PartitionGroups {
    static constexpr std::uint32_t none = std::numeric_limits<std::uint32_t>::max();

    struct TablesAlike {
        std::vector<TableId> tables;    ///< ascending
        std::vector<std::uint32_t> at;  ///< for each partition of the ring: its group; none: not held here
    };
    std::shared_ptr<const Ring> ring;
    std::vector<TablesAlike> replications;
    std::map<TableId, std::size_t> by_table;  ///< index in `replications`
    std::vector<PartitionGroup> groups;
};

/// The groups of these tables, in the catalogue's ring. A ring of one has none: there is nobody to compare with.
PartitionGroups partition_groups(tables::Catalogue& catalogue, const std::vector<TableId>& tables);

}  // namespace ashlar::repair
