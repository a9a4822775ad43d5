// The token ranges of which this node is not a replica, and whether it still holds entries in them.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/forest.h"
#include "tables/catalogue.h"
#include "tables/missed_writes.h"

namespace ashlar::repair {

using ForeignRange = std::pair<TableId, TokenRange>;

/// Returns the ranges outside `owned` for each table of which the engine may hold entries. Event loop only.
std::vector<ForeignRange> foreign_ranges(const tables::OwnedTokens& owned, StorageEngine& engine);
/// Whether the snapshot has an entry in the range. An unreadable range counts as having one. This call may block.
bool holds_entry(const Snapshot& snapshot, const ForeignRange& range);
/// Whether this node is a current or future replica of any partition that overlaps the range. Event loop only.
bool owns_any(tables::Catalogue& catalogue, const ForeignRange& range);
/// Drops all entries of the range. This node must not be a replica of any part of it, and must have no hints, because
/// hints refer to entries that may lie in the range. Event loop only.
Result<void> drop_range(StorageEngine& engine, HashTrees& forest, tables::Catalogue& catalogue,
                        const tables::MissedWrites& hints, const ForeignRange& range);

}  // namespace ashlar::repair
