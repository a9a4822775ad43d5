// Deletes backups, together with the files that no other backup needs.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "backup/catalogue.h"

namespace ashlar::cli::backup {

/// Reads each manifest of a store at most once, and keeps what pruning and deletion need to know about it.
class Manifests {
public:
    struct Summary {
        Result<Manifest> manifest;                     ///< Without its lists of files, which can be large.
        std::vector<const std::string*> objects = {};  ///< The stored files that it lists, as keys of Contents::names.
        bool is_whole = false;                         ///< The backup lacks no writes.
        std::optional<std::string> remains = {};       ///< The manifest's text, if it is certainly damaged.
    };

    Manifests(Store& store, const Contents& contents) : store(store), contents(contents) {}
    const Summary& operator[](const std::string& name);

    Store& store;
    const Contents& contents;

private:
    std::map<std::string, Summary> summaries_;
};

/// Whether an unfinished backup still seems to be running, judging by the times in its manifest.
bool is_being_made(const Manifest& unfinished, std::int64_t now_us);

/// Returns the IDs of the backups that may be deleted because their manifests are damaged. A damaged manifest qualifies
/// if it meets two conditions. First, it belongs to this cluster or lists no files. Second, it is truncated or is older
/// than `whole`, the ID of an intact backup. Such a manifest is read again after a pause, in case it was still being
/// written.
std::set<std::string> broken_backups(Manifests& manifests, const Cluster& cluster, const std::string& whole);

/// Returns the number of data files deleted. The files of nodes that are being backed up are left for a later run,
/// because that backup may need them. Fails without deleting anything if the files that the remaining backups need
/// cannot be determined.
Result<std::int64_t> delete_backups(Manifests& manifests, const std::set<std::string>& ids);

}  // namespace ashlar::cli::backup
