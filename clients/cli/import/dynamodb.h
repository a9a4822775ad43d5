// Reads a DynamoDB table's export to S3: finds its data files, and converts its items to plain JSON.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json/fwd.hpp>

#include "common/result.h"
#include "import/record.h"

namespace ashlar::cli::import {

/// Returns the data files of the export in `directory`, which may also be its subdirectory `data`. Fails if there are
/// none, or if one that the manifest lists is missing.
Result<std::vector<std::string>> dynamodb_files(const std::string& directory);

/// Returns the attributes if the object has the form {"Item": {...}}, and otherwise nullptr.
const boost::json::object* dynamodb_item(const boost::json::object& object);
/// Returns the reason if the object is some other output of DynamoDB, which cannot be imported.
std::optional<Refusal> other_dynamodb_output(const boost::json::object& object);
/// Appends the attributes to `out` as a JSON object without types. Numbers keep all their digits, binary values stay
/// in base64, and sets become arrays. Returns false if an attribute is malformed.
bool append_plain_item(const boost::json::object& attributes, std::string& out);

}  // namespace ashlar::cli::import
