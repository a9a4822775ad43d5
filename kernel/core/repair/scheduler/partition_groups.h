// Groups the partitions that this node holds by their list of replicas, so that anti-entropy compares them together.
//
// Tables with the same replication settings have the same replicas, so a group spans all those tables. With P
// partitions and N nodes, a node starts the comparisons of at most about P / N groups, however many tables there are.
// The groups are computed again for each epoch, and nodes at the same epoch compute the same groups.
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
    std::vector<NodeId> owners;             ///< The current and future replicas (ring::Placement::holders).
    std::vector<std::uint32_t> partitions;  ///< The indices of the partitions in the ring, ascending.
    bool is_joint = false;                  ///< The partitions are in handover (port::MoveStage::joint).
    Epoch term;  ///< If `is_joint`, the latest epoch in which one of the partitions entered that stage.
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
    std::map<TableId, std::size_t> by_table;  ///< For each table, its index in `replications`.
    std::vector<PartitionGroup> groups;
};

/// Computes the groups of these tables in the catalogue's ring. A single-node ring has no groups.
PartitionGroups partition_groups(tables::Catalogue& catalogue, const std::vector<TableId>& tables);

}  // namespace ashlar::repair
