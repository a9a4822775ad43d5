// Chooses the backup that a command works on, and refuses to guess where a restore could bring back the wrong data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/catalogue.h"

namespace ashlar::cli::backup {

/// The criteria for choosing a backup.
struct Wanted {
    std::string id;       ///< Empty for the newest backup.
    std::string cluster;  ///< A cluster ID or name. Empty for the connected cluster.
    bool whole = false;   ///< Prefers a complete backup to a newer one that may lack writes.
    /// If set, an ambiguous choice fails with a list of the candidates. All manifests are read to detect this.
    bool certain = false;
    std::vector<std::string> tables = {};  ///< The tables that matter for the choice. Empty for all tables.
};

struct Found {
    Manifest manifest;
    std::vector<std::string> lacks;
    bool guessed = false;                  ///< The user did not name the backup, and it belongs to another cluster.
    std::string whose;                     ///< A remark on the backup's origin, to print with its name. May be empty.
    std::vector<std::string> passed_over;  ///< Newer backups that were skipped, each with the reason.
};

/// Finds the backup that matches `wanted`. `here` is the connected cluster, or empty if no node answers. Fails with
/// not_found if no backup matches, and with a usage error if the user must name the backup more precisely.
Result<Found> find_backup(Store& store, const Wanted& wanted, const std::optional<ThisCluster>& here);

/// The full name of the backup that the user means. The time alone is enough if only one backup began in that second.
Result<std::string> full_backup_id(const Contents& contents, const std::string& typed);

}  // namespace ashlar::cli::backup
