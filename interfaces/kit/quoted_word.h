// Quoting for the commands that messages suggest.
#pragma once

#include <string>
#include <string_view>

namespace ashlar::kit {

/// Returns the text as one word of a shell command, in quotes only if it needs them.
inline std::string quoted_word(std::string_view text) {
    constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+./:@%,";
    if (!text.empty() && text.find_first_not_of(plain) == std::string_view::npos) return std::string(text);
    std::string out = "'";
    for (char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
    return out + "'";
}

}  // namespace ashlar::kit
