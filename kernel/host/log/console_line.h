// The format of a log line that does not go to the journal.
#pragma once

#include <time.h>

#include <string>

#include "ashlar/host.h"
#include "ashlar/types.h"
#include "kit/text.h"

namespace ashlar::host {

/// Returns a line such as "2026-12-22T10:20:01.604+01:00 warning TEXT\n", in the local time zone.
inline std::string console_line(WallTime at, LogLevel level, View text) {
    const time_t whole = at.us / 1'000'000;
    tm parts{};
    ::localtime_r(&whole, &parts);
    char time[32], zone[8];
    ::strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%S.", &parts);
    ::strftime(zone, sizeof zone, "%z", &parts);
    const char* name = level == LogLevel::debug   ? "debug"
                       : level == LogLevel::warn  ? "warning"
                       : level == LogLevel::error ? "error"
                                                  : "info";
    const std::string milliseconds = std::to_string(1000 + at.us / 1000 % 1000).substr(1);
    return kit::text(View(time), milliseconds, View(zone, 3), ":", View(zone + 3), " ", name, " ", text, "\n");
}

}  // namespace ashlar::host
