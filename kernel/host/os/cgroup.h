// The control groups that limit this process.
#pragma once

#include <string>
#include <vector>

namespace ashlar::host {

/// Returns the directories of the process's cgroup and of its ancestors, whose limits also apply. `controller` selects
/// the hierarchy under cgroup v1. `root` is prepended to the system paths, so that tests can supply their own files.
std::vector<std::string> cgroup_directories(const std::string& root, const std::string& controller);

}  // namespace ashlar::host
