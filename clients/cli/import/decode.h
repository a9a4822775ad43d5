// Converts text in any encoding to UTF-8, so that the readers need to handle only one form.
//
// Unless the user names the encoding, it is detected from a byte order mark or from the zero bytes that UTF-16 has in
// Latin text. Latin-1 and the Windows code pages cannot be told apart, so the user must name them.
#pragma once

#include <string>

#include "import/lines.h"

namespace ashlar::cli::import {

/// The encoding name that passes all bytes through unchanged.
inline constexpr const char* any_bytes = "binary";
/// The byte order mark in UTF-8.
inline constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";

struct Decoded {
    ByteSource source;
    bool converted = false;         ///< The text was converted, so its size differs from the file's.
    bool has_bare_returns = false;  ///< A carriage return alone ends a line.
    std::string flaw;               ///< The error message if the encoding is unknown.
};
Decoded decoded(ByteSource source, const std::string& encoding);

/// Replaces every carriage return with a line feed.
ByteSource with_line_feeds(ByteSource source);

/// Detects text in a legacy code page such as Latin-1, and returns the number of its first line that is not UTF-8.
/// Returns 0 if all lines are valid. Also returns 0 if some line has valid non-ASCII UTF-8, because the text is then
/// UTF-8 with a few bad lines.
std::uint64_t code_page_line(std::string_view head);
/// Like code_page_line(head), but scans the whole source.
std::uint64_t code_page_line(const ByteSource& source);

/// Wraps a source so that it fails with EUCLEAN if its first non-ASCII character is not valid UTF-8. The ASCII text
/// before that character is delivered, because it reads the same in every encoding. If the character is valid, the rest
/// of the source is passed through without checks.
ByteSource until_code_page(ByteSource source);

/// Returns the encoding that the first bytes identify, or an empty string if UTF-8 is to be assumed.
std::string encoding_of(std::string_view head);

}  // namespace ashlar::cli::import
