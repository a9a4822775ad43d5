#include "balance/unserved_table.h"

#include <algorithm>
#include <set>

#include "kit/text.h"

namespace ashlar::balance {

std::optional<UnservedTable> unserved_then(const PlacedTables& now, const PlacedTables& then) {
    std::set<View> datacentres;
    for (const Member& member : then.ring.members) datacentres.insert(member.datacentre);
    for (const port::Table& table : then.tables) {
        const auto before = std::ranges::find(now.tables, table.id, &port::Table::id);
        if (before == now.tables.end()) continue;
        if (auto good = then.replicator.check(table.replication); !good)
            return UnservedTable{table.name, good.error().detail};
        for (const Consistency& level : {table.read, table.write})
            for (const View datacentre : datacentres) {
                const auto needs = then.replicator.needs(level, then.ring, table.replication, datacentre);
                if (needs || !now.replicator.needs(level, now.ring, before->replication, datacentre)) continue;
                return UnservedTable{table.name, needs.error().detail};
            }
    }
    return std::nullopt;
}

std::vector<std::string> unplaced_tables(const PlacedTables& placed) {
    std::vector<std::string> out;
    if (placed.ring.claims.empty()) return out;
    std::set<View> datacentres;
    for (const Member& member : placed.ring.members)
        if (member.capacity > 0) datacentres.insert(member.datacentre);
    for (const port::Table& table : placed.tables) {
        const auto& named = table.replication.per_datacentre;
        const auto has_nodes = [&](const auto& one) { return datacentres.contains(one.first); };
        if (named.empty() || std::ranges::any_of(named, has_nodes)) continue;
        // Confirm with the replicator that the table has no replica, because a replicator may ignore data centres.
        if (!placed.replicator.needs({Level::one, 0}, placed.ring, table.replication, {})) out.push_back(table.name);
    }
    return out;
}

std::vector<std::string> unplaced_tables(const ledger::Agreed& state, const ring::Replicators& replicators) {
    if (state.ring.claims.empty()) return {};
    return unplaced_tables({state.ring, state.tables, replicators.of(state.replicator)});
}

std::string unplaced_table_advice(const std::string& table) {
    return kit::text("move it with `ashlar table alter ", table, " --replicas DATACENTRE=N`, or drop it");
}

}  // namespace ashlar::balance
