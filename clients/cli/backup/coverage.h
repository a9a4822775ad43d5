// Calculates how many nodes must hold an acknowledged write, which determines whether a backup that lacks some nodes
// may lack writes. Performs no I/O.
#pragma once

#include <vector>

#include "settings/replica_count.h"

namespace ashlar::cli::backup {

/// Returns the minimum number of nodes that hold a write acknowledged at the table's default consistency level.
/// Fallback nodes count like replicas, because each keeps the write until a replica has received it.
std::int32_t copies_when_acknowledged(const thrift::TableDescription& table, const std::vector<Copies>& replicas);

}  // namespace ashlar::cli::backup
