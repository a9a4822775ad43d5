// The options of all verbs of `ashlar backup`: where the backups are, and whose.
#pragma once

#include "arguments/verb.h"
#include "backup/options.h"

namespace ashlar::cli::backup {

inline constexpr const char* about_commands =
    "Instead of a directory, commands can reach the backups, such as those of an object store. The shell runs them for "
    "one\nfile at a time, whose name is in ASHLAR_BACKUP_FILE: "
    "--to-command 'rclone rcat \"store:backup/$ASHLAR_BACKUP_FILE\"'\n";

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
void reader_options(Verb& verb, std::string& work_directory, std::string& daemon,
                    const char* about = "With commands: where the files are copied to (default: below TMPDIR)");

}  // namespace ashlar::cli::backup
