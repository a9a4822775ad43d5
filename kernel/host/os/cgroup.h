// The control groups that limit this process.
#pragma once

#include <string>
#include <vector>

namespace ashlar::host {

/// The directories of its group and of those around it, which limit it as well. `controller`: of version 1, which has
/// one tree for each. `root` is where the system's files are; tests have their own.
std::vector<std::string> cgroup_directories(const std::string& root, const std::string& controller);

}  // namespace ashlar::host
