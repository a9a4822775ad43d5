// Translates the library's faults into messages and exit codes.
#pragma once

#include "connection/library.h"

namespace ashlar::cli {

/// Whether a server that says this will say the same to every other request: an import stops at it.
bool is_lasting(std::int32_t error_code);

Failure failure_of(const Fault& fault);

}  // namespace ashlar::cli
