// Loads a third-party plugin file for ashlar-plugin-test and ashlar-sim. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "ashlar/plugin.h"
#include "ashlar/result.h"

namespace ashlar::contract {

struct PluginFile {
    std::string path;  ///< An absolute path.
    const Descriptor* plugin = nullptr;
};

/// Loads KIND_NAME.so with the same checks as ashlard. Each of `settings` has the form NAME=VALUE, and must be a valid
/// value for a setting that the plugin declares.
Result<PluginFile> open_plugin(const std::string& path, const std::vector<std::string>& settings);

}  // namespace ashlar::contract
