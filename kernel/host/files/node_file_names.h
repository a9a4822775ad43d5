// Tells a node's own files from others in its data directory, which may also hold `lost+found`, the directories of
// further nodes, or an operator's files. The purge in packaging/debian/ashlar-server.postrm has the same list.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace ashlar::host {

/// Whether a node creates a file or directory of this name directly in its data directory.
inline bool is_node_file(std::string_view name) {
    constexpr std::array<std::string_view, 13> names{
        "engine", "feed",      "ledger",    "ledger.new",    "ledger.spare",      "lock", "placement", "placement.new",
        "trees",  "trees.new", "watermark", "watermark.new", "watermark.outdated"};
    return std::ranges::find(names, name) != names.end();
}

}  // namespace ashlar::host
