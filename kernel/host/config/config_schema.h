// The schema of the configuration: its sections and their settings, each with a description.
//
// The kernel's sections have the same form as a plugin's. A plugin's section is named KIND.NAME and comes from its
// descriptor. The manual, the annotated default file and the checks are all made from this schema.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "ashlar/plugin.h"
#include "ashlar/settings.h"

namespace ashlar::host {

struct ConfigSection {
    std::string name;  ///< such as "limits" or "storage_engine.lsm"
    std::string sentence;
    std::span<const SettingSpec> settings;
    std::string formerly{};  ///< section of the settings' former names; empty: this one
    Resources resources{};   ///< those of its settings that are amounts of memory or disk space
};

using ConfigSchema = std::vector<ConfigSection>;

/// The kernel's own sections, in the order of the manual.
ConfigSchema kernel_schema();

/// Former names of settings, each with the name of today.
std::map<std::string, std::string, std::less<>> former_names(const ConfigSchema& schema);

/// The environment variable that overrides a setting: "limits.entry_bytes" is ASHLAR_LIMITS_ENTRY_BYTES.
std::string environment_name(std::string_view setting);

}  // namespace ashlar::host
