#include "backup/place_options.h"

#include <filesystem>

namespace ashlar::cli::backup {
namespace {

/// Whether the name has the form REMOTE:PATH of rclone, rsync and scp, and no local directory begins like that.
bool is_remote(const std::string& name) {
    const std::string first = name.substr(0, name.find('/'));
    std::error_code unknown;
    return first.find(':') != std::string::npos && !std::filesystem::is_directory(first, unknown);
}

}  // namespace

Verb& verb(Verb& ashlar, const std::string& name, const std::string& about) {
    Verb& all = ashlar.verb("backup", "Back up and restore tables");
    all.footer = about_commands;
    return all.verb(name, about);
}

void needs_place(Verb& verb, const BackupPlace& place, const std::string& needed, const char* named) {
    verb.check([&place, &needed, named](const Common&) -> std::optional<Failure> {
        const bool commands = !(place.write + place.read + place.list + place.remove).empty();
        if (!place.directory.empty() && commands)
            return misused("specify either a backup directory or storage commands, not both");
        const std::string store_advice = std::string(", not a directory. To keep backups in an object store, use ") +
                                         named + " with a program such as rclone or aws: see ashlar backup --help";
        if (place.directory.find("://") != std::string::npos)
            return misused(place.directory + " is a URL" + store_advice);
        if (is_remote(place.directory))
            return misused(place.directory + " looks like a remote location" + store_advice +
                           ". For a directory with this name, write ./" + place.directory);
        if (place.directory.empty() && needed.empty())
            return misused(std::string("specify where the backups are stored: a directory, or ") + named);
        return std::nullopt;
    });
}

void read_options(Verb& verb, BackupPlace& place) {
    verb.option("--from", &place.directory, "Directory that contains the backups")
        .or_variable("ASHLAR_BACKUP_DIRECTORY")
        .offers(Offers::files);
    read_commands(verb, place);
}

void read_commands(Verb& verb, BackupPlace& place) {
    verb.option("--from-command", &place.read, "Shell command that writes one backup file to its standard output")
        .or_variable("ASHLAR_BACKUP_FROM_COMMAND");
    verb.option("--list-command", &place.list, "Shell command that lists all backup files, one name per line")
        .or_variable("ASHLAR_BACKUP_LIST_COMMAND");
}

void delete_command(Verb& verb, BackupPlace& place) {
    verb.option("--delete-command", &place.remove, "Shell command that deletes one backup file")
        .or_variable("ASHLAR_BACKUP_DELETE_COMMAND");
}

void cluster_option(Verb& verb, std::string& cluster) {
    verb.option("--cluster", &cluster,
                "Use the backups of this cluster, by name or ID (default: the cluster at --endpoints)");
}

void reader_options(Verb& verb, std::string& work_directory, std::string& daemon, const char* about) {
    verb.option("--work-directory", &work_directory, about).offers(Offers::files);
    verb.daemon(daemon, "Path of the ashlard program that reads the backup (default: next to ashlar)");
}

}  // namespace ashlar::cli::backup
