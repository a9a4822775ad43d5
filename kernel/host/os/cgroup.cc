#include "host/os/cgroup.h"

#include <filesystem>
#include <fstream>

namespace ashlar::host {

std::vector<std::string> cgroup_directories(const std::string& root, const std::string& controller) {
    std::vector<std::string> out;
    std::ifstream groups(root + "/proc/self/cgroup");
    // Each line is HIERARCHY:CONTROLLERS:GROUP. Under cgroup v2 the hierarchy is 0.
    for (std::string line; std::getline(groups, line);) {
        const std::size_t first = line.find(':');
        const std::size_t second = line.find(':', first + 1);
        if (first == std::string::npos || second == std::string::npos) continue;
        const std::string controllers = line.substr(first + 1, second - first - 1);
        // Several controllers may share a hierarchy, as in "cpu,cpuacct". Its mount point lists their names in any
        // order, and each controller has a symbolic link to it.
        if (!controllers.empty() && ("," + controllers + ",").find("," + controller + ",") == std::string::npos)
            continue;
        std::string mount = root + "/sys/fs/cgroup";
        std::error_code unknown;
        if (!controllers.empty())
            mount += "/" + (std::filesystem::exists(mount + "/" + controller, unknown) ? controller : controllers);
        for (std::string group = line.substr(second + 1);;) {
            if (group == "/") group.clear();
            out.push_back(mount + group);
            if (group.empty()) break;
            group.resize(group.rfind('/') == std::string::npos ? 0 : group.rfind('/'));
        }
    }
    return out;
}

}  // namespace ashlar::host
