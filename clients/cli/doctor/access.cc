#include "doctor/access.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "host/files/node_file_names.h"
#include "host/files/volumes.h"

namespace ashlar::cli::doctor {
namespace {

namespace files = std::filesystem;

bool is_below(const std::string& path, const std::string& directory) {
    return path == directory || directory == "/" || path.starts_with(directory + "/");
}

bool is_below_any(const std::string& path, std::initializer_list<const char*> directories) {
    return std::ranges::any_of(directories, [&](const char* one) { return is_below(path, one); });
}

/// Whether `path` is under one of the paths that a systemd unit property lists. A listed path may begin with `-`, which
/// marks it as optional. In BindPaths=, it may be followed by :DESTINATION:OPTIONS.
bool is_opened(const std::string& path, const std::string& property) {
    std::istringstream words(property);
    for (std::string word; words >> word;) {
        word.erase(0, word.find_first_not_of("-+"));
        if (is_below(path, host::real_path(word.substr(0, word.find(':'))))) return true;
    }
    return false;
}

std::string user_name(uid_t user) {
    const passwd* found = ::getpwuid(user);
    return found == nullptr ? std::to_string(user) : found->pw_name;
}

/// Whether the service's user has the wanted access to a file, judging by its owner and mode but not by ACLs.
bool may(const Service& service, const struct stat& facts, mode_t wanted) {
    if (service.user == 0) return true;
    const int shift = facts.st_uid == service.user ? 6 : facts.st_gid == service.group ? 3 : 0;
    return ((facts.st_mode >> shift) & wanted) == wanted;
}

constexpr mode_t read = 4, write = 2, enter = 1;

/// Whether the service's user has enough access to a file or directory. Only directories, the lock file and the node
/// metadata must be writable, because the node never modifies any other existing file.
bool is_usable(const Service& service, const files::directory_entry& entry, const std::string& data) {
    struct stat facts {};
    if (::stat(entry.path().c_str(), &facts) != 0) return true;  // The file has been removed meanwhile.
    if (S_ISDIR(facts.st_mode)) return may(service, facts, read | write | enter);
    const std::string name = entry.path().filename().string();
    const bool is_rewritten = entry.path().parent_path() == data && (name == "lock" || name.starts_with("ledger"));
    return may(service, facts, is_rewritten ? read | write : read);
}

/// Returns the first of the node's files that the service cannot use, or an empty string if there is none.
std::string unusable(const Service& service, const std::string& data) {
    std::error_code error;
    const auto through_links = files::directory_options::follow_directory_symlink;
    for (files::recursive_directory_iterator at(data, through_links, error);
         !error && at != files::recursive_directory_iterator(); at.increment(error)) {
        const std::string name = at->path().filename().string();
        if (at.depth() == 0 ? !host::is_node_file(name) : name == "lost+found") {
            at.disable_recursion_pending();
            continue;
        }
        if (!is_usable(service, *at, data)) return at->path().string();
    }
    return {};
}

Check bad(std::string measured, std::string remedy) {
    return {"data directory", std::move(measured), "The node cannot start.", std::move(remedy)};
}

std::string install_command(const std::string& data, const std::string& user) {
    return "sudo install -d -o " + user + " -g " + user + " -m 700 " + data;
}

/// Returns the remedy for an existing directory that the node may not use. A shared one must keep its owner.
std::string access_remedy(const std::string& data, const std::string& user) {
    if (!host::is_shared_directory(data)) return install_command(data, user);
    const std::string below = files::path(data) / "ashlar";
    return "the directory holds other files, so set node.data_directory to " + below +
           (host::has_ledger(data) ? " and move the node's files there" : "") +
           ". To create it: " + install_command(below, user);
}

}  // namespace

std::optional<Barrier> barrier_to(const std::string& directory, const Service& service) {
    if (!service.is_installed || is_opened(directory, service.property("BindPaths"))) return std::nullopt;
    const std::string& home = service.property("ProtectHome");
    const bool is_home = is_below_any(directory, {"/home", "/root", "/run/user"});
    if (is_home && (home == "yes" || home == "tmpfs"))
        return Barrier{"the service cannot access home directories (ProtectHome=" + home + ")",
                       "ProtectHome=tmpfs and BindPaths=" + directory};
    const std::string& system = service.property("ProtectSystem");
    const bool is_closed = (is_home && home == "read-only") || system == "strict" ||
                           (system != "no" && is_below_any(directory, {"/usr", "/boot", "/efi"})) ||
                           (system == "full" && is_below(directory, "/etc"));
    if (!is_closed || is_opened(directory, service.property("ReadWritePaths"))) return std::nullopt;
    std::istringstream made(service.property("StateDirectory"));
    for (std::string one; made >> one;)
        if (is_below(directory, host::real_path("/var/lib/" + one))) return std::nullopt;
    return Barrier{"the service is not allowed to write there (ProtectSystem=" + system + ")",
                   "ReadWritePaths=" + directory};
}

Check check_data_directory(const NodeSettings& settings, const Service& service) {
    const std::string& data = settings.text("node.data_directory");
    const std::string user = user_name(service.user);
    if (const auto missing = settings.number("node.check_fstab") != 0 ? host::missing_volume(data) : std::nullopt)
        return bad(missing->finding, missing->remedy);
    std::error_code unknown;
    const files::path above = files::path(data).parent_path();
    // The service prepares this directory at each start, unless it is a link.
    const files::path standard = "/var/lib/ashlar";
    const bool is_made =
        service.is_installed && (data == standard || above == standard) && !files::is_symlink(standard, unknown);
    const bool is_there = files::is_directory(data, unknown);
    if (!is_there && files::is_symlink(data, unknown) && !files::exists(data, unknown))
        return bad(
            data + " is a symbolic link to " + files::read_symlink(data, unknown).string() + ", which does not exist",
            "mount the disk that holds it, or run: " + install_command(host::real_path(data), user));
    if (!is_there && !is_made && !files::is_directory(above, unknown))
        return bad(above.string() + " does not exist, and the node does not create the parent directories of " + data,
                   install_command(data, user));
    struct stat facts {};
    if (!is_there && !is_made && ::stat(above.c_str(), &facts) == 0 && !may(service, facts, write | enter))
        return bad(user + " is not allowed to create " + data, install_command(data, user));
    for (const std::string& one : {data, data + "/engine"})
        if (const auto barrier = barrier_to(host::real_path(one), service))
            return bad(host::real_path(one) + ": " + barrier->why,
                       "run sudo systemctl edit ashlard, add the lines [Service], " + barrier->lines +
                           ", then restart the service");
    if (!is_there) return {"data directory", data + " will be created when the node first starts"};
    if (::access(data.c_str(), R_OK | X_OK) != 0)
        return {"data directory", "only root can read " + data + ": run this command as root"};
    if (::stat(data.c_str(), &facts) != 0 || !may(service, facts, read | write | enter))
        return bad(user + " cannot access " + data,
                   is_made && data == standard ? install_command(data, user) : access_remedy(data, user));
    if (const std::string found = unusable(service, data); !found.empty()) {
        const files::path entry = data / *files::path(found).lexically_relative(data).begin();
        return bad(user + " cannot access " + found, "sudo chown -RH " + user + ": " + entry.string());
    }
    return {"data directory", user + " can access everything in " + data};
}

}  // namespace ashlar::cli::doctor
