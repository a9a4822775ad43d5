#include "node/saved_hash_trees.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"
#include "node/node.h"

namespace ashlar::node {

void SavedHashTrees::plant(const port::Turn& turn, const tables::Catalogue& catalogue) {
    if (parts_.trees == nullptr) return;
    auto trees = [&]() -> Result<std::map<TableId, repair::BucketTree>> {
        auto bytes = parts_.trees->taken();
        if (!bytes) return bytes.error();
        repair::ValidityStamp last = bond(turn);
        if (parts_.past.life != 0) last.life = parts_.past.life;
        return repair::read_trees(*bytes, last);
    }();
    if (!trees) return parts_.log->write(LogLevel::info, "Merkle trees must be rebuilt: " + trees.error().detail);
    const std::vector<port::Table>& tables = catalogue.tables();
    std::erase_if(*trees, [&](const auto& tree) {
        return std::none_of(tables.begin(), tables.end(), [&](const auto& table) { return table.id == tree.first; });
    });
    std::size_t known = 0;
    for (const auto& [table, tree] : *trees) known += tree.known_buckets();
    forest_.plant(std::move(*trees));
    parts_.meter
        ->metric("ashlar_hash_buckets_restored", "Merkle tree buckets restored from the last clean shutdown.",
                 "hash_buckets_restored", "repair_buckets_kept")
        .set(static_cast<std::int64_t>(known));
    parts_.log->write(LogLevel::info, kit::text("restored ", known, " of ", forest_.buckets(), " Merkle tree buckets"));
}

void SavedHashTrees::keep(const port::Turn& turn, std::function<void(const port::Turn&)> then) {
    const repair::ValidityStamp bond = this->bond(turn);
    forest_.abandon_waiting();
    if (parts_.trees == nullptr || forest_.trees().empty()) return then(turn);
    // A machine crash could still take away what is not synced.
    if (parts_.engine->synced() != bond.applied) {
        parts_.log->write(
            LogLevel::warn,
            "cannot save the Merkle trees, so the next start will rebuild them: the engine has unsynced writes");
        return then(turn);
    }
    auto written = [this, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome)
            parts_.log->write(LogLevel::warn, "cannot save the Merkle trees, so the next start will rebuild them: " +
                                                  outcome.error().detail);
        then(later);
    };
    parts_.trees->write(turn, works_, forest_, bond, std::move(written));
}

repair::ValidityStamp SavedHashTrees::bond(const port::Turn& turn) const {
    repair::ValidityStamp bond;
    bond.node = changes_.state().node;
    bond.life = changes_.state().life();
    bond.applied = parts_.engine->applied();
    bond.at = turn.now.wall;
    bond.ways = repair::ways_of(parts_.resolver_capabilities);
    bond.full = forest_.full();
    return bond;
}

}  // namespace ashlar::node
