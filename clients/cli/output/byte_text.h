// Bytes as text and back: hex, base64, UTF-8, the escaped form shown to people. Pure.
//
// Decoders give nothing for anything but the whole, valid form, so that a mistyped key is never another key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kit/byte_encoding.h"
#include "kit/text.h"

#include "kit/quoted_word.h"

namespace ashlar::cli {

/// Both cases; an odd number of digits or any other sign: nothing.
std::optional<std::string> from_hex(std::string_view text);

using kit::from_base64;
using kit::is_utf8;
using kit::to_base64;

/// One line for a person or a line-wise tool: valid UTF-8 as it is; control signs, backslash and other bytes as
/// \n \t \\ \xNN. The result is unambiguous, and harmless to a terminal.
std::string escape(std::string_view bytes);

/// escape() of at most `most` bytes, with "..." when something was left out.
std::string preview(std::string_view bytes, std::size_t most);

/// Without blanks around it.
std::string_view trimmed(std::string_view text);

using kit::quoted_word;

/// 2024-02-29T12:30:00.000001Z from microseconds since 1970.
std::string utc_time(std::int64_t microseconds);
/// 1234567 as "1,234,567": for people only.
std::string grouped(std::int64_t number);
/// Returns "1 node" or "2 nodes".
std::string counted(std::size_t number, std::string_view noun);
/// Returns "a, b and c" if `last_joint` is " and ".
std::string in_sentence(const std::vector<std::string>& words, const char* last_joint);
/// Of millionths: "33.3 %".
std::string percent(std::int32_t ppm);
/// 1536 as "1.5 KiB".
std::string byte_size(double bytes);

/// What a dot says: who wrote, in which of its lives, and the how many-th of its writes that was. Empty parts where
/// the text is no dot.
struct DotParts {
    std::string node;  ///< 16 hex digits
    std::string incarnation;
    std::string counter;
};
DotParts parts_of(const std::string& dot);

}  // namespace ashlar::cli
