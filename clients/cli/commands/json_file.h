// Reads a JSON file that a person may have edited.
#pragma once

#include <string>

#include <boost/json.hpp>

#include "common/result.h"

namespace ashlar::cli {

/// The path "-" means standard input. Accepts UTF-8 and UTF-16, with any line endings. A syntax error, or a member that
/// occurs twice in one object, fails with its line and column.
Result<boost::json::value> read_json_file(const std::string& path);

}  // namespace ashlar::cli
