// Chooses the backup that a command works on, and refuses to guess where a restore could bring back the wrong data.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/catalogue.h"

namespace ashlar::cli::backup {

/// Which backup a command wants.
struct Wanted {
    std::string id;       ///< empty: the newest
    std::string cluster;  ///< by id or name; empty: this cluster
    bool whole = false;   ///< prefer an older backup that has all writes to a newer partial one
    /// Fail with a list of candidates if another backup may be meant. This reads the lists of all backups.
    bool certain = false;
    std::vector<std::string> tables = {};  ///< the tables that matter for the choice; empty: all
};

struct Found {
    Manifest manifest;
    std::vector<std::string> lacks;
    bool guessed = false;  ///< it was not named, and it belongs to another cluster than this one
    std::string whose;     ///< how it was found, to be printed with its name; empty: it is this cluster's
    std::vector<std::string> passed_over;  ///< newer backups, each with the reason
};

/// Fails with not_found and what there is instead, or with a usage error that says how to name a backup. `here` is
/// empty where no cluster answers.
Result<Found> find_backup(Store& store, const Wanted& wanted, const std::optional<ThisCluster>& here);

/// The full name of the backup that the user means. The time alone is enough if only one backup began in that second.
Result<std::string> full_backup_id(const Contents& contents, const std::string& typed);

}  // namespace ashlar::cli::backup
