// Collects each node's count of the entries in its checkpoint, against which the backup is verified later.
#pragma once

#include <functional>
#include <vector>

#include "backup/manifest.h"
#include "backup/node_checkpoint.h"

namespace ashlar::cli::backup {

/// Waits for each node's count and records it in the manifest, whose nodes are in the order of the checkpoints. Calls
/// `meanwhile` while it waits. Returns whether a node has found unreadable blocks; such a node is added to `missing`.
Result<bool> collect_entry_counts(std::vector<NodeCheckpoint>& checkpoints, Manifest& manifest, Output& out,
                                  const std::function<Result<Done>()>& meanwhile);

}  // namespace ashlar::cli::backup
