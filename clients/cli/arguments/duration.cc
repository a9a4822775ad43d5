#include "arguments/duration.h"

#include <charconv>

namespace ashlar::cli {

std::optional<std::int64_t> parse_number(std::string_view text, std::int64_t first, std::int64_t last) {
    if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
    std::int64_t number = 0;
    const auto [end, bad] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (bad != std::errc{} || end != text.data() + text.size() || number < first || number > last) return std::nullopt;
    return number;
}

std::string no_number(std::string_view text, std::int64_t first, std::int64_t last) {
    return std::string(text) + " is not a whole number from " + std::to_string(first) + " to " + std::to_string(last);
}

std::optional<std::int64_t> parse_milliseconds(std::string_view text) {
    return kit::read_quantity(text, kit::time_units, 1);
}

std::optional<std::int64_t> parse_bytes(std::string_view text) {
    return kit::read_quantity(text, kit::size_units, 1);
}

}  // namespace ashlar::cli
