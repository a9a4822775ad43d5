// On how many nodes an acknowledged write is at least, so that one knows what a backup without some of them lacks.
// Pure.
#pragma once

#include <vector>

#include "settings/replica_count.h"

namespace ashlar::cli::backup {

/// Of a write at the table's own level. Stand-ins count like owners: each has the write until an owner has it.
std::int32_t copies_when_acknowledged(const thrift::TableDescription& table, const std::vector<Copies>& replicas);

}  // namespace ashlar::cli::backup
