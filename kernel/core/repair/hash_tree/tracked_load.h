// Keeps the Merkle trees right while a bulk load adds entries outside the order of writes.
//
// A commit is durable at once, and may overtake earlier writes. It therefore waits until a dirty mark for its tokens
// has been synced, for which the caller must request a sync, and no bucket there is saved until it has ended. The
// buckets become stale at the moment when the entries become visible.
#pragma once

#include <memory>

#include "repair/hash_tree/forest.h"
#include "tables/write_observer.h"

namespace ashlar::repair {

/// Wraps a load of `engine`. Its commit fails with overloaded if an observer has come to need the individual writes.
std::unique_ptr<BulkLoad> tracked_load(std::unique_ptr<BulkLoad> load, TableId table, StorageEngine& engine,
                                       HashTrees& forest, const tables::WriteObservers& observers);

}  // namespace ashlar::repair
