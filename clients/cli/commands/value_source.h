// The value of a put: from the command line, a file or standard input, bounded so that a mistake costs no memory.
#pragma once

#include <string>

#include "common/result.h"

namespace ashlar::cli {

/// Where a value comes from.
struct Source {
    enum class Kind { argument, file, standard_input };
    Kind kind = Kind::standard_input;
    std::string text;  ///< the value itself, or the file's name
};

/// No node accepts more in one frame; the limit on entries is far below it.
inline constexpr std::size_t value_bytes_max = 64 * 1024 * 1024;

Result<std::string> read_value(const Source& source);

}  // namespace ashlar::cli
