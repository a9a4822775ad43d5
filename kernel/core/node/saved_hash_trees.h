// Restores the Merkle trees from the file that was loaded at start-up (repair/hash_tree/tree_file.h), and logs the
// outcome. Buckets that cannot be restored are marked stale, and are rebuilt by a scan when they are next compared.
#pragma once

#include "repair/hash_tree/forest.h"
#include "repair/hash_tree/tree_codec.h"
#include "tables/catalogue.h"

namespace ashlar::node {

struct Parts;

/// Returns the file header with which this node saves its Merkle trees.
repair::TreeHeader tree_header(const Parts& parts, const repair::HashTrees& forest);

/// Restores the saved Merkle trees into `forest`, if usable. Call it before the first write and any use of the trees.
void restore_hash_trees(const Parts& parts, WallTime now, tables::Catalogue& catalogue,
                        const tables::MissingRanges& missing, repair::HashTrees& forest);

}  // namespace ashlar::node
