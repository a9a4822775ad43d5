#include "host/files/data_directory.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include "host/files/node_file_names.h"
#include "host/files/posix_file.h"
#include "host/files/volumes.h"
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

/// Returns instructions for a data directory that the node may not use. A shared one must keep its owner.
std::string steps_to_data(const std::string& path) {
    const std::string real = real_path(path);
    if (!is_shared_directory(real))
        return "The node needs a directory of its own, so use a subdirectory if this one holds other files. To let the "
               "node use it: " +
               steps_to(real);
    return kit::text("The directory holds other files, so set node.data_directory to ", real, "/ashlar",
                     has_ledger(real) ? " and move the node's files there" : "",
                     ". To create it: ", steps_to(real + "/ashlar"));
}

/// Builds the error for a failed call, with `steps` if the directory is missing or the node may not use it.
Error refused(const char* act, const std::string& path, int error_number, const std::string& steps) {
    Error out = disk_error(act, path, error_number);
    if (error_number == ENOENT || error_number == EACCES || error_number == EROFS)
        out.detail = kit::text("cannot ", act, " ", path, ": ", std::generic_category().message(error_number),
                               ". If it belongs on a volume that is not mounted, mount that. ", steps);
    return out;
}

/// Returns 0 if the node has full access to a directory, and otherwise the error number.
int access_error(const std::string& directory) {
    return ::access(directory.c_str(), R_OK | W_OK | X_OK) == 0 ? 0 : errno;
}

}  // namespace

Result<DataDirectory> DataDirectory::open(const std::string& path, std::size_t open_files, bool checks_fstab) {
    if (const auto missing = checks_fstab ? missing_volume(path) : std::nullopt)
        return fail(Code::unavailable, missing->message());
    if (const int error = ::mkdir(path.c_str(), 0700) == 0 ? 0 : errno; error != 0 && error != EEXIST)
        return refused("create data directory", path, error, steps_to_data(path));
    struct stat facts {};
    if (::stat(path.c_str(), &facts) != 0 && errno == ENOENT)
        return fail(Code::not_found, kit::text("the data directory ", path,
                                               " is a dangling symbolic link: mount the disk that it points to, or ",
                                               steps_to(real_path(path))));
    if (S_ISDIR(facts.st_mode))
        if (const int error = access_error(path)) return refused("use the directory", path, error, steps_to_data(path));
    auto lock = DirectoryLock::take(path);
    if (!lock) return lock.error();
    auto own = PosixDisk::on(path);
    if (!own) return own.error();
    if (auto made = (*own)->make_directory("engine"); !made) return made.error();
    if (const int error = access_error(path + "/engine"))
        return refused("use the directory", path + "/engine", error,
                       "To let the node use it: " + steps_to(real_path(path + "/engine")));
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
