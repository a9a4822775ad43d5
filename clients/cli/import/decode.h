// Text in any encoding as UTF-8 with line feeds, so that the readers know one form only.
//
// Without a name the first bytes tell: a byte order mark, or the zero bytes that UTF-16 has between Latin letters.
// Nothing tells Latin-1 from the Windows code pages: such text is to be named.
#pragma once

#include <string>

#include "import/lines.h"

namespace ashlar::cli::import {

/// As it is, without looking.
inline constexpr const char* any_bytes = "binary";

struct Decoded {
    ByteSource source;
    bool converted = false;  ///< it has another number of bytes now
    std::string flaw;        ///< a sentence, for an encoding that nobody knows
};
Decoded decoded(ByteSource source, const std::string& encoding);

/// The first line of a text that is in some code page: what is no UTF-8 there stands beside nothing that is. 0: it is
/// not, and a line that is no UTF-8 is the flaw of that line.
std::uint64_t code_page_line(std::string_view head);
/// The same of all that comes.
std::uint64_t code_page_line(const ByteSource& source);

/// Ends a text with EUCLEAN at its first letter beyond ASCII if that is not UTF-8, whoever has had the lines before it:
/// they are the same in every encoding. Behind one letter that is, other flaws are those of their lines.
ByteSource until_code_page(ByteSource source);

/// The name of the encoding that the first bytes of a text prove; empty: none, so take it for UTF-8.
std::string encoding_of(std::string_view head);

}  // namespace ashlar::cli::import
