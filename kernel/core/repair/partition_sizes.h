// Estimates this node's data per partition from the key counts in its Merkle trees, for planning a ring.
#pragma once

#include <optional>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/forest.h"

namespace ashlar::repair {

/// Returns the bytes in each of the partitions that begin at these tokens. `sizes` has the engine's size of each table,
/// and without it all results are zero.
std::vector<std::uint64_t> partition_sizes(const std::vector<Token>& firsts, HashTrees& forest,
                                           const std::optional<TableSizes>& sizes);

/// Returns tokens that split a partition along the buckets of its largest Merkle tree, into pieces with similar key
/// counts.
std::vector<Token> cuts_within(const TokenRange& partition, HashTrees& forest);

}  // namespace ashlar::repair
