#include "host/files/volumes.h"

#include <mntent.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <functional>
#include <vector>

#include "host/files/node_file_names.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

using PathList = std::vector<std::string>;

/// Resolves a path component by component. Returns the directories that hold the links on the way, followed by the real
/// path. A component for which `may_examine` returns false is assumed not to be a link.
PathList route_to(const std::filesystem::path& path, const std::function<bool(const std::string&)>& may_examine = {}) {
    constexpr std::size_t most_links = 40;  // The kernel has the same limit.
    PathList route;
    std::filesystem::path real;
    for (std::deque<std::filesystem::path> rest(path.begin(), path.end()); !rest.empty();) {
        const std::filesystem::path name = rest.front(), next = real / name;
        rest.pop_front();
        if (name.empty() || name == ".") continue;
        std::error_code no_link;
        const bool examines = route.size() < most_links && (!may_examine || may_examine(next));
        const auto target = examines ? std::filesystem::read_symlink(next, no_link) : std::filesystem::path();
        if (target.empty()) {
            real = name == ".." ? real.parent_path() : next;
        } else {
            route.push_back(real);
            rest.insert(rest.begin(), target.begin(), target.end());
        }
    }
    route.push_back(real);
    return route;
}

PathList mount_points_in(const std::string& table) {
    PathList points;
    FILE* const file = ::setmntent(table.c_str(), "re");
    if (file == nullptr) return points;
    while (const mntent* entry = ::getmntent(file))
        if (entry->mnt_dir[0] == '/') points.emplace_back(entry->mnt_dir);
    ::endmntent(file);
    return points;
}

bool lies_within(const std::string& path, const std::string& directory) {
    return directory == "/" || (path + "/").starts_with(directory + "/");
}

std::string innermost_point(const PathList& points, const std::string& path) {
    std::string longest = "/";
    for (const std::string& point : points)
        if (point.size() > longest.size() && lies_within(path, point)) longest = point;
    return longest;
}

MissingVolume describe_missing(const std::string& data, const std::string& place, const std::string& point,
                               const std::string& fstab) {
    const std::string finding = kit::text(place, " belongs on the file system at ", point, ", which is not mounted");
    const std::string do_without = kit::text("remove its line from ", fstab, " or set node.check_fstab to false");
    if (!lies_within(real_path(data), point) || !has_ledger(data))
        return {finding, "mount it. If it is no longer used, " + do_without};
    return {finding + ". The directory already holds a node's data, and mounting would hide that data",
            "to keep using this data, " + do_without +
                ", and restart the node. Mount the file system only if it holds the current data, or after you have "
                "moved this data onto it"};
}

}  // namespace

std::string real_path(const std::string& path) {
    return route_to(path).back();
}

std::optional<MissingVolume> missing_volume(const std::string& data, const std::string& mounts,
                                            const std::string& fstab) {
    PathList mounted = mount_points_in(mounts), listed = mount_points_in(fstab);
    if (mounted.empty()) return std::nullopt;
    for (std::string& point : mounted) point = (std::filesystem::path(point) / "").parent_path();
    PathList places = route_to(data);
    for (const std::string& place : route_to(places.back() + "/engine")) places.push_back(place);
    // A line of fstab may name its mount point through links. Look for them only in the file systems that lead to the
    // data, because examining an unrelated network file system could hang.
    const auto is_on_the_way = [&](const std::string& path) {
        const std::string point = innermost_point(mounted, path);
        return std::ranges::any_of(places, [&](const std::string& place) { return lies_within(place, point); });
    };
    for (std::string& point : listed) point = route_to(point, is_on_the_way).back();
    for (const std::string& place : places)
        if (const std::string point = innermost_point(listed, place);
            point.size() > innermost_point(mounted, place).size())
            return describe_missing(data, place, point, fstab);
    return std::nullopt;
}

}  // namespace ashlar::host
