#include "backup/place_options.h"

#include <cctype>

#include "output/byte_text.h"

namespace ashlar::cli::backup {
namespace {

std::string store_advice(const char* named) {
    return std::string("To keep backups in an object store, use ") + named +
           " with a program such as rclone or aws: see ashlar backup --help";
}

/// Whether the name has the form REMOTE:PATH of rclone, rsync and scp. A colon between digits belongs to a time.
bool looks_remote(std::string_view name) {
    const std::string_view first = name.substr(0, name.find('/'));
    const auto is_digit = [&](std::size_t at) {
        return at < first.size() && std::isdigit(static_cast<unsigned char>(first[at])) != 0;
    };
    const std::size_t colon = first.find(':');
    return colon != std::string_view::npos && colon > 0 && !(is_digit(colon - 1) && is_digit(colon + 1));
}

}  // namespace

std::optional<std::string> remote_warning(const std::string& directory) {
    if (!looks_remote(directory)) return std::nullopt;
    return "warning: " + escape(directory) + " looks like a remote location, but is used as a local directory. " +
           store_advice("--to-command") + ". To avoid this warning, write ./" + escape(directory);
}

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
        if (place.directory.find("://") != std::string::npos)
            return misused(place.directory + " is a URL, not a directory. " + store_advice(named));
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
