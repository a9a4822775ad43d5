// The machine's monotonic clock and wall clock, in microseconds. Any thread.
#pragma once

#include <time.h>

#include <cstdint>
#include <string>

#include "ashlar/types.h"

namespace ashlar::host {

inline std::int64_t clock_us(clockid_t clock) {
    timespec time{};
    ::clock_gettime(clock, &time);
    return static_cast<std::int64_t>(time.tv_sec) * 1'000'000 + time.tv_nsec / 1000;
}

inline Instant steady_now() {
    return Instant{clock_us(CLOCK_MONOTONIC)};
}
inline WallTime wall_now() {
    return WallTime{clock_us(CLOCK_REALTIME)};
}

/// Writes a time in UTC, in a format of strftime().
inline std::string utc_text(WallTime at, const char* format) {
    const time_t whole = at.us / 1'000'000;
    tm parts{};
    ::gmtime_r(&whole, &parts);
    char text[32];
    return {text, ::strftime(text, sizeof text, format, &parts)};
}
/// Such as 2026-12-22T09:20:01.604Z.
inline std::string iso_text(WallTime at) {
    return utc_text(at, "%Y-%m-%dT%H:%M:%S.") + std::to_string(1000 + at.us / 1000 % 1000).substr(1) + "Z";
}

}  // namespace ashlar::host
