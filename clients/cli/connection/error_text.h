// Translates the library's faults into messages and exit codes.
#pragma once

#include <string_view>

#include "connection/library.h"

namespace ashlar::cli {

/// "unavailable", "timed_out" ...: the glossary's word for an ERROR_*.
std::string_view error_name(std::int32_t error_code);

/// Whether a server that says this will say the same to every other request: an import stops at it.
bool is_lasting(std::int32_t error_code);

Failure refused(const thrift::StoreError& error);
Failure failure_of(const Fault& fault);

}  // namespace ashlar::cli
