// The options that the subcommands of `ashlar backup` share, which select the store and the cluster.
#pragma once

#include "arguments/verb.h"
#include "backup/options.h"

namespace ashlar::cli::backup {

inline constexpr const char* about_commands =
    "To use external storage such as an object store, give shell commands instead of a directory.\n"
    "Each command handles one file, whose name is in ASHLAR_BACKUP_FILE:\n"
    "  --to-command 'rclone rcat \"store:backup/$ASHLAR_BACKUP_FILE\"'\n";

/// Returns a warning if the name of a backup directory may have been meant as a remote location.
std::optional<std::string> remote_warning(const std::string& directory);
/// Adds a subcommand to `ashlar backup`.
Verb& verb(Verb& ashlar, const std::string& name, const std::string& about);
/// Makes the command require either a directory or storage commands, but not both. `needed` is the storage command that
/// it cannot do without, and `named` is the option that sets it, for the error message.
void needs_place(Verb& verb, const BackupPlace& place, const std::string& needed, const char* named);
/// Adds --from, --from-command and --list-command.
void read_options(Verb& verb, BackupPlace& place);
void read_commands(Verb& verb, BackupPlace& place);
void delete_command(Verb& verb, BackupPlace& place);
void cluster_option(Verb& verb, std::string& cluster);
/// Adds the options of the subcommands that read the entries in a backup's files.
void reader_options(
    Verb& verb, std::string& work_directory, std::string& daemon,
    const char* about = "With external storage: directory for a local copy of the files (default: under TMPDIR)");

}  // namespace ashlar::cli::backup
