// Formats an entry as a line of an export, which import reads back (docs/import_export.md).
#pragma once

#include <string>

#include <boost/json.hpp>

#include "ashlar_types.h"

namespace ashlar::cli {

/// Formats one entry. Pass the table's `settings` for the first line of a file only. An entry without values, which
/// only a change feed has, is marked as removed. A value that names no kind is written as a plain value.
std::string entry_line(const thrift::ScanEntry& entry, const boost::json::object* settings = nullptr);

}  // namespace ashlar::cli
