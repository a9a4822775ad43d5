// Numbers, times and sizes as people type them: "10", "500ms", "1h30m", "7d", "64k", "4 MiB". Pure.
//
// Numbers are decimal, whatever they begin with. Units are those of this command and of ashlard's configuration.
// Nothing is given for anything else, and for what does not fit.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "kit/quantity.h"

namespace ashlar::cli {

/// A whole number from `first` to `last`.
std::optional<std::int64_t> parse_number(std::string_view text, std::int64_t first = 0,
                                         std::int64_t last = std::numeric_limits<std::int64_t>::max());
/// What to say of a text that is none: "x is not a whole number from 1 to 32".
std::string no_number(std::string_view text, std::int64_t first, std::int64_t last);

/// Milliseconds; a bare number is milliseconds.
std::optional<std::int64_t> parse_milliseconds(std::string_view text);

/// k, M and G are 1024 times the one before; a bare number is bytes.
std::optional<std::int64_t> parse_bytes(std::string_view text);

}  // namespace ashlar::cli
