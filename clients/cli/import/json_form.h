// Converts a JSON object from an import file into a record.
#pragma once

#include <string>
#include <string_view>

#include "import/more_fields.h"
#include "import/record.h"

namespace ashlar::cli::import {

/// Converts the JSON object `text` into a record. An empty `key_field` selects the export format. `ttl_field`, unless
/// empty, names the member that holds the TTL in seconds, where 0 or less means that the value never expires. An
/// item of a DynamoDB export is first converted to plain JSON.
Found record_of(std::string_view text, const std::string& key_field, const std::string& ttl_field,
                const MoreFields& more);

}  // namespace ashlar::cli::import
