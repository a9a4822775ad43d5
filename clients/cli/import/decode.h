// Converts text in any encoding to UTF-8 with line feeds, so that the readers need to handle only one form.
//
// Unless the user names the encoding, it is detected from a byte order mark or from the zero bytes that UTF-16 has in
// Latin text. Latin-1 and the Windows code pages cannot be told apart, so the user must name them.
#pragma once

#include <string>

#include "import/lines.h"

namespace ashlar::cli::import {

/// The encoding name that passes all bytes through unchanged.
inline constexpr const char* any_bytes = "binary";

struct Decoded {
    ByteSource source;
    bool converted = false;  ///< The text was converted, so its size differs from the file's.
    std::string flaw;        ///< The error message if the encoding is unknown.
};
Decoded decoded(ByteSource source, const std::string& encoding);

/// If the text seems to use a legacy code page, because it has invalid UTF-8 and no line of valid non-ASCII UTF-8,
/// returns the number of the first invalid line. Otherwise returns 0, and an invalid line is an error of that line
/// only.
std::uint64_t code_page_line(std::string_view head);
/// Applies the same test to the whole source.
std::uint64_t code_page_line(const ByteSource& source);

/// Wraps a source so that it fails with EUCLEAN if its first non-ASCII character is not valid UTF-8. The text before
/// that is the same in every encoding, and may be imported. After one valid character, everything is passed through.
ByteSource until_code_page(ByteSource source);

/// Returns the encoding that the first bytes identify, or an empty string if UTF-8 is to be assumed.
std::string encoding_of(std::string_view head);

}  // namespace ashlar::cli::import
