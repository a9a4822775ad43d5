#include "host/config/setting_value.h"

#include <charconv>
#include <limits>
#include <optional>
#include <span>

#include "kit/quantity.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

// A value is written in the first of these units that divides it exactly. The sizes are in bytes and microseconds.
constexpr kit::Unit written_size_units[]{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"", 1}};
constexpr kit::Unit written_time_units[]{
    {"d", 86'400'000'000}, {"h", 3'600'000'000}, {"min", 60'000'000}, {"s", 1'000'000}, {"ms", 1'000}};

Error refused(std::string_view text, std::string_view reason) {
    return fail(Code::invalid_request, kit::text("'", text, "' ", reason));
}

/// Parses a size into bytes or a duration into microseconds. Any duration but 0 needs a unit. A setting may be negative
/// if its range allows that.
bool measure(std::string_view text, SettingType type, std::int64_t& out) {
    const std::int64_t sign = text.starts_with('-') ? -1 : 1;
    if (sign < 0) text.remove_prefix(1);
    const bool is_size = type == SettingType::bytes;
    const bool is_zero = kit::read_quantity(text, {}, 1) == 0;
    const auto number = is_size || is_zero ? kit::read_quantity(text, kit::size_units, 1)
                                           : kit::read_quantity(text, kit::time_units, 0);
    return number && !__builtin_mul_overflow(*number, is_size ? sign : sign * 1000, &out);
}

/// Writes a number in the largest unit that divides it exactly.
std::string written(std::int64_t number, std::span<const kit::Unit> units) {
    if (number == 0) return "0";
    for (const kit::Unit& unit : units) {
        if (number % unit.size != 0) continue;
        return unit.name.empty() ? kit::text(number / unit.size) : kit::text(number / unit.size, " ", unit.name);
    }
    return kit::text(number, " us");
}

std::string limit(SettingType type, std::int64_t number) {
    if (type == SettingType::bytes) return written(number, written_size_units);
    if (type == SettingType::duration) return written(number, written_time_units);
    return kit::text(number);
}

bool is_choice(std::string_view choices, std::string_view text) {
    for (std::size_t at = 0; at <= choices.size();) {
        std::size_t end = std::min(choices.find('|', at), choices.size());
        if (choices.substr(at, end - at) == text) return true;
        at = end + 1;
    }
    return false;
}

bool is_plain(std::string_view text) {
    for (char c : text)
        if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) return false;
    return true;
}

/// As RFC 3629 defines it. Texts are sent to clients that refuse anything else.
bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const auto lead = static_cast<unsigned char>(text.front());
        const std::size_t size = lead < 0x80                   ? 1
                                 : lead >= 0xc2 && lead < 0xe0 ? 2
                                 : lead >= 0xe0 && lead < 0xf0 ? 3
                                 : lead >= 0xf0 && lead < 0xf5 ? 4
                                                               : 0;
        if (size == 0 || size > text.size()) return false;
        for (std::size_t i = 1; i < size; ++i)
            if ((static_cast<unsigned char>(text[i]) & 0xc0) != 0x80) return false;
        const auto second = size > 1 ? static_cast<unsigned char>(text[1]) : 0x80;
        // Overlong, a surrogate, or beyond the last code point.
        if ((lead == 0xe0 && second < 0xa0) || (lead == 0xed && second > 0x9f) || (lead == 0xf0 && second < 0x90) ||
            (lead == 0xf4 && second > 0x8f))
            return false;
        text.remove_prefix(size);
    }
    return true;
}

constexpr std::string_view how_to_write(SettingType type) {
    switch (type) {
        case SettingType::integer:
            return "is not a whole number";
        case SettingType::bytes:
            return "is not a size (write 4096, 4 KiB, 4 MiB or 4 GiB)";
        case SettingType::duration:
            return "is not a duration (write 10 ms, 10 s, 10 min, 10 h or 10 d)";
        case SettingType::text:
            return "contains control characters";
        case SettingType::boolean:
            return "must be true or false";
    }
    return "has a type that this version does not support";
}

