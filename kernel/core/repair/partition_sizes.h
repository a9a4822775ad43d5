// About how much data this node has of each partition, for plans of the ring: by the keys that its hash trees know of.
#pragma once

#include <optional>
#include <vector>

#include "ashlar/storage_engine.h"
#include "repair/hash_tree/forest.h"

namespace ashlar::repair {

/// Bytes in the partitions that begin with these tokens. `sizes`: what the engine has of each table; if it cannot tell,
/// nothing is known.
std::vector<std::uint64_t> partition_sizes(const std::vector<Token>& firsts, HashTrees& forest,
                                           const std::optional<TableSizes>& sizes);

/// Where a partition can be cut so that the pieces hold about as many keys as far as the hash trees tell them apart.
std::vector<Token> cuts_within(const TokenRange& partition, HashTrees& forest);

}  // namespace ashlar::repair
