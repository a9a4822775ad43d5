// What autoscale remembers, as a text that nodes keep for the next one. Pure.
//
// Its own clock begins anew with its machine, so the text has the time of day. Both clocks are in seconds.
#pragma once

#include <cstdint>
#include <string>

#include "autoscale/ordered_machines.h"

namespace ashlar::cli::autoscale {

/// Empty where there is nothing to remember. Commands that still run are left out: they end with this autoscale, and
/// the next one runs them again.
std::string memory_text(const Memory& memory, std::int64_t now, std::int64_t time_of_day);
/// Lines that cannot be read, such as those of a later version, are passed over.
Memory memory_of(const std::string& text, std::int64_t now, std::int64_t time_of_day);

}  // namespace ashlar::cli::autoscale
