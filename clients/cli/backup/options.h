// What a command line asks of backups, as values.
#pragma once

#include <string>
#include <vector>

#include "ashlar_types.h"

namespace ashlar::cli {

/// Where backups are: a directory, or what commands reach. Commands are run by the shell, with the name of a file of
/// the backup in ASHLAR_BACKUP_FILE.
struct BackupPlace {
    std::string directory;
    std::string write, read, list, remove;
};
struct BackupCreate {
    BackupPlace place;
    bool allow_missing = false;                           ///< nodes that acknowledged writes may be only on
    std::uint32_t transfers = 4;                          ///< files at a time
    std::uint64_t reread_bytes = std::uint64_t{1} << 30;  ///< of files in the place, to see that they are whole
    bool count = true;                                    ///< the nodes count their entries
    bool discover = true;                                 ///< Also backs up the members that --admin does not list.
};
struct BackupList {
    BackupPlace place;
    std::string cluster;  ///< name or id; empty: of each
};
struct BackupVerify {
    BackupPlace place;
    std::string id;       ///< empty: the newest
    std::string cluster;  ///< of this one, by name or id; empty: of the one that answers
    std::string work_directory;
    std::string daemon;
};
/// One key out of a backup.
struct BackupGet {
    BackupPlace place;
    std::string table = "default";
    std::string key;
    std::string id;       ///< empty: the newest
    std::string cluster;  ///< as in BackupVerify
    std::string output_file;
    std::size_t sibling = 0;  ///< only this one of several values, from 1; 0: all
    bool strict = false;      ///< several values are a failure
    std::string work_directory;
    std::string daemon;
};
struct BackupDelete {
    BackupPlace place;
    std::string id;
    bool sure = false;
};
/// How many of the newest are kept, and of how many days, weeks and months the newest one.
struct BackupPrune {
    BackupPlace place;
    std::string cluster;  ///< as in BackupVerify
    std::uint32_t last = 0, daily = 0, weekly = 0, monthly = 0;
    bool dry_run = false;
};
struct BackupRestore {
    BackupPlace place;
    std::string id;                   ///< empty: the newest
    std::string cluster;              ///< as in BackupVerify
    std::vector<std::string> tables;  ///< empty: all
    std::string into;                 ///< another name for the only table
    bool overwrite = false;           ///< what is there
    bool keep_existing = false;       ///< also into tables that were in use since the backup
    bool rights = false;              ///< also permissions, and the settings of existing tables
    bool revocations = true;
    bool dry_run = false;
    bool allow_missing = false;  ///< what damaged files held, and no other node's
    bool verify = true;          ///< read everything again afterwards
    bool resume = true;
    std::string changes_file;  ///< gets a line for each key that is replaced or returns
    std::string state_file;    ///< how far it got
    std::string work_directory;
    std::string daemon;
    thrift::RequestOptions options;
};

}  // namespace ashlar::cli
