// The backups that are in one place, and which of their files they share.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "backup/clusters.h"
#include "backup/manifest.h"
#include "backup/store.h"

namespace ashlar::cli::backup {

/// Names of lists, oldest first, and all other names.
struct Contents {
    std::vector<std::string> complete, unfinished;
    std::map<std::string, std::optional<std::uint64_t>> names;  ///< each with its size, where that is known
    bool listed = false;  ///< false: there is no command that lists, so nothing is known
};
Result<Contents> contents_of(Store& store);

Result<Manifest> read_manifest(Store& store, const std::string& name);

/// Tables of which acknowledged writes may be missing in it, since nodes were away when it was made, or files are gone.
std::vector<std::string> lacks(const Store& store, const Contents& contents, const Manifest& manifest);

/// Files that backups of this cluster have, by BackupFile::identity, and whose size in the place is still the same.
Result<std::map<std::string, BackupFile>> known_files(Store& store, const Contents& contents, const Cluster& cluster);

/// Whether the place lists a file with the size that it got there.
bool has_size(const Contents& contents, const BackupFile& file, bool as_written);

}  // namespace ashlar::cli::backup
