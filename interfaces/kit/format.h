// Format numbers encode release versions, so that a program that meets a newer format can name the release to use.
//
// A new format of a file or of the cluster metadata is numbered after the release that first writes it, as
// major * 10,000 + minor * 100 + patch. For example, 300 is 0.3.0. Numbers below 100 belong to 0.1.0.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/result.h"
#include "kit/text.h"

namespace ashlar::kit {

/// Returns the first release that reads a format, such as "0.3.0".
inline std::string release_of(std::uint64_t format) {
    if (format == 500 || format == 700) format += 100;  // These versions were never released.
    return text(format / 10'000, ".", format / 100 % 100, ".", format % 100);
}

/// Returns the error for `what`, whose format is newer than the newest that this program reads.
inline Error newer_format(View what, std::uint64_t found, std::uint64_t newest) {
    const std::string reader =
        found < 100 ? std::string("a later version of Ashlar") : text("Ashlar ", release_of(found), " or later");
    return fail(Code::unsupported, text(what, " has format ", found, ", but this version supports only formats up to ",
                                        newest, ": use ", reader));
}

}  // namespace ashlar::kit
