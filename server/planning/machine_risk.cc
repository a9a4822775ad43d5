#include "server/planning/machine_risk.h"

#include <algorithm>
#include <map>
#include <set>

#include "kit/text.h"
#include "port/machine.h"

namespace ashlar::server {
namespace {

/// Describes the partition whose replicas are spread over the fewest machines.
struct MachineSpread {
    std::size_t replicas = 0;
    std::size_t machines = ~std::size_t{0};
    bool is_crowded() const { return machines < replicas; }
};

MachineSpread machine_spread(const balance::PlacedTables& placed, const Replication& replication) {
    MachineSpread out;
    const auto lists = placed.lists(replication);
    for (std::size_t at = 0; at < placed.ring.claims.size(); ++at) {
        std::set<std::pair<std::uint32_t, NodeId>> used;
        for (const NodeId owner : lists->owners(at)) used.insert(port::machine_key(*placed.ring.member(owner)));
        if (used.size() < out.machines) out = {lists->owners(at).size(), used.size()};
    }
    return out;
}

/// Returns one table for each distinct replication setting. Even a thousand tables use only a few settings.
std::vector<const port::Table*> tables_that_differ(const std::vector<port::Table>& tables) {
    std::vector<const port::Table*> out;
    for (const port::Table& table : tables)
        if (std::ranges::count(out, table.replication, &port::Table::replication) == 0) out.push_back(&table);
    return out;
}

std::string crowded_text(const port::Table& table, const MachineSpread& spread) {
    return kit::text("table '", table.name, "' would have its ", spread.replicas, " replicas on only ", spread.machines,
                     spread.machines == 1 ? " machine" : " machines");
}

}  // namespace

Result<void> check_machine_spread(const balance::PlacedTables& now, const balance::PlacedTables& then,
                                  const std::vector<std::string>& allowed) {
    if (!port::has_machines(then.ring.members) || std::ranges::count(allowed, "few-machines") != 0) return {};
    for (const port::Table* table : tables_that_differ(then.tables)) {
        const auto before = std::ranges::find(now.tables, table->id, &port::Table::id);
        const MachineSpread spread = machine_spread(then, table->replication);
        if (before == now.tables.end() || !spread.is_crowded()) continue;
        const std::size_t today = machine_spread(now, before->replication).machines;
        if (spread.machines < today)
            return fail(Code::invalid_request,
                        kit::text(crowded_text(*table, spread), " (currently ", today,
                                  "), so one machine failure would lose several replicas. Add another machine in the "
                                  "same plan, or add --allow few-machines to proceed anyway"));
    }
    return {};
}

std::vector<std::string> machine_warnings(const balance::PlacedTables& then, const RingReport& plan) {
    std::vector<std::string> out;
    if (!port::has_machines(then.ring.members)) return out;
    for (const port::Table* table : tables_that_differ(then.tables)) {
        const MachineSpread spread = machine_spread(then, table->replication);
        if (!spread.is_crowded()) continue;
        out.push_back(crowded_text(*table, spread) +
                      ", so one machine failure would lose several replicas: add more machines");
        return out;
    }
    std::map<std::string, std::size_t> nodes;
    for (const PlannedNode& node : plan.nodes)
        if (!node.machine.empty() && then.ring.member(node.node) != nullptr) ++nodes[node.machine];
    const std::size_t all = then.ring.members.size();
    for (const auto& [machine, count] : nodes)
        if (count > 1 && count < all && 2 * count >= all)
            out.push_back(kit::text("machine ", machine, " would run ", count, " of the ", all,
                                    " nodes. Changing the ring or a table needs a majority of the nodes, and so does "
                                    "force-removing a failed machine: run the same number of nodes on every machine"));
    return out;
}

}  // namespace ashlar::server
