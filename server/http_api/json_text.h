// Writes JSON strings, and finds the parts of a string that need no escaping. The functions are pure.
#pragma once

#include <string>

#include "ashlar/types.h"

namespace ashlar::server {

/// Returns the length of the longest prefix that is valid UTF-8 without control characters, quotes or backslashes.
std::size_t plain_json_prefix(View text);

/// Appends `text` as a JSON string. Each byte that is not part of valid UTF-8 becomes U+FFFD.
void append_json_string(std::string& out, View text);

/// Appends the member `"NAME":"..."` if the bytes are valid UTF-8, and otherwise `"NAME_base64":"..."`.
void append_bytes_member(std::string& out, View name, View bytes);

}  // namespace ashlar::server
