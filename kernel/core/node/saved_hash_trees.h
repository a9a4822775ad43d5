// Restores the Merkle trees that a start has loaded (repair/hash_tree/tree_file.h), and logs the outcome. The buckets
// that are not restored are stale, and are scanned when they are next compared.
#pragma once

#include "repair/hash_tree/forest.h"
#include "repair/hash_tree/tree_codec.h"
#include "tables/catalogue.h"

namespace ashlar::node {

struct Parts;

/// The header under which this node saves its trees.
repair::TreeHeader tree_header(const Parts& parts, const repair::HashTrees& forest);

/// Call this before the first write, and before anything is asked of the trees.
void restore_hash_trees(const Parts& parts, WallTime now, tables::Catalogue& catalogue,
                        const tables::MissingRanges& missing, repair::HashTrees& forest);

}  // namespace ashlar::node
