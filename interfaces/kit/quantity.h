// Parses and formats numbers with units as users type them: "10", "500ms", "1h30m" or "4 MiB".
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace ashlar::kit {

struct Unit {
    std::string_view name;
    std::int64_t size;
};

/// The units of time, in milliseconds.
inline constexpr Unit time_units[] = {{"ms", 1},        {"s", 1000},       {"min", 60'000},   {"m", 60'000},
                                      {"h", 3'600'000}, {"d", 86'400'000}, {"w", 604'800'000}};

/// The units of size, in bytes.
inline constexpr Unit size_units[] = {{"B", 1},          {"k", 1 << 10},    {"K", 1 << 10},   {"KB", 1 << 10},
                                      {"KiB", 1 << 10},  {"M", 1 << 20},    {"MB", 1 << 20},  {"MiB", 1 << 20},
                                      {"G", 1 << 30},    {"GB", 1 << 30},   {"GiB", 1 << 30}, {"T", 1LL << 40},
                                      {"TB", 1LL << 40}, {"TiB", 1LL << 40}};

/// Parses one number, or several with decreasing units as in 1h30m. `bare` is the unit size of a number that has no
/// unit, or 0 if a unit is required. Returns nothing if the text is malformed or the result overflows.
inline std::optional<std::int64_t> read_quantity(std::string_view text, std::span<const Unit> units,
                                                 std::int64_t bare) {
    constexpr std::int64_t none = std::numeric_limits<std::int64_t>::max();
    const auto skip_spaces = [&text] { text.remove_prefix(std::min(text.find_first_not_of(' '), text.size())); };
    std::int64_t sum = 0, before = none;
    do {
        std::int64_t number = 0, part = 0;
        const auto [end, bad] = std::from_chars(text.data(), text.data() + text.size(), number);
        if (bad != std::errc{} || text.front() == '-') return std::nullopt;
        text.remove_prefix(static_cast<std::size_t>(end - text.data()));
        skip_spaces();
        const std::string_view name = text.substr(0, text.find_first_of("0123456789 "));
        text.remove_prefix(name.size());
        skip_spaces();
        std::int64_t size = name.empty() && text.empty() && before == none ? bare : 0;
        for (const Unit& unit : units)
            if (unit.name == name) size = unit.size;
        if (size == 0 || size >= before || __builtin_mul_overflow(number, size, &part) ||
            __builtin_add_overflow(sum, part, &sum))
            return std::nullopt;
        before = size;
    } while (!text.empty());
    return sum;
}

/// Parses a duration, in which a number without a unit means seconds. A fraction of a second is rejected, not rounded.
inline std::optional<std::int64_t> read_seconds(std::string_view text) {
    const auto ms = read_quantity(text, time_units, 1000);
    if (!ms || *ms % 1000 != 0) return std::nullopt;
    return *ms / 1000;
}

/// Formats a number of seconds, for example 5400 as "1h30m".
inline std::string written_seconds(std::int64_t seconds) {
    std::string out;
    for (const auto& [name, size] : {Unit{"d", 86'400}, Unit{"h", 3600}, Unit{"m", 60}, Unit{"s", 1}}) {
        if (seconds / size != 0) out += std::to_string(seconds / size) + std::string(name);
        seconds %= size;
    }
    return out.empty() ? "0s" : out;
}

/// Formats a duration for people, with less precision the longer it is: "90 s", "5 min", "2 h 10 min" or "3 days". The
/// result is rounded down. Durations of fewer than `minutes_from` seconds are shown in seconds.
inline std::string approximate_seconds(std::int64_t seconds, std::int64_t minutes_from = 120) {
    if (seconds < minutes_from) return std::to_string(seconds) + " s";
    if (seconds < 7200) return std::to_string(seconds / 60) + " min";
    if (seconds < 172'800) return std::to_string(seconds / 3600) + " h " + std::to_string(seconds % 3600 / 60) + " min";
    return std::to_string(seconds / 86'400) + " days";
}

/// Formats a number of tenths, for example 15 tenths of "s" as "1.5 s".
inline std::string written_tenths(std::int64_t tenths, std::string_view unit) {
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " " + std::string(unit);
}

}  // namespace ashlar::kit
