// The options of all verbs of `ashlar backup`: where the backups are, and whose.
#pragma once

#include "arguments/verb.h"
#include "backup/options.h"

namespace ashlar::cli::backup {

inline constexpr const char* about_commands =
    "To use external storage such as an object store, give shell commands instead of a directory.\n"
    "Each command handles one file, whose name is in ASHLAR_BACKUP_FILE:\n"
    "  --to-command 'rclone rcat \"store:backup/$ASHLAR_BACKUP_FILE\"'\n";

/// A verb below `ashlar backup`.
Verb& verb(Verb& ashlar, const std::string& name, const std::string& about);
/// Either a directory or commands, and of these `needed`, whose option is `named`.
void needs_place(Verb& verb, const BackupPlace& place, const std::string& needed, const char* named);
/// --from and the commands that read.
void read_options(Verb& verb, BackupPlace& place);
void read_commands(Verb& verb, BackupPlace& place);
void delete_command(Verb& verb, BackupPlace& place);
void cluster_option(Verb& verb, std::string& cluster);
/// For the verbs that look into the files.
void reader_options(
    Verb& verb, std::string& work_directory, std::string& daemon,
    const char* about = "With external storage: directory for a local copy of the files (default: under TMPDIR)");

}  // namespace ashlar::cli::backup
