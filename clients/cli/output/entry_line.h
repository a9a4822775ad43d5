// Formats an entry as a line of an export, which import reads back (docs/import_export.md).
#pragma once

#include <string>

#include <boost/json.hpp>

#include "ashlar_types.h"

namespace ashlar::cli {

/// `settings` is given for the first line of a file. A value without a kind is written as a plain value. An entry
/// without values, which only a change feed has, is marked as removed.
std::string entry_line(const thrift::ScanEntry& entry, const boost::json::object* settings = nullptr);

}  // namespace ashlar::cli
