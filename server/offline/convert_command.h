// `ashlard --convert-engine NAME`: runs a conversion (engine_conversion.h) with the node's configuration and plugins.
#pragma once

#include <cstdint>

#include "host/config/flags.h"

namespace ashlar::server {

/// Prints the progress to standard error and the result to standard output, and returns the exit code. `seed` is for
/// the engines' random numbers.
int run_convert_command(const host::Flags& flags, std::uint64_t seed);

}  // namespace ashlar::server
