// Reads a DynamoDB table's export to S3: finds its data files, and converts its items to plain JSON.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json/fwd.hpp>

#include "common/result.h"
#include "import/record.h"

namespace ashlar::cli::import {

struct DataFile {
    std::string path;
    std::optional<std::uint64_t> items = {};  ///< The number of items according to the manifest.
};

/// Returns the data files of the export in `directory`, which may also be its subdirectory `data`. Fails if there are
/// none, if one that the manifest lists is missing, or if the manifest lists fewer items than the summary.
Result<std::vector<DataFile>> dynamodb_files(const std::string& directory);

/// Whether a file that begins with these bytes is in DynamoDB's other export format, Amazon Ion.
bool is_ion(std::string_view head);
Failure ion_export(const std::string& path);

/// Returns the attributes if the object has the form {"Item": {...}}, and otherwise nullptr.
const boost::json::object* dynamodb_item(const boost::json::object& object);
/// Returns the reason if the object is some other output of DynamoDB, which cannot be imported.
std::optional<Refusal> other_dynamodb_output(const boost::json::object& object);
/// Appends the attributes to `out` as a JSON object without types. Numbers keep all their digits, binary values stay
/// in base64, and sets become arrays. Returns false if an attribute is malformed.
bool append_plain_item(const boost::json::object& attributes, std::string& out);

}  // namespace ashlar::cli::import
