#include "balance/unserved_table.h"

#include <algorithm>
#include <set>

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

}  // namespace ashlar::balance
