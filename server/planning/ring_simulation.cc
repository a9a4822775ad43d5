#include "server/planning/ring_simulation.h"

#include <algorithm>
#include <map>
#include <utility>

#include "kit/text.h"
#include "ring/rack_plan.h"
#include "server/planning/plan_figures.h"

namespace ashlar::server {
namespace {

Member described_member(const DescribedCluster& cluster, std::uint32_t number) {
    const std::uint32_t datacentre = number % cluster.datacentres;
    const std::uint32_t rack = number / cluster.datacentres % cluster.racks;
    return Member{NodeId{number + 1}, kit::text("dc", datacentre + 1), kit::text("r", rack + 1), 1};
}

std::vector<Member> described_members(const DescribedCluster& cluster, std::uint32_t from, std::uint32_t count) {
    std::vector<Member> out;
    for (std::uint32_t number = from; number < from + count; ++number) out.push_back(described_member(cluster, number));
    return out;
}

std::string group_of(const Member& member, Lost lost) {
    switch (lost) {
        case Lost::node:
            return kit::text("node ", member.node.value);
        case Lost::rack:
            return kit::text("rack ", member.rack, " of ", member.datacentre);
        case Lost::datacentre:
            return kit::text("data centre ", member.datacentre);
        case Lost::nothing:
            break;
    }
    return {};
}

/// For each node, rack or data centre, measures the keys that could not meet a consistency level if it failed.
class Refusals {
public:
    Refusals(const balance::PlacedTables& placed, Lost lost) : placed_(placed), ring_(placed.ring), lost_(lost) {}

    Result<std::map<std::string, std::uint64_t>> at(const Consistency& level, const Replication& replication) const {
        std::map<std::string, std::uint64_t> out;
        std::map<std::string, std::vector<Need>> needs;  // Indexed by the coordinator's data centre.
        for (const Member& member : ring_.members) {
            if (needs.contains(member.datacentre)) continue;
            auto asked = placed_.replicator.needs(level, ring_, replication, member.datacentre);
            if (!asked) return asked.error();
            needs[member.datacentre] = std::move(*asked);
        }
        const DataSpread even;
        const auto lists = placed_.lists(replication);
        for (std::size_t at = 0; at < ring_.claims.size(); ++at) {
            const TokenRange tokens = ring_.range_of(at);
            std::vector<const Member*> owners;
            for (const NodeId owner : lists->owners(at)) owners.push_back(ring_.member(owner));
            std::vector<std::string> groups;
            for (const Member* owner : owners)
                if (const std::string group = group_of(*owner, lost_); std::ranges::count(groups, group) == 0)
                    groups.push_back(group);
            for (const std::string& group : groups)
                if (is_refused(owners, group, needs)) out[group] += even.of(tokens);
        }
        return out;
    }

private:
    bool is_refused(const std::vector<const Member*>& owners, const std::string& group,
                    const std::map<std::string, std::vector<Need>>& needs) const {
        return std::ranges::any_of(needs, [&](const auto& asked) {
            // No requests come from the data centre that has failed.
            if (lost_ == Lost::datacentre && group == "data centre " + asked.first) return false;
            return std::ranges::any_of(asked.second, [&](const Need& need) {
                return std::ranges::count_if(owners, [&](const Member* owner) {
                           return group_of(*owner, lost_) != group &&
                                  (need.datacentre.empty() || owner->datacentre == need.datacentre);
                       }) < static_cast<std::ptrdiff_t>(need.count);
            });
        });
    }

    const balance::PlacedTables& placed_;
    const Ring& ring_;
    Lost lost_;
};

Result<Loss> worst_loss(const balance::PlacedTables& placed, const port::Table& table, Lost lost) {
    const Ring& ring = placed.ring;
    const Refusals refusals(placed, lost);
    auto reads = refusals.at(table.read, table.replication);
    if (!reads) return reads.error();
    auto writes = refusals.at(table.write, table.replication);
    if (!writes) return writes.error();
    Loss worst{group_of(ring.members.front(), lost), 0, 0};
    std::uint64_t most = 0;
    for (const Member& member : ring.members) {
        const std::string group = group_of(member, lost);
        const std::uint64_t read = (*reads)[group], written = (*writes)[group];
        if (read + written <= most) continue;
        most = read + written;
        worst = Loss{group, ppm_of(read), ppm_of(written)};
    }
    return worst;
}

}  // namespace

Result<Simulation> simulate(const DescribedCluster& cluster, Lost lost, const Partitioner& partitioner,
                            const Replicator& replicator) {
    if (cluster.datacentres == 0 || cluster.racks == 0 || cluster.nodes < cluster.datacentres)
        return fail(Code::invalid_request, "each data centre needs at least one rack and one node");
    if (cluster.leaving >= cluster.nodes)
        return fail(Code::invalid_request, kit::text("at most ", cluster.nodes - 1, " of the ", cluster.nodes,
                                                     " nodes can be removed, not ", cluster.leaving));
    const std::uint32_t replicas = cluster.table.replication.replicas;
    const std::vector<Member> members = described_members(cluster, 0, cluster.nodes);
    const Replication& replication = cluster.table.replication;
    auto now = ring::plan_over_racks(partitioner, replicator, replication, PlanRequest{members, nullptr, {}, replicas});
    if (!now) return now.error();
    auto changed = now;
    if (cluster.joining != 0 || cluster.leaving != 0) {
        const std::vector<Member> next =
            described_members(cluster, cluster.leaving, cluster.nodes - cluster.leaving + cluster.joining);
        changed = ring::plan_over_racks(partitioner, replicator, replication, PlanRequest{next, &*now, {}, replicas});
        if (!changed) return changed.error();
    }
    const std::vector<port::Table> tables{cluster.table};
    const balance::PlacedTables before{*now, tables, replicator}, after{*changed, tables, replicator};
    const balance::PlacedTables& then = *changed == *now ? before : after;
    Simulation out;
    out.partitions = now->claims.size();
    out.figures = figures(before, then, members.front().datacentre, {});
    if (lost == Lost::nothing) return out;
    auto loss = worst_loss(then, cluster.table, lost);
    if (!loss) return loss.error();
    out.loss = std::move(*loss);
    return out;
}

}  // namespace ashlar::server
