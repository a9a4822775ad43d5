// Reads settings from their sources: the configuration file, its drop-in files, the environment and the command line.
//
// This happens at startup and at every reload. Errors are invalid_request ("file:line: reason") or not_found.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "host/config/config_schema.h"
#include "host/config/config_text.h"

namespace ashlar::host {

struct ConfigSources {
    std::string file;                                ///< Empty if there is no configuration file.
    std::map<std::string, std::string> environment;  ///< Only the variables that begin with ASHLAR_.
    std::vector<std::string> command_line;           ///< The "name=value" argument of each --set.
};

/// The variables of this process that begin with ASHLAR_.
std::map<std::string, std::string> ashlar_environment();

/// Reads `file`, and then the drop-in files conf.d/*.yaml and *.yml beside it in name order. Adds a warning to
/// `passed_over` for each other file in conf.d that may have been meant as a drop-in.
Result<std::vector<WrittenSetting>> read_config_files(const std::string& file, std::vector<std::string>& passed_over);

/// On a machine that runs several nodes, adds the settings of node number `node` from nodes/NUMBER.yaml next to `file`.
/// That file is optional for node 1, and none is read if `node` is 0.
Result<void> add_node_file(const std::string& file, unsigned node, std::vector<WrittenSetting>& written);

/// Appends the settings that environment variables give to `written`. The variables' names derive from the schema.
void add_environment(const ConfigSources& sources, const ConfigSchema& schema, std::vector<WrittenSetting>& written);

/// Reports on variables that match no setting. `mistakes` has a line for each variable that was probably meant as a
/// setting, and `warnings` covers the others.
struct EnvironmentNotes {
    std::string mistakes;
    std::vector<std::string> warnings;
};
EnvironmentNotes unknown_environment(const ConfigSources& sources, const ConfigSchema& schema);

Result<void> add_command_line(const ConfigSources& sources, std::vector<WrittenSetting>& written);

}  // namespace ashlar::host
