// Reads the SSTables of releases up to 0.15.0 in their own order, which is that of the contract. It keeps the index of
// only one file of each level in memory. Blocking.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "manifest.h"
#include "merge.h"

namespace ashlar::lsm {

/// A block or a whole file that is corrupt.
struct OldDamage {
    const OldFacts& file;
    TokenRange tokens;
    /// The tables of the file, if it says which those are.
    const std::optional<std::set<TableId>>& tables;
    Error error;
};

struct OldReading {
    Disk& disk;
    std::uint64_t directory;
    const Joiner& joiner;
    const Unmigrated& old;
    RangeTombstones hidden;
    /// If this returns true, the merge goes on without the damaged entries. Otherwise it fails, as a Cursor does.
    std::function<bool(const OldDamage&)> accepts_damage;
};

/// Merges the old files within a range, which must not be in reverse. `reading` must outlive the result.
Merge merge_old_files(const OldReading& reading, const ScanRange& range);

/// Fails if one of the old files is missing.
Result<void> check_old_files(Disk& disk, const Unmigrated& old);

}  // namespace ashlar::lsm
