#include "import/more_fields.h"

#include <charconv>
#include <cmath>

#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

/// The year 2001 in seconds and in milliseconds. A number outside these bounds is in some other unit.
constexpr double expiry_least_s = 1e9, expiry_most_s = 1e12;
constexpr std::size_t shown_bytes = 60;

}  // namespace

std::optional<Refusal> join_key(const std::vector<std::string>& parts, std::string_view separator, std::string& key) {
    key = parts.front();
    if (key.empty() && parts.size() > 1) return Refusal{"empty key", ""};
    for (std::size_t i = 1; i < parts.size(); ++i) {
        if (parts[i - 1].find(separator) != std::string::npos)
            return Refusal{
                "a part of the key contains the table's group separator: create the table with another --group-by",
                preview(parts[i - 1], shown_bytes)};
        key.append(separator).append(parts[i]);
    }
    return std::nullopt;
}

void ignore_expiry(Found& found) {
    found.ignores_expiry = true;
    for (Value& value : found.record.values) {
        value.never_expires = true;
        value.expires_us.reset();
    }
}

std::optional<Refusal> set_expiry(std::string_view text, Found& found) {
    if (text.empty()) return std::nullopt;
    double seconds = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
    const auto refusal = [text](const char* reason) { return Refusal{reason, preview(text, shown_bytes)}; };
    if (error != std::errc{} || end != text.data() + text.size() || !std::isfinite(seconds))
        return refusal("the expiry time is not a number of seconds since 1970");
    if (seconds > expiry_most_s)
        return refusal("the expiry time is not in seconds since 1970, but perhaps in milliseconds");
    if (seconds > 0 && seconds < expiry_least_s)
        return refusal("the expiry time looks like a duration: use --ttl-field for a TTL in seconds");
    found.ignores_expiry = seconds > never_s;
    for (Value& value : found.record.values) {
        value.never_expires = seconds <= 0 || seconds > never_s;
        value.expires_us =
            value.never_expires ? std::nullopt : std::optional<std::int64_t>(std::llround(seconds * 1e6));
    }
    return std::nullopt;
}

}  // namespace ashlar::cli::import
