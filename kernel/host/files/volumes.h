// Finds out whether the volume of a data directory is missing. What a node wrote on the bare mount point would be
// hidden as soon as the volume is mounted.
#pragma once

#include <optional>
#include <string>

namespace ashlar::host {

struct MissingVolume {
    std::string finding;
    std::string remedy;

    std::string message() const { return finding + ": " + remedy; }
};

/// Returns the path with its symbolic links resolved, including dangling ones.
std::string real_path(const std::string& path);

/// Looks for a file system that `fstab` lists, that is not among `mounts`, and that should hold the data directory, its
/// `engine/`, or a link that leads to either. Finds nothing if one of the two tables is unreadable.
std::optional<MissingVolume> missing_volume(const std::string& data, const std::string& mounts = "/proc/self/mounts",
                                            const std::string& fstab = "/etc/fstab");

}  // namespace ashlar::host
