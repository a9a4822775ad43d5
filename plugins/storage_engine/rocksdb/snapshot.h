// Snapshots and cursors.
#pragma once

#include <memory>
#include <set>

#include "database.h"

namespace ashlar::rocks {

using Tables = std::set<TableId>;

/// The event loop reads at most this many blocks from the page cache for a lookup, or for each table of a scan.
inline constexpr int max_loop_reads = 16;

/// `tables` are those that may have entries. The snapshot and its cursors hold `era` (see Retirements::era()).
std::shared_ptr<const Snapshot> make_snapshot(std::shared_ptr<Database> database, std::shared_ptr<const Tables> tables,
                                              std::shared_ptr<const void> era);

/// Implements StorageEngine::scan_now().
std::unique_ptr<Cursor> scan_without_blocking(Database& database, const Tables& tables, const ScanRange& range);

}  // namespace ashlar::rocks
