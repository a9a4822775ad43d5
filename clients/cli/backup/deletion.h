// Deletes backups, together with the files that no other backup needs.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "backup/catalogue.h"

namespace ashlar::cli::backup {

/// Whether an unfinished backup still seems to be running, judging by the times in its manifest.
bool is_being_made(const Manifest& unfinished, std::int64_t now_us);

/// Returns the IDs of the backups whose manifests are damaged and may be deleted. Such a manifest must belong to this
/// cluster or list no files. It must also be truncated, or older than the intact backup `whole`. Each manifest is read
/// again after a pause, in case it was being written.
std::set<std::string> broken_backups(Store& store, const Contents& contents, const Cluster& cluster,
                                     const std::string& whole);

/// Returns the number of data files deleted. The files of nodes that are being backed up are left for a later run,
/// because that backup may need them. Fails without deleting anything if the files that the remaining backups need
/// cannot be determined.
Result<std::int64_t> delete_backups(Store& store, const Contents& contents, const std::set<std::string>& ids);

}  // namespace ashlar::cli::backup
