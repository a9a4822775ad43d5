#include "repair/scheduler/partition_groups.h"

#include <algorithm>
#include <tuple>

namespace ashlar::repair {

PartitionGroups partition_groups(tables::Catalogue& catalogue, const std::vector<TableId>& tables) {
    PartitionGroups out;
    out.ring = catalogue.ring();
    if (out.ring->members.size() < 2) return out;
    std::vector<TableId> sorted = tables;
    std::ranges::sort(sorted);
    std::map<const ring::Placement*, std::size_t> known;
    for (const TableId table : sorted) {
        const tables::ServedTable* served = catalogue.find(table);
        if (served == nullptr) continue;
        const auto [at, is_new] = known.emplace(served->placement.get(), out.replications.size());
        if (is_new) out.replications.emplace_back();
        out.replications[at->second].tables.push_back(table);
        out.by_table[table] = at->second;
    }
    const ring::Topology& topology = catalogue.topology();
    for (std::size_t replication = 0; replication < out.replications.size(); ++replication) {
        PartitionGroups::TablesAlike& alike = out.replications[replication];
        alike.at.assign(out.ring->claims.size(), PartitionGroups::none);
        ring::Placement& placement = *catalogue.at(alike.tables.front()).placement;
        // Maps a list of replicas, and whether a handover is in progress, to the group that collects such partitions.
        std::map<std::pair<std::vector<NodeId>, bool>, std::uint32_t> last;
        for (const std::uint32_t partition : placement.partitions_of(catalogue.self())) {
            const Token first = out.ring->claims[partition].first;
            std::vector<NodeId> owners = placement.holders(first);
            if (std::ranges::find(owners, catalogue.self()) == owners.end()) continue;
            const port::RingSpan& span = topology.span_of(first);
            const bool is_joint = topology.moves() && span.stage == port::MoveStage::joint;
            const auto [at, is_new] = last.try_emplace({owners, is_joint}, PartitionGroups::none);
            if (is_new || out.groups[at->second].partitions.size() == PartitionGroup::partitions_most) {
                at->second = static_cast<std::uint32_t>(out.groups.size());
                PartitionGroup& group = out.groups.emplace_back();
                group.replication = replication;
                group.owners = std::move(owners);
                group.is_joint = is_joint;
            }
            PartitionGroup& group = out.groups[at->second];
            group.partitions.push_back(partition);
            if (is_joint) group.term = std::max(group.term, span.term);
            alike.at[partition] = at->second;
        }
    }
    return out;
}

}  // namespace ashlar::repair
