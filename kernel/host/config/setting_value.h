// Parses a setting as an operator writes it, and checks it against its schema.
//
// Pure; any thread. Fails with invalid_request; the reason names the value, what is allowed and how to write it. The
// caller adds the place (file and line) and the name of the setting.
#pragma once

#include <string>
#include <string_view>

#include "ashlar/result.h"
#include "ashlar/settings.h"
#include "port/day_window.h"

namespace ashlar::host {

Result<Settings::Value> parse_setting(const SettingSpec& spec, std::string_view text);

/// "HH:MM-HH:MM", 00:00 to 24:00; empty: always. Two equal times are refused as ambiguous.
Result<port::DayWindow> parse_window(std::string_view text);

/// The allowed values for the manual, such as "1 KiB to 64 GiB" or "always, interval, never".
std::string allowed_values(const SettingSpec& spec);

/// A number, bytes or microseconds as the manual writes a default, such as "64 MiB" or "60 s".
std::string default_text(SettingType type, std::int64_t number);

/// "integer", "bytes", "duration", "text", "boolean"
std::string_view type_name(SettingType type);

}  // namespace ashlar::host
