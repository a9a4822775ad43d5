// What the number of a format says: the version that reads it. So an older program can name the version to use.
//
// A new format of a file, or of a state that nodes agree on, is numbered after the version that first writes it:
// major * 10,000 + minor * 100 + patch, so 300 for 0.3.0. Numbers below 100 are those of 0.1.0.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/result.h"
#include "kit/text.h"

namespace ashlar::kit {

/// "0.3.0": the first release that reads it.
inline std::string release_of(std::uint64_t format) {
    if (format == 500 || format == 700) format += 100;  // these versions were never released
    return text(format / 10'000, ".", format / 100 % 100, ".", format % 100);
}

/// Refuses `what`, whose format is newer than the newest that this program reads.
inline Error newer_format(View what, std::uint64_t found, std::uint64_t newest) {
    const std::string reader =
        found < 100 ? std::string("a later version of Ashlar") : text("Ashlar ", release_of(found), " or later");
    return fail(Code::unsupported, text(what, " has format ", found, ", but this version supports only formats up to ",
                                        newest, ": use ", reader));
}

}  // namespace ashlar::kit
