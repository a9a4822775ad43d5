// Reads a configuration file into a flat list of settings with their lines.
//
// Supports the part of YAML that a configuration needs: maps, scalars and lists of scalars (joined by commas). Refuses
// anchors, aliases, several documents and duplicate keys. Bounds on size, depth and number of settings keep a file from
// using much memory or stack. Fails with invalid_request; the detail is "file:line: reason".
#pragma once

#include <string>
#include <vector>

#include "ashlar/result.h"

namespace ashlar::host {

/// A setting as written, not yet checked.
struct WrittenSetting {
    std::string name;  ///< dotted: "storage_engine.lsm.memtable_bytes"
    std::string text;
    std::string origin;     ///< "file:line", "environment NAME", "command line"
    bool no_value = false;  ///< "name:" without a value, such as a section with all its keys commented out
};

inline constexpr std::size_t config_bytes_max = 1 << 20;
inline constexpr std::size_t config_settings_max = 10'000;
inline constexpr std::size_t config_depth_max = 16;
inline constexpr std::size_t config_name_max = 100;  ///< for each part of a dotted name

Result<std::vector<WrittenSetting>> read_config_text(const std::string& text, const std::string& file);

}  // namespace ashlar::host
