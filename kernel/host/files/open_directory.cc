#include "host/files/open_directory.h"

#include <sys/stat.h>

#include <cerrno>

#include "kit/text.h"

namespace ashlar::host {

OpenDirectory::OpenDirectory(FileDescriptor opened, std::string at)
    : directory(std::move(opened)), path(std::move(at)) {
    struct stat facts {};
    if (::fstat(directory.get(), &facts) != 0) return;
    device = facts.st_dev;
    inode = facts.st_ino;
}

Result<void> OpenDirectory::still_there() const {
    if (inode == 0) return {};
    struct stat named {};
    const bool found = ::stat(path.c_str(), &named) == 0;
    // An error other than a missing path does not prove that the directory was moved.
    if (!found && errno != ENOENT && errno != ENOTDIR) return {};
    if (found && named.st_dev == device && named.st_ino == inode) return {};
    return fail(Code::unavailable, kit::text("the directory ", path, " was ", found ? "replaced" : "removed or moved",
                                             " while the node was running, so new writes would be lost at a restart: "
                                             "put the directory back or stop the node"));
}

}  // namespace ashlar::host
