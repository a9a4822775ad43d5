// Quotes names from certificates and requests, so that they cannot alter the message or the terminal that shows them.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace ashlar::kit {

struct InvisibleControl {
    std::uint32_t point = 0;
    std::size_t bytes = 0;  ///< The length in UTF-8, or 0 if there is no such character.
};

/// Returns the first character of `text` if it is an invisible control beyond ASCII: a C1 control, a line or paragraph
/// separator, a bidirectional control or a zero-width space. Joiners are excluded, because ordinary text needs them.
inline InvisibleControl invisible_control(std::string_view text) {
    const auto byte = [text](std::size_t at) -> std::uint32_t {
        return at < text.size() ? static_cast<unsigned char>(text[at]) : 0;
    };
    const auto continues = [&](std::size_t at) { return (byte(at) & 0xc0) == 0x80; };
    InvisibleControl out;
    if ((byte(0) & 0xe0) == 0xc0 && continues(1))
        out = {(byte(0) & 0x1f) << 6 | (byte(1) & 0x3f), 2};
    else if ((byte(0) & 0xf0) == 0xe0 && continues(1) && continues(2))
        out = {(byte(0) & 0x0f) << 12 | (byte(1) & 0x3f) << 6 | (byte(2) & 0x3f), 3};
    const auto is_in = [&out](std::uint32_t first, std::uint32_t last) {
        return first <= out.point && out.point <= last;
    };
    const bool is_control = is_in(0x80, 0x9f) || out.point == 0x61c || out.point == 0x200b || is_in(0x200e, 0x200f) ||
                            is_in(0x2028, 0x202e) || is_in(0x2060, 0x2069) || out.point == 0xfeff;
    return is_control ? out : InvisibleControl{};
}

/// Replaces invisible controls with \uXXXX. Applied to serialised JSON, this does not change the data.
inline std::string escape_invisible(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    for (std::size_t at = 0; at < text.size();) {
        const InvisibleControl control = invisible_control(text.substr(at));
        if (control.bytes == 0) {
            out += text[at++];
            continue;
        }
        out += "\\u";
        for (int shift = 12; shift >= 0; shift -= 4) out += "0123456789abcdef"[control.point >> shift & 15];
        at += control.bytes;
    }
    return out;
}

/// Returns the name in single quotes, with quotes, backslashes and invisible controls escaped.
inline std::string quoted_name(std::string_view name) {
    std::string out = "'";
    for (const char c : name) {
        if (c == '\'' || c == '\\') out += '\\';
        out += c;
    }
    return escape_invisible(out + "'");
}

/// Returns the name between the first and the last quote of a text such as "node 'n1' from 10.0.0.4", or an empty
/// string if there is none. It reverses quoted_name(), and also reads the unescaped names that earlier releases wrote
/// into the cluster's change history.
inline std::string unquoted_name(std::string_view text) {
    const std::size_t first = text.find('\''), last = text.rfind('\'');
    if (first == last) return {};
    text = text.substr(first + 1, last - first - 1);
    std::string out;
    while (!text.empty()) {
        std::uint32_t point = 0;
        if (text.starts_with("\\u") && text.size() >= 6 &&
            std::from_chars(text.data() + 2, text.data() + 6, point, 16).ptr == text.data() + 6 && point >= 0x80) {
            if (point >= 0x800) out += static_cast<char>(0xe0 | point >> 12);
            out += static_cast<char>(point >= 0x800 ? 0x80 | (point >> 6 & 0x3f) : 0xc0 | point >> 6);
            out += static_cast<char>(0x80 | (point & 0x3f));
            text.remove_prefix(6);
            continue;
        }
        if (text.starts_with("\\\\") || text.starts_with("\\'")) text.remove_prefix(1);
        out += text.front();
        text.remove_prefix(1);
    }
    return out;
}

}  // namespace ashlar::kit
