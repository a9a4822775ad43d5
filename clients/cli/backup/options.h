// The arguments of the `ashlar backup` commands.
#pragma once

#include <string>
#include <vector>

#include "ashlar_types.h"

namespace ashlar::cli {

/// The location of the backups: either a directory or a set of storage commands. The shell runs each command with the
/// name of one backup file in ASHLAR_BACKUP_FILE.
struct BackupPlace {
    std::string directory;
    std::string write, read, list, remove;
};
struct BackupCreate {
    BackupPlace place;
    bool allow_missing = false;   ///< Continues even if acknowledged writes may exist only on missing nodes.
    std::uint32_t transfers = 4;  ///< The number of files to copy in parallel.
    std::uint64_t reread_bytes = std::uint64_t{1} << 30;  ///< How much stored data to read back and check for damage.
    bool count = true;                                    ///< Records each node's entry count, for `backup verify`.
    bool discover = true;                                 ///< Also backs up the members that --admin does not list.
};
struct BackupList {
    BackupPlace place;
    std::string cluster;  ///< A cluster name or ID. Empty for all clusters.
};
struct BackupVerify {
    BackupPlace place;
    std::string id;       ///< Empty for the newest backup.
    std::string cluster;  ///< A cluster name or ID. Empty for the connected cluster.
    std::string work_directory;
    std::string daemon;
};
/// The arguments of `backup get`, which reads one key from a backup.
struct BackupGet {
    BackupPlace place;
    std::string table = "default";
    std::string key;
    std::string id;       ///< Empty for the newest backup.
    std::string cluster;  ///< A cluster name or ID. Empty for the connected cluster.
    std::string output_file;
    std::size_t sibling = 0;  ///< Selects one sibling, counting from 1. 0 selects all.
    bool strict = false;      ///< Fails if the key has siblings.
    std::string work_directory;
    std::string daemon;
};
struct BackupDelete {
    BackupPlace place;
    std::string id;
    bool sure = false;
};
/// The retention policy: keep the `last` newest backups, and the newest backup of each of the given numbers of days,
/// weeks and months.
struct BackupPrune {
    BackupPlace place;
    std::string cluster;  ///< A cluster name or ID. Empty for the connected cluster.
    std::uint32_t last = 0, daily = 0, weekly = 0, monthly = 0;
    bool dry_run = false;
};
struct BackupRestore {
    BackupPlace place;
    std::string id;                   ///< Empty for the newest backup.
    std::string cluster;              ///< A cluster name or ID. Empty for the connected cluster.
    std::vector<std::string> tables;  ///< Empty for all tables.
    std::string into;                 ///< A new name for the table. Requires that only one is restored.
    bool overwrite = false;           ///< Replaces the values that the cluster holds.
    bool keep_existing = false;       ///< Writes only missing keys, even into tables that are in use.
    bool rights = false;              ///< Also restores permissions and the settings of existing tables.
    bool revocations = true;
    bool dry_run = false;
    bool allow_missing = false;  ///< Continues even if some writes exist only in damaged or missing files.
    bool verify = true;          ///< Reads every restored key back.
    bool resume = true;
    std::string changes_file;  ///< Receives a line for each key whose state differs from the backup.
    std::string state_file;    ///< Records the progress, so that the restore can resume.
    std::string work_directory;
    std::string daemon;
    thrift::RequestOptions options;
};

}  // namespace ashlar::cli
