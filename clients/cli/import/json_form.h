// Converts a JSON object from an import file into a record.
#pragma once

#include <string>
#include <string_view>

#include "import/record.h"

namespace ashlar::cli::import {

/// `text` is one object, in the export format if `key_field` is empty. `ttl_field`, unless empty, names the member that
/// holds the TTL in seconds. A TTL of 0 or less means that the value never expires.
Found record_of(std::string_view text, const std::string& key_field, const std::string& ttl_field);

}  // namespace ashlar::cli::import
