#include "server/offline/hand_over.h"

#include <dirent.h>
#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string_view>

#include "host/files/descriptor.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr const char* config_folder = "/etc/ashlar";

Error refused(const std::string& path) {
    return fail(Code::io, kit::text(path, ": cannot change the owner: ", std::strerror(errno)));
}

/// Recursively makes `user` the owner of an open directory's contents, and closes the descriptor. Symbolic links are
/// never followed, even if they appear during the walk, because this runs as root. A file with several hard links may
/// also be linked from outside the directory, so its owner is changed only if `all` is set.
bool give_entries(int descriptor, uid_t user, bool all) {
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::fdopendir(descriptor), ::closedir);
    if (!directory) return ::close(descriptor), false;
    while (const dirent* entry = ::readdir(directory.get())) {
        const std::string_view name = entry->d_name;
        struct stat facts {};
        if (name == "." || name == ".." || ::fstatat(descriptor, entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        if (S_ISDIR(facts.st_mode)) {
            const int below = ::openat(descriptor, entry->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
            if (below < 0 || !give_entries(below, user, all)) return false;
        }
        const bool is_shared = !S_ISDIR(facts.st_mode) && facts.st_nlink > 1;
        if (facts.st_uid == user || (is_shared && !all)) continue;
        if (::fchownat(descriptor, entry->d_name, user, static_cast<gid_t>(-1), AT_SYMLINK_NOFOLLOW) != 0) return false;
    }
    return true;
}

}  // namespace

Result<uid_t> user_of(const std::string& name) {
    if (const passwd* found = ::getpwnam(name.c_str())) return found->pw_uid;
    uid_t number = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
    if (error == std::errc{} && end == name.data() + name.size()) return number;
    return fail(Code::not_found, kit::text("this machine has no user '", name, "'"));
}

Result<void> give_directory(const std::string& path, uid_t user) {
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return refused(path);
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct stat facts {};
    if (descriptor < 0 || ::fstat(descriptor, &facts) != 0) return refused(path);
    const bool is_another = facts.st_uid != user;
    // Change the directory's own owner last, so that an interrupted run starts over.
    if (!give_entries(descriptor, user, is_another)) return refused(path);
    if (is_another && ::chown(path.c_str(), user, static_cast<gid_t>(-1)) != 0) return refused(path);
    return {};
}

Result<void> give_secret(const std::string& path, const std::string& folder, uid_t user) {
    const std::string inner = std::filesystem::path(path).lexically_normal();
    if (!inner.starts_with(folder + "/")) return {};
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
    for (const char* setting : {"bundle", "key", "certificate", "authority"})
        if (auto given = give_secret(config.section("security").text(setting), config_folder, *number); !given)
            return given;
    return give_directory(config.section("node").text("data_directory"), *number);
}

}  // namespace ashlar::server
