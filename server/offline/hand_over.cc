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
#include <cstring>
#include <filesystem>
#include <memory>
#include <string_view>
#include <vector>

#include "host/files/data_directory.h"
#include "host/files/descriptor.h"
#include "host/files/node_file_names.h"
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

/// Whether an entry of a data directory shows that something other than Ashlar uses the directory too.
bool is_foreign(const std::string& name) {
    return !host::is_node_file(name) && name != "lost+found" && !name.starts_with("node-");
}

/// The node makes the same check, but the service's sandbox mounts each writable directory on itself, so only the
/// mounts of the first process show whether a volume is missing. The service's start timeout limits the wait.
void wait_until_mounted(const std::string& path) {
    const auto check = [&] { return host::check_mounted(path, "/etc/fstab", "/proc/1/mounts"); };
    const auto mounted = check();
    if (mounted) return;
    std::fprintf(stderr, "ashlard: waiting, because %s\n", mounted.error().detail.c_str());
    while (!check()) ::sleep(1);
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
    const std::filesystem::path normal = (std::filesystem::path(path) / "").lexically_normal().parent_path();
    const bool is_standard = normal == standard;
    if (is_standard && ::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return refused(path);
    const host::FileDescriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory.is_open() && errno == ENOENT) return {};  // The node creates it, or says what to do.
    struct stat facts {};
    if (!directory.is_open() || ::fstat(directory.get(), &facts) != 0) return refused(path);
    const std::vector<std::string> names = names_in(directory);
    std::error_code unknown;
    const bool is_own =
        (is_standard && !std::filesystem::is_symlink(normal, unknown)) || std::ranges::none_of(names, is_foreign);
    if (!(is_standard && is_own) && std::ranges::count(names, "ledger") == 0) return {};
    const bool changes_owner = is_own && facts.st_uid != user;
    for (const std::string& name : names)
        if (host::is_node_file(name) && !give_entry(directory, name, user, changes_owner)) return refused(path);
    // Change the directory's own owner last, so that an interrupted run starts over.
    if (changes_owner && ::fchown(directory.get(), user, static_cast<gid_t>(-1)) != 0) return refused(path);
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
    wait_until_mounted(data);
    for (const char* setting : {"bundle", "key", "certificate", "authority"})
        if (auto given = give_secret(config.section("security").text(setting), config_folder, *number); !given)
            return given;
    return give_directory(data, standard_directory, *number);
}

}  // namespace ashlar::server
