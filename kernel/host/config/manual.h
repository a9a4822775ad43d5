// Generates, from the schema, the reference of all settings (--explain) and a configuration file with all defaults
// (--print-default-config).
#pragma once

#include <string>

#include "host/config/config_schema.h"

namespace ashlar::host {

std::string manual(const ConfigSchema& schema);
/// Returns a configuration file that sets every setting to its default, including those of unused plugins.
std::string default_config(const ConfigSchema& schema);

}  // namespace ashlar::host
