// The token ranges that other nodes own, and whether this node still holds entries in them.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/forest.h"
#include "tables/catalogue.h"

namespace ashlar::repair {

using ForeignRange = std::pair<TableId, TokenRange>;

/// What is not `owned` of each table that the engine may hold entries of. Loop only.
std::vector<ForeignRange> foreign_ranges(const tables::OwnedTokens& owned, StorageEngine& engine);
/// A range that cannot be read counts as holding an entry. May block.
bool holds_entry(const Snapshot& snapshot, const ForeignRange& range);
/// Drops all entries of the range. Loop only.
Result<void> drop_range(StorageEngine& engine, HashTrees& forest, const ForeignRange& range);

}  // namespace ashlar::repair
