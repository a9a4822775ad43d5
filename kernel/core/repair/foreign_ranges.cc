#include "repair/foreign_ranges.h"

#include <algorithm>

#include "kit/invariant.h"

namespace ashlar::repair {

std::vector<ForeignRange> foreign_ranges(const tables::OwnedTokens& owned, StorageEngine& engine) {
    std::vector<ForeignRange> out;
    for (const auto& [table, own_tokens] : owned)
        if (engine.may_hold(table))
            for (const TokenRange& tokens : base::without({TokenRange{}}, *own_tokens)) out.emplace_back(table, tokens);
    return out;
}

bool holds_entry(const Snapshot& snapshot, const ForeignRange& range) {
    ScanRange scanned;
    scanned.table = range.first;
    scanned.tokens = range.second;
    auto cursor = snapshot.scan(scanned);
    if (!cursor) return true;
    auto next = (*cursor)->next();
    return !next || *next;
}

bool owns_any(tables::Catalogue& catalogue, const ForeignRange& range) {
    const Ring& ring = *catalogue.ring();
    if (ring.claims.empty()) return false;
    const std::size_t last = ring.partition_of(range.second.last);
    for (std::size_t at = ring.partition_of(range.second.first); at <= last; ++at)
        if (std::ranges::count(catalogue.owners(range.first, ring.claims[at].first), catalogue.self()) != 0)
            return true;
    return false;
}

Result<void> drop_range(StorageEngine& engine, HashTrees& forest, tables::Catalogue& catalogue,
                        const tables::MissedWrites& hints, const ForeignRange& range) {
    kit::invariant(!owns_any(catalogue, range), "a node drops no partition that it owns");
    kit::invariant(hints.all_delivered(), "a node drops no range while it has hints to deliver");
    Retirement all;
    all.table = range.first;
    all.tokens = range.second;
    all.whole = true;
    if (auto retired = engine.retire(all); !retired) return retired.error();
    forest.mark_range(range.first, range.second);
    return {};
}

}  // namespace ashlar::repair
