// Detects files that the next start needs but that were deleted while the engine runs. Their contents are still in
// memory or in an open file, so the engine can write them again (see maintenance_wear.cc).
#pragma once

#include <string>
#include <vector>

#include "ashlar/storage_engine.h"
#include "version.h"

namespace ashlar::lsm {

/// The files that must exist. The list is built on the event loop.
struct ExpectedFiles {
    std::vector<std::string> names;  ///< The commit log files, the manifest and CURRENT.
    VersionPtr version;
    std::uint64_t manifest = 0;  ///< The number of the current manifest.
};

/// Returns the missing files, and marks missing SSTables for rewriting. No maintenance may delete files meanwhile.
std::vector<BadBlock> missing_files(Disk& disk, const ExpectedFiles& expected);

}  // namespace ashlar::lsm
