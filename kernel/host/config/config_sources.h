// Reads the settings from where they are written: the file, the drop-ins beside it, the environment, the command line.
//
// At the start and at each reload. Fails with invalid_request ("file:line: reason") or not_found.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "host/config/config_schema.h"
#include "host/config/config_text.h"

namespace ashlar::host {

struct ConfigSources {
    std::string file;                                ///< empty: none
    std::map<std::string, std::string> environment;  ///< only those that begin with ASHLAR_
    std::vector<std::string> command_line;           ///< "name=value" of each --set
};

/// The variables of this process that begin with ASHLAR_.
std::map<std::string, std::string> ashlar_environment();

/// Reads the file, then conf.d/*.yaml and *.yml beside it in name order. Adds a warning for each ignored file there
/// that may have been meant as a drop-in.
Result<std::vector<WrittenSetting>> read_config_files(const std::string& file, std::vector<std::string>& passed_over);

/// Adds what only one node of a machine has: nodes/NUMBER.yaml beside the file. The first needs none, and 0 has none.
Result<void> add_node_file(const std::string& file, unsigned node, std::vector<WrittenSetting>& written);

/// Adds the settings in the environment. Their names come from the schema.
void add_environment(const ConfigSources& sources, const ConfigSchema& schema, std::vector<WrittenSetting>& written);

/// Variables that name no setting: `mistakes` has a line for each that was most likely meant as one.
struct EnvironmentNotes {
    std::string mistakes;
    std::vector<std::string> warnings;
};
EnvironmentNotes unknown_environment(const ConfigSources& sources, const ConfigSchema& schema);

Result<void> add_command_line(const ConfigSources& sources, std::vector<WrittenSetting>& written);

}  // namespace ashlar::host
