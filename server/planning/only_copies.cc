#include "server/planning/only_copies.h"

#include <algorithm>
#include <map>
#include <span>

#include "server/planning/plan_figures.h"
#include "tables/catalogue.h"

namespace ashlar::server {
namespace {

bool is_in(const std::vector<NodeId>& sorted, NodeId node) {
    return std::ranges::binary_search(sorted, node);
}

/// Returns the share of the data that is lost, in parts per million. Only surviving nodes report partition sizes, so
/// the lost partitions may all seem empty although they held keys. In that case their share of the ring is returned.
std::uint32_t lost_share(ring::Placement& placement, const DataSpread& spread, const std::vector<NodeId>& dead,
                         const std::vector<NodeId>& without, AtStake what) {
    std::uint64_t lost = 0, of_ring = 0;
    std::vector<bool> is_affected(placement.ring().claims.size());
    for (const NodeId node : dead)
        for (const std::uint32_t at : placement.partitions_of(node)) is_affected[at] = true;
    for (std::size_t at = 0; at < is_affected.size(); ++at) {
        if (!is_affected[at]) continue;
        const TokenRange tokens = placement.ring().range_of(at);
        // While a partition moves, both its old and its new replicas hold its keys. Only the replicas that serve reads
        // are sure to have the latest write.
        const Walk& walk = what == AtStake::keys ? placement.writers(tokens.first) : placement.walk(tokens.first);
        const auto owners = std::span(walk.nodes).first(walk.owners);
        const auto gone =
            static_cast<std::size_t>(std::ranges::count_if(owners, [&](NodeId node) { return is_in(without, node); }));
        if (std::ranges::any_of(owners, [&](NodeId node) { return is_in(dead, node); }) &&
            (what == AtStake::keys ? gone == owners.size() : gone * 2 > owners.size())) {
            lost += spread.of(tokens);
            of_ring += DataSpread().of(tokens);
        }
    }
    if (lost == 0) lost = of_ring;
    return lost == 0 ? 0 : std::max(ppm_of(lost), 1u);
}

}  // namespace

std::vector<LostKeys> lost_with(const ledger::Agreed& state, const ring::Replicators& replicators,
                                const DataSpread& spread, const std::vector<NodeId>& dead,
                                const std::vector<NodeId>& incomplete, AtStake what,
                                const ledger::SerialTest& is_serial) {
    std::vector<LostKeys> out;
    if (dead.empty()) return out;
    std::vector<NodeId> without = dead;
    without.insert(without.end(), state.move.dead.begin(), state.move.dead.end());
    without.insert(without.end(), incomplete.begin(), incomplete.end());
    std::ranges::sort(without);
    std::vector<NodeId> given_up = dead;
    std::ranges::sort(given_up);
    tables::Catalogue catalogue(replicators, {}, {});
    catalogue.replace(state);
    // Tables with the same replication share their placement.
    std::map<const ring::Placement*, std::uint32_t> shares;
    for (const port::Table& table : state.tables) {
        if (what == AtStake::last_writes && !is_serial(table)) continue;
        ring::Placement& placement = *catalogue.at(table.id).placement;
        const auto [known, is_new] = shares.try_emplace(&placement, 0);
        if (is_new) known->second = lost_share(placement, spread, given_up, without, what);
        if (known->second != 0) out.push_back(LostKeys{table.name, known->second});
    }
    return out;
}

}  // namespace ashlar::server
