#include "node/saved_hash_trees.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kit/hash.h"
#include "kit/text.h"
#include "node/node.h"

namespace ashlar::node {
namespace {

/// Returns the reason why the saved Merkle trees must be rebuilt, or an empty string if they are usable.
View reason_to_rebuild(const repair::SavedTrees& saved, const repair::TreeHeader& own, WallTime latest_time) {
    if (saved.header.hashing != own.hashing) return "the hashing of entries has changed";
    if (saved.header.full != own.full) return "repair.keys_per_bucket was changed";
    return saved.written > latest_time ? "the clock was set back" : "";
}

bool holds_all(const base::TokenRanges& set, const TokenRange& tokens) {
    const auto range = std::ranges::lower_bound(set, tokens.last, {}, &TokenRange::last);
    return range != set.end() && range->first <= tokens.first;
}

/// Invalidates the saved Merkle leaves of ranges that the node metadata shows as missing or as moved to other nodes.
/// Before a crash, the engine may have removed their data without invalidating the leaves.
void invalidate_removed(repair::SavedBuckets& saved, const tables::OwnedTokens& owned,
                        const tables::MissingRanges& missing) {
    std::vector<std::pair<TableId, TokenRange>> removed;
    for (const auto& [place, bucket] : saved.buckets()) {
        const auto own = owned.find(bucket.table);
        if (own == owned.end())
            removed.emplace_back(bucket.table, repair::whole_circle);
        else if (bucket.content.keys != 0 &&
                 !(holds_all(*own->second, bucket.tokens) && missing.complete(bucket.table, bucket.tokens)))
            removed.emplace_back(bucket.table, bucket.tokens);
    }
    for (const auto& [table, tokens] : removed) saved.invalidate(table, tokens);
}

}  // namespace

repair::TreeHeader tree_header(const Parts& parts, const repair::HashTrees& forest) {
    const ledger::State& state = parts.ledger->state();
    return {state.node, state.life(), kit::hash64(state.engine), repair::hashing_method(parts.resolver_capabilities),
            forest.full()};
}

void restore_hash_trees(const Parts& parts, WallTime now, tables::Catalogue& catalogue,
                        const tables::MissingRanges& missing, repair::HashTrees& forest) {
    if (parts.trees == nullptr) return;
    auto saved = parts.trees->take();
    const View reason = saved ? reason_to_rebuild(*saved, tree_header(parts, forest), now + parts.limits.clock_skew)
                              : View(saved.error().detail);
    if (!reason.empty()) {
        if (saved) forest.saved().invalidate_file();
        return parts.log->write(LogLevel::info, kit::text("Merkle trees must be rebuilt: ", reason));
    }
    invalidate_removed(saved->buckets, catalogue.owned(), missing);
    forest.restore(std::move(saved->buckets));
    const std::size_t restored = forest.saved().buckets().size();
    parts.meter
        ->metric("ashlar_hash_buckets_restored", "Merkle tree buckets that the last start restored from disk.",
                 "hash_buckets_restored", "repair_buckets_kept")
        .set(static_cast<std::int64_t>(restored));
    parts.log->write(LogLevel::info,
                     kit::text("restored ", restored, " of ", forest.buckets(), " Merkle tree buckets"));
}

}  // namespace ashlar::node
