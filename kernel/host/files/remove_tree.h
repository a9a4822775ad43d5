// Removes a file, or a directory with all its contents. The function blocks.
#pragma once

#include <string>

#include "ashlar/disk.h"

namespace ashlar::host {

/// A symbolic link is never followed, because the first remove() deletes the link itself.
inline Result<void> remove_tree(Disk& disk, const std::string& path) {
    const auto removed = disk.remove(path);
    if (removed || removed.error().code == Code::not_found) return {};
    const auto names = disk.list(path);
    if (!names) return removed;
    for (const std::string& name : *names)
        if (auto below = remove_tree(disk, path + "/" + name); !below) return below;
    return disk.remove(path);
}

}  // namespace ashlar::host
