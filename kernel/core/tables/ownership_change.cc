#include "tables/ownership_change.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "tables/catalogue.h"
#include "tables/replica_selection.h"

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
    // Both may cut the ring differently: each stretch between two cuts of either has one owner in both.
    std::set<Token> cuts;
    for (const Catalogue* catalogue : {&was, &is})
        for (const Claim& claim : catalogue->ring()->claims) cuts.insert(claim.first);
    std::map<std::pair<const ring::Placement*, const ring::Placement*>, std::size_t> compared;  // index in to_fill
    for (const port::Table& table : now.tables) {
        ServedTable* old_table = was.find(table.id);
        if (old_table == nullptr) continue;  // a new table has no data yet
        ring::Placement& old_placement = *old_table->placement;
        ring::Placement& new_placement = *is.at(table.id).placement;
        const auto [known, is_new] = compared.emplace(std::pair{&old_placement, &new_placement}, out.to_fill.size());
        if (is_new) out.to_fill.emplace_back();
        ledger::Gap& gap = out.to_fill[known->second];
        gap.tables.push_back(table.id);
        if (!is_new) continue;
        for (auto cut = cuts.begin(); cut != cuts.end(); ++cut) {
            const auto next = std::next(cut);
            const TokenRange tokens{*cut, next == cuts.end() ? ~Token{0} : *next - 1};
            const auto holds = [&](ring::Placement& placement) {
                return std::ranges::count(placement.holders(tokens.first, true), seat.self) != 0;
            };
            if (holds(new_placement) && !holds(old_placement)) base::add(gap.tokens, tokens);
            out.reads_more = out.reads_more || (is_owner(new_placement.walk(tokens.first), seat.self) &&
                                                !is_owner(old_placement.walk(tokens.first), seat.self));
        }
    }
    std::erase_if(out.to_fill, [](const ledger::Gap& gap) { return gap.tokens.empty(); });
    for (ledger::Gap& gap : out.to_fill) std::ranges::sort(gap.tables);
    return out;
}

}  // namespace ashlar::tables