/// The minute of the day at "HH:MM".
std::optional<std::uint16_t> minute_of(std::string_view text) {
    if (text.size() != 5 || text[2] != ':') return std::nullopt;
    for (std::size_t i : {0u, 1u, 3u, 4u})
        if (text[i] < '0' || text[i] > '9') return std::nullopt;
    const int hours = (text[0] - '0') * 10 + (text[1] - '0');
    const int minutes = (text[3] - '0') * 10 + (text[4] - '0');
    if (minutes > 59 || hours * 60 + minutes > 24 * 60) return std::nullopt;
    return static_cast<std::uint16_t>(hours * 60 + minutes);
}

}  // namespace

Result<Settings::Value> parse_setting(const SettingSpec& spec, std::string_view text) {
    if (!is_utf8(text))
        return fail(Code::invalid_request, "is not valid UTF-8: save the file as UTF-8, or use only ASCII characters");
    Settings::Value value;
    value.text = std::string(text);
    bool good = false;
    switch (spec.type) {
        case SettingType::integer: {
            auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value.number);
            good = error == std::errc{} && end == text.data() + text.size();
            break;
        }
        case SettingType::bytes:
        case SettingType::duration:
            good = measure(text, spec.type, value.number);
            break;
        case SettingType::boolean:
            value.number = text == "true" ? 1 : 0;
            good = text == "true" || text == "false";
            break;
        case SettingType::text:
            good = is_plain(text);
            break;
    }
    if (!good) return refused(text, how_to_write(spec.type));
    if (spec.type == SettingType::text) {
        if (spec.choices != nullptr && !is_choice(spec.choices, text))
            return refused(text, kit::text("is not one of ", allowed_values(spec)));
    } else if (spec.type != SettingType::boolean && (value.number < spec.min || value.number > spec.max)) {
        return refused(text, kit::text("is out of range: ", allowed_values(spec)));
    }
    return value;
}

std::string allowed_values(const SettingSpec& spec) {
    if (spec.type == SettingType::boolean) return "true, false";
    if (spec.type == SettingType::text) {
        std::string out = spec.choices == nullptr ? "any text" : spec.choices;
        for (std::size_t at = out.find('|'); at != std::string::npos; at = out.find('|', at)) out.replace(at, 1, ", ");
        return out;
    }
    if (spec.max == std::numeric_limits<std::int64_t>::max()) return kit::text("at least ", limit(spec.type, spec.min));
    return kit::text(limit(spec.type, spec.min), " to ", limit(spec.type, spec.max));
}

std::string default_text(SettingType type, std::int64_t number) {
    return type == SettingType::duration && number == seconds(60).us ? "60 s" : limit(type, number);
}

std::string_view type_name(SettingType type) {
    switch (type) {
        case SettingType::integer:
            return "integer";
        case SettingType::bytes:
            return "bytes";
        case SettingType::duration:
            return "duration";
        case SettingType::text:
            return "text";
        case SettingType::boolean:
            return "boolean";
    }
    return "unknown";
}

Result<port::DayWindow> parse_window(std::string_view text) {
    if (text.empty()) return port::DayWindow{};
    std::optional<std::uint16_t> from;
    std::optional<std::uint16_t> through;
    if (text.size() == 11 && text[5] == '-') {
        from = minute_of(text.substr(0, 5));
        through = minute_of(text.substr(6));
    }
    if (!from || !through)
        return fail(Code::invalid_request, kit::text("'", text, "' is not a time window such as 22:00-06:00 (UTC)"));
    if (*from % (24 * 60) == *through % (24 * 60) && !(*from == 0 && *through == 24 * 60))
        return fail(
            Code::invalid_request,
            kit::text("'", text, "' starts and ends at the same time: leave the setting empty for the whole day"));
    port::DayWindow out{*from, *through};
    if (*from == 0 && *through == 24 * 60) out = port::DayWindow{};
    return out;
}

}  // namespace ashlar::host
