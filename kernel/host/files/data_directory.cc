#include "host/files/data_directory.h"

#include <fcntl.h>
#include <mntent.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>

#include "host/files/posix_file.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Makes the directory's entry in its parent durable. This is done at every start, because the process that created the
/// directory may have crashed before it synced the parent.
Result<void> sync_name_of(const std::string& path) {
    FileDescriptor here(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!here.is_open()) return disk_error("open directory", path, errno);
    FileDescriptor above(::openat(here.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    // Without permission to read the parent directory, sync the whole file system.
    if (above.is_open() ? ::fsync(above.get()) == 0 : ::syncfs(here.get()) == 0) return {};
    // If the file system is read-only or cannot sync directories, there is nothing more to do.
    if (errno == EINVAL || errno == EROFS) return {};
    return disk_error("sync the parent directory of", path, errno);
}

/// Returns instructions that give the node access to a directory: create it for the node's user and, under systemd, add
/// it to the unit's sandbox. The order matters, because a unit that names a missing directory cannot start.
std::string steps_to(const std::string& directory) {
    const passwd* self = ::getpwuid(::geteuid());
    const std::string user = self != nullptr ? self->pw_name : std::to_string(::geteuid());
    const std::string make = kit::text("sudo install -d -o ", user, " -g ", user, " -m 700 ", directory);
    if (std::getenv("NOTIFY_SOCKET") == nullptr) return make;
    const bool is_home = directory.starts_with("/home/") || directory.starts_with("/root/");
    return kit::text("(1) ", make, " (2) run sudo systemctl edit ashlard and add the lines [Service] and ",
                     is_home ? "ProtectHome=tmpfs and BindPaths=" : "ReadWritePaths=", directory);
}

/// Returns the path with symbolic links resolved, as far as the path exists.
std::string real_path(const std::string& path) {
    std::error_code unknown;
    const auto target = std::filesystem::read_symlink(path, unknown);
    const auto real = std::filesystem::weakly_canonical(
        unknown ? std::filesystem::path(path) : std::filesystem::path(path).parent_path() / target, unknown);
    return unknown ? path : real.string();
}

/// Returns the longest mount point in a table of mounts that contains `path`, or nothing if the table is unreadable.
/// The mount points are compared only as text, because examining an unrelated network file system could hang.
std::optional<std::string> mount_point_of(const std::string& path, const std::string& table) {
    FILE* const file = ::setmntent(table.c_str(), "re");
    if (file == nullptr) return std::nullopt;
    std::string longest = "/";
    while (const mntent* entry = ::getmntent(file)) {
        const std::string point = (std::filesystem::path(entry->mnt_dir) / "").lexically_normal();
        if (point.size() > longest.size() && (path + "/").starts_with(point)) longest = point;
    }
    ::endmntent(file);
    return longest;
}

/// Builds the error for a failed call, with instructions if the directory is missing or the node may not use it.
Error refused(const char* act, const std::string& path, int error_number) {
    Error out = disk_error(act, path, error_number);
    if (error_number == ENOENT || error_number == EACCES || error_number == EROFS)
        out.detail = kit::text("cannot ", act, " ", path, ": ", std::generic_category().message(error_number),
                               ". If it belongs on a volume that is not mounted, mount that. The node needs a "
                               "directory of its own. To let the node use it: ",
                               steps_to(real_path(path)));
    return out;
}

Result<void> check_rights(const std::string& directory) {
    if (::access(directory.c_str(), R_OK | W_OK | X_OK) == 0) return {};
    return refused("use the directory", directory, errno);
}

}  // namespace

Result<void> check_mounted(const std::string& path, const std::string& fstab, const std::string& mounts) {
    for (const std::string& directory : {real_path(path), real_path(path + "/engine")}) {
        const auto listed = mount_point_of(directory, fstab), mounted = mount_point_of(directory, mounts);
        if (!listed || !mounted || listed->size() <= mounted->size()) continue;
        return fail(
            Code::unavailable,
            kit::text(directory, " belongs on the file system at ", listed->substr(0, listed->size() - 1),
                      ", which is not mounted. Mount it, or remove it from ", fstab, " if it is no longer used"));
    }
    return {};
}

Result<DataDirectory> DataDirectory::open(const std::string& path, std::size_t open_files) {
    if (auto mounted = check_mounted(path); !mounted) return mounted.error();
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return refused("create data directory", path, errno);
    struct stat facts {};
    if (::stat(path.c_str(), &facts) != 0 && errno == ENOENT)
        return fail(Code::not_found, kit::text("the data directory ", path,
                                               " is a dangling symbolic link: mount the disk that it points to, or ",
                                               steps_to(real_path(path))));
    if (S_ISDIR(facts.st_mode))
        if (auto may = check_rights(path); !may) return may.error();
    auto lock = DirectoryLock::take(path);
    if (!lock) return lock.error();
    auto own = PosixDisk::on(path);
    if (!own) return own.error();
    if (auto made = (*own)->make_directory("engine"); !made) return made.error();
    if (auto may = check_rights(path + "/engine"); !may) return may.error();
    if (auto synced = (*own)->sync_directory(""); !synced) return synced.error();
    auto engine_lock = DirectoryLock::take_itself(path + "/engine");
    if (!engine_lock) return engine_lock.error();
    auto engine = PosixDisk::on(path + "/engine", open_files);
    if (!engine) return engine.error();
    for (const std::string& made : {path, path + "/engine"})
        if (auto synced = sync_name_of(made); !synced) return synced.error();
    return DataDirectory{std::move(*lock), std::move(*engine_lock), std::move(*own), std::move(*engine)};
}

}  // namespace ashlar::host
