#include "tables/ownership_change.h"

#include <algorithm>
#include <map>
#include <utility>

#include "tables/catalogue.h"

namespace ashlar::tables {

OwnershipChange ownership_change(const ring::Replicators& replicators, const ring::Seat& seat,
                                 const ledger::Agreed& before, const ledger::Agreed& now) {
    OwnershipChange out;
    if (!before.move.any() && !now.move.any() && before.ring.claims == now.ring.claims &&
        before.replicator == now.replicator)
        return out;
    Catalogue was(replicators, {}, seat);
    Catalogue is(replicators, {}, seat);
    was.replace(before);
    is.replace(now);
    std::map<std::pair<const ring::Placement*, const ring::Placement*>, std::size_t> compared;  // Index in to_fill.
    for (const port::Table& table : now.tables) {
        ServedTable* old_table = was.find(table.id);
        if (old_table == nullptr) continue;  // A new table has no data yet.
        ring::Placement& old_placement = *old_table->placement;
        ring::Placement& new_placement = *is.at(table.id).placement;
        const auto [known, is_new] = compared.emplace(std::pair{&old_placement, &new_placement}, out.to_fill.size());
        if (is_new) out.to_fill.emplace_back();
        ledger::Gap& gap = out.to_fill[known->second];
        gap.tables.push_back(table.id);
        if (!is_new) continue;
        // The two rings may have different boundaries, so each overlap of two partitions is compared separately.
        const Ring& old_ring = *was.ring();
        for (const std::uint32_t partition : new_placement.partitions_of(seat.self)) {
            const TokenRange whole = is.ring()->range_of(partition);
            for (std::size_t at = old_ring.partition_of(whole.first);
                 at < old_ring.claims.size() && old_ring.claims[at].first <= whole.last; ++at) {
                const TokenRange part = old_ring.range_of(at);
                const TokenRange tokens{std::max(part.first, whole.first), std::min(part.last, whole.last)};
                const auto holds = [&](ring::Placement& placement) {
                    return std::ranges::count(placement.holders(tokens.first, true), seat.self) != 0;
                };
                if (holds(new_placement) && !holds(old_placement)) base::add(gap.tokens, tokens);
                out.reads_more = out.reads_more || (is.is_read_here(is.at(table.id), tokens.first) &&
                                                    !was.is_read_here(*old_table, tokens.first));
            }
        }
    }
    std::erase_if(out.to_fill, [](const ledger::Gap& gap) { return gap.tokens.empty(); });
    for (ledger::Gap& gap : out.to_fill) std::ranges::sort(gap.tables);
    return out;
}

}  // namespace ashlar::tables
