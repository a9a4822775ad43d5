// Collects each node's count of the entries in its checkpoint, against which the backup is verified later.
#pragma once

#include <functional>
#include <vector>

#include "backup/manifest.h"
#include "backup/node_checkpoint.h"

namespace ashlar::cli::backup {

/// Waits until each node has counted its entries, and records the counts in the manifest. `manifest.nodes` must be in
/// the same order as `checkpoints`. `meanwhile` is called regularly during the wait. Returns whether any node has found
/// unreadable blocks, in which case that node is added to `manifest.missing`.
Result<bool> collect_entry_counts(std::vector<NodeCheckpoint>& checkpoints, Manifest& manifest, Output& out,
                                  const std::function<Result<Done>()>& meanwhile);

}  // namespace ashlar::cli::backup
