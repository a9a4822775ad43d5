// Reads fields from the JSON body of a console request. A field that is missing or has another type reads as empty or
// false.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>

#include "ashlar/types.h"

namespace ashlar::server {

inline std::string asked_text(const boost::json::object& asked, const char* name) {
    const boost::json::value* found = asked.if_contains(name);
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

inline bool asked_flag(const boost::json::object& asked, const char* name) {
    const boost::json::value* found = asked.if_contains(name);
    return found != nullptr && found->is_bool() && found->get_bool();
}

/// Decodes a string of two hex digits per byte. Returns nothing if the text is invalid.
inline std::optional<std::string> from_hex(View text) {
    std::string out;
    if (text.size() % 2 != 0) return std::nullopt;
    const auto digit = [](char c) {
        return c >= '0' && c <= '9'   ? c - '0'
               : c >= 'a' && c <= 'f' ? c - 'a' + 10
               : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                      : -1;
    };
    for (std::size_t i = 0; i < text.size(); i += 2) {
        if (digit(text[i]) < 0 || digit(text[i + 1]) < 0) return std::nullopt;
        out.push_back(static_cast<char>(digit(text[i]) * 16 + digit(text[i + 1])));
    }
    return out;
}

}  // namespace ashlar::server
