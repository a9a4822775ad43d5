#include "server/offline/hand_over.h"

#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include "host/files/descriptor.h"
#include "host/files/node_file_names.h"
#include "host/files/volumes.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr const char* config_folder = "/etc/ashlar";
constexpr const char* standard_directory = "/var/lib/ashlar";

Error refused(const std::string& path) {
    return fail(Code::io, kit::text(path, ": cannot change the owner: ", std::strerror(errno)));
}

std::vector<std::string> names_in(const host::FileDescriptor& directory) {
    std::vector<std::string> names;
    const std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(::dup(directory.get())), ::closedir);
    while (const dirent* entry = listing ? ::readdir(listing.get()) : nullptr)
        if (const std::string_view name = entry->d_name; name != "." && name != "..") names.emplace_back(name);
    return names;
}

/// Recursively makes `user` the owner of an entry of `directory`. Symbolic links are never followed, even if they
/// appear during the walk, because this runs as root. A file with several hard links may also be linked from outside
/// the directory, so its owner is changed only if `all` is set.
bool give_entry(const host::FileDescriptor& directory, const std::string& name, uid_t user, bool all) {
    struct stat facts {};
    if (::fstatat(directory.get(), name.c_str(), &facts, AT_SYMLINK_NOFOLLOW) != 0) return true;
    if (S_ISDIR(facts.st_mode)) {
        const host::FileDescriptor below(
            ::openat(directory.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
        if (!below.is_open()) return false;
        for (const std::string& inner : names_in(below))
            if (!give_entry(below, inner, user, all)) return false;
    }
    const bool is_shared = !S_ISDIR(facts.st_mode) && facts.st_nlink > 1;
    if (facts.st_uid == user || (is_shared && !all)) return true;
    return ::fchownat(directory.get(), name.c_str(), user, static_cast<gid_t>(-1), AT_SYMLINK_NOFOLLOW) == 0;
}

std::filesystem::path normal_form(const std::string& path) {
    return (std::filesystem::path(path) / "").lexically_normal().parent_path();
}

/// Returns `path` relative to `folder`, or an empty path if it does not lie below it.
std::filesystem::path part_below(const std::string& path, const std::string& folder) {
    const std::string inner = normal_form(path), prefix = normal_form(folder) / "";
    return inner.starts_with(prefix) ? inner.substr(prefix.size()) : "";
}

/// Whether systemd itself has started this process, rather than a script or a shell within some unit.
bool is_step_of_service() {
    const char* const process = std::getenv("SYSTEMD_EXEC_PID");
    return process != nullptr && process == std::to_string(::getpid());
}

/// Fails if a volume of the data directory is missing. While the service is starting, it waits instead, for as long as
/// the start timeout allows. The node makes the same check, but the service's sandbox mounts each writable directory on
/// itself, so only the mounts of systemd show whether a volume is missing.
Result<void> await_volumes(const std::string& data) {
    const char* const mounts = is_step_of_service() ? "/proc/1/mounts" : "/proc/self/mounts";
    const auto missing = host::missing_volume(data, mounts);
    if (!missing) return {};
    const bool is_reload = std::getenv("MAINPID") != nullptr;
    if (!is_step_of_service() || is_reload) return fail(Code::unavailable, missing->message());
    std::fprintf(stderr, "ashlard: waiting, because %s\n", missing->message().c_str());
    while (host::missing_volume(data, mounts)) ::sleep(1);
    return {};
}

}  // namespace

Result<uid_t> user_of(const std::string& name) {
    if (const passwd* found = ::getpwnam(name.c_str())) return found->pw_uid;
    uid_t number = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
    if (error == std::errc{} && end == name.data() + name.size()) return number;
    return fail(Code::not_found, kit::text("this machine has no user '", name, "'"));
}

Result<void> give_directory(const std::string& path, const std::string& standard, uid_t user) {
    // A node may create its directory below the standard one. If that holds data, it belongs to another node.
    if (!part_below(path, standard).empty() && !host::has_ledger(standard))
        if (auto given = give_directory(standard, standard, user); !given) return given;
    std::error_code unknown;
    const bool is_standard = normal_form(path) == standard && !std::filesystem::is_symlink(standard, unknown);
    if (is_standard && ::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return refused(path);
    const host::FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory.is_open() && errno == ENOENT) return {};  // The node creates it, or says what to do.
    struct stat facts {
    }, ledger{};
    if (!directory.is_open() || ::fstat(directory.get(), &facts) != 0) return refused(path);
    const bool has_data =
        ::fstatat(directory.get(), "ledger", &ledger, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(ledger.st_mode);
    if (!is_standard && !has_data) return {};
    // A common owner shows that the directory was the node's, unless it is root, who owns most shared directories.
    const bool is_own =
        is_standard || (facts.st_uid != 0 && facts.st_uid == ledger.st_uid) || !host::is_shared_directory(path);
    const bool changes_owner = is_own && facts.st_uid != user;
    for (const std::string& name : names_in(directory))
        if (name != "ledger" && host::is_node_file(name) && !give_entry(directory, name, user, changes_owner))
            return refused(path);
    // The owners of the directory and of the ledger change last, so that an interrupted run starts over.
    if (changes_owner && ::fchown(directory.get(), user, static_cast<gid_t>(-1)) != 0) return refused(path);
    if (has_data && !give_entry(directory, "ledger", user, changes_owner)) return refused(path);
    return {};
}

Result<void> give_file(const std::string& path, const std::string& folder, uid_t user) {
    std::vector<host::FileDescriptor> way;
    way.emplace_back(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    for (const std::filesystem::path& name : part_below(path, folder))
        way.emplace_back(::openat(way.back().get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    struct stat file {};
    if (::fstat(way.back().get(), &file) != 0 || !S_ISREG(file.st_mode) || file.st_nlink > 1 || file.st_uid == user)
        return {};
    for (std::size_t i = 1; i < way.size(); ++i) {
        struct stat facts {};
        const bool is_own = i + 1 == way.size() ||
                            (file.st_uid != 0 && ::fstat(way[i].get(), &facts) == 0 && facts.st_uid == file.st_uid);
        if (is_own && ::fchownat(way[i].get(), "", user, static_cast<gid_t>(-1), AT_EMPTY_PATH) != 0)
            return refused(path);
    }
    return {};
}

Result<void> give_secret(const std::string& path, const std::string& folder, uid_t user) {
    std::error_code unknown;
    const std::filesystem::path given(path);
    const std::string inner = std::filesystem::canonical(given.parent_path(), unknown) / given.filename();
    const std::string real_folder = std::filesystem::canonical(folder, unknown);
    if (unknown || !inner.starts_with(real_folder + "/")) return {};
    const host::FileDescriptor file(::open(inner.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    if (!file.is_open()) return {};  // The node's start will report the problem.
    struct stat facts {};
    const bool is_secret = ::fstat(file.get(), &facts) == 0 && S_ISREG(facts.st_mode) && (facts.st_mode & 0077) == 0;
    if (!is_secret || facts.st_uid == user || ::fchown(file.get(), user, static_cast<gid_t>(-1)) == 0) return {};
    return refused(inner);
}

Result<void> hand_over(const host::Config& config, const std::string& user) {
    const auto number = user_of(user);
    if (!number) return number.error();
    const std::string& data = config.section("node").text("data_directory");
    const auto mounted = config.number("node.check_fstab") != 0 ? await_volumes(data) : Result<void>{};
    for (const char* setting : {"bundle", "key", "certificate", "authority"})
        if (auto given = give_secret(config.section("security").text(setting), config_folder, *number); !given)
            return given;
    if (!mounted) return mounted;
    if (auto given = give_directory(data, standard_directory, *number); !given) return given;
    // The audit file of an additional node lies beside that of the first node.
    const std::string& audit = config.section("security").text("audit_file");
    return give_file(audit, part_below(audit, data).empty() ? standard_directory : data, *number);
}

}  // namespace ashlar::server
