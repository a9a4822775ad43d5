// The fields of a JSON object or a CSV row that complete its key or give its expiry time. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "import/record.h"

namespace ashlar::cli::import {

/// A time after the year 2128, such as 9999999999, is a way to say "never", and beyond the longest TTL.
inline constexpr double never_s = 5e9;

struct MoreFields {
    std::vector<std::string> keys = {};  ///< The parts of a compound key that follow the first.
    std::string separator = {};          ///< Joins the parts.
    std::string expires = {};            ///< The field with the expiry time, or empty.
};

/// Joins the parts of a key. Refuses them if different parts could give the same key.
std::optional<Refusal> join_key(const std::vector<std::string>& parts, std::string_view separator, std::string& key);
/// Gives the record's values the expiry time `text`, which is in seconds since 1970. An empty text changes nothing, and
/// 0 or less means that the values never expire.
std::optional<Refusal> set_expiry(std::string_view text, Found& found);
/// Makes the record's values permanent, although the input gives them a TTL or an expiry time.
void ignore_expiry(Found& found);

}  // namespace ashlar::cli::import
