#include "ring/key_groups.h"

#include <charconv>
#include <cstdint>

namespace ashlar::ring {

Separator separator_of(View group_by) {
    if (group_by.size() == 1) return group_by.front();
    if (group_by.size() != 4 || !group_by.starts_with("0x")) return std::nullopt;
    std::uint8_t byte = 0;
    const char* const end = group_by.data() + group_by.size();
    if (std::from_chars(group_by.data() + 2, end, byte, 16).ptr != end) return std::nullopt;
    return static_cast<char>(byte);
}

std::string text_of(char separator) {
    const auto byte = static_cast<std::uint8_t>(separator);
    if (byte > ' ' && byte < 0x7f) return {separator};
    constexpr View digits = "0123456789abcdef";
    return {'0', 'x', digits[byte >> 4], digits[byte & 15]};
}

}  // namespace ashlar::ring
