// Parses numbers, durations and sizes as people type them: "10", "500ms", "1h30m", "7d", "64k", "4 MiB".
//
// Numbers are decimal, even with a leading zero. Each parser returns nothing if the text is invalid or out of range.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "kit/quantity.h"

namespace ashlar::cli {

/// Parses a whole number from `first` to `last`.
std::optional<std::int64_t> parse_number(std::string_view text, std::int64_t first = 0,
                                         std::int64_t last = std::numeric_limits<std::int64_t>::max());
/// Returns the message for an invalid number, such as "x is not a whole number from 1 to 32".
std::string no_number(std::string_view text, std::int64_t first, std::int64_t last);

/// Parses a duration into milliseconds. A number without a unit is in milliseconds.
std::optional<std::int64_t> parse_milliseconds(std::string_view text);

/// Parses a size. The units k, M and G are powers of 1024, and a number without a unit is in bytes.
std::optional<std::int64_t> parse_bytes(std::string_view text);

}  // namespace ashlar::cli
