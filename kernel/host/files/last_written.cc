#include "host/files/last_written.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

namespace ashlar::host {

WallTime last_written(const std::string& directory) {
    WallTime latest{0};
    std::error_code error;
    // A file system's lost+found belongs to root.
    const auto options = std::filesystem::directory_options::follow_directory_symlink |
                         std::filesystem::directory_options::skip_permission_denied;
    std::filesystem::recursive_directory_iterator at(directory, options, error);
    for (; !error && at != std::filesystem::recursive_directory_iterator(); at.increment(error)) {
        struct stat found {};
        if (::stat(at->path().c_str(), &found) != 0 || !S_ISREG(found.st_mode)) continue;
        latest = std::max(latest, WallTime{found.st_mtim.tv_sec * 1'000'000LL + found.st_mtim.tv_nsec / 1000});
    }
    return latest;
}

}  // namespace ashlar::host
