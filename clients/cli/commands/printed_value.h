// Prints one value on standard output.
#pragma once

#include <string>

#include "connection/session.h"

namespace ashlar::cli {

/// Prints the raw bytes, except that on a terminal a binary value is escaped, so that it cannot control the terminal.
void print_value(const std::string& value, Session& session);

}  // namespace ashlar::cli
