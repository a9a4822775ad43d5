// Lists the backups in a store and finds the files that they can share.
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

/// The names of the files in a store. The manifests in `complete` and `unfinished` are sorted oldest first.
struct Contents {
    std::vector<std::string> complete, unfinished;
    std::map<std::string, std::optional<std::uint64_t>> names;  ///< Every file, with its size if that is known.
    bool listed = false;  ///< False if there is no --list-command, so the contents are unknown.
};
Result<Contents> contents_of(Store& store);

Result<Manifest> read_manifest(Store& store, const std::string& name);

/// Returns the tables for which the backup may lack acknowledged writes, because nodes were down when it was taken or
/// because its files have been lost since.
std::vector<std::string> lacks(const Store& store, const Contents& contents, const Manifest& manifest);

/// Returns the files of this cluster's recent backups that a new backup can reuse, by BackupFile::identity. A file
/// whose size in the store has changed is left out.
Result<std::map<std::string, BackupFile>> known_files(Store& store, const Contents& contents, const Cluster& cluster);

/// Whether the store lists the file with the expected size. `as_written` means that the store keeps the bytes
/// unchanged, whereas a storage command may compress or encrypt them.
bool has_size(const Contents& contents, const BackupFile& file, bool as_written);

}  // namespace ashlar::cli::backup
