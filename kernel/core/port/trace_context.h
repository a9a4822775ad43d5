// Reads and writes the identifiers of W3C Trace Context.
#pragma once

#include <charconv>
#include <optional>
#include <string>

#include "kit/text.h"
#include "wire/slow_entry.h"

namespace ashlar::port {

struct TraceParent {
    wire::TraceId trace;
    bool is_sampled = false;
};

/// Returns false unless all of `digits` is one hex number.
inline bool read_trace_hex(View digits, std::uint64_t& out) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), out, 16);
    return error == std::errc{} && end == digits.data() + digits.size();
}

/// Reads 32 hex digits, not all of which are 0.
inline std::optional<wire::TraceId> parse_trace_id(View text) {
    wire::TraceId id;
    const bool is_read =
        text.size() == 32 && read_trace_hex(text.substr(0, 16), id.high) && read_trace_hex(text.substr(16), id.low);
    return is_read && id.given() ? std::optional(id) : std::nullopt;
}

/// Reads "VERSION-TRACE-PARENT-FLAGS". Versions after 00 may append further fields.
inline std::optional<TraceParent> parse_traceparent(View text) {
    constexpr std::size_t length = 55;
    if (text.size() < length || text[2] != '-' || text[35] != '-' || text[52] != '-') return std::nullopt;
    std::uint64_t version = 0, parent = 0, flags = 0;
    const auto trace = parse_trace_id(text.substr(3, 32));
    if (!trace || !read_trace_hex(text.substr(0, 2), version) || !read_trace_hex(text.substr(36, 16), parent) ||
        !read_trace_hex(text.substr(53, 2), flags) || version == 0xff || parent == 0)
        return std::nullopt;
    if (text.size() > length && (version == 0 || text[length] != '-')) return std::nullopt;
    return TraceParent{*trace, (flags & 1) != 0};
}

/// Returns 32 hex digits, or an empty string if there is no trace.
inline std::string trace_id_text(const wire::TraceId& id) {
    return id.given() ? kit::hex16(id.high) + kit::hex16(id.low) : std::string();
}

}  // namespace ashlar::port
