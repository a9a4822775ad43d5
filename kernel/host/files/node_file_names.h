// Tells a node's own files from others in its data directory, which may also hold `lost+found`, the directories of
// further nodes, or an operator's files. The purge in packaging/debian/ashlar-server.postrm has the same list.
#pragma once

#include <algorithm>
#include <array>
#include <filesystem>
#include <string>
#include <string_view>

namespace ashlar::host {

/// Whether a node creates a file or directory of this name directly in its data directory.
inline bool is_node_file(std::string_view name) {
    constexpr std::array<std::string_view, 15> names{
        "engine",     "feed",         "force_removed", "force_removed.new", "ledger",
        "ledger.new", "ledger.spare", "lock",          "placement",         "placement.new",
        "trees",      "trees.new",    "watermark",     "watermark.new",     "watermark.outdated"};
    return std::ranges::find(names, name) != names.end();
}

/// Whether a directory holds a node's data. Names such as `engine` and `feed` prove nothing, because others use them
/// too.
inline bool has_ledger(const std::string& directory) {
    std::error_code unknown;
    return std::filesystem::is_regular_file(std::filesystem::symlink_status(directory + "/ledger", unknown));
}

/// Whether something other than Ashlar uses a data directory too. Returns false if the directory cannot be listed.
inline bool is_shared_directory(const std::string& directory) {
    const bool has_data = has_ledger(directory);
    std::error_code error;
    for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
        const std::string name = at->path().filename();
        const bool is_own = has_data ? is_node_file(name) : name == "engine" || name == "lock";
        if (!is_own && name != "lost+found" && !name.starts_with("node-")) return true;
    }
    return false;
}

}  // namespace ashlar::host
