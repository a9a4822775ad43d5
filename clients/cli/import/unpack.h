// Decompresses gzip and zstd input, with any number of members or frames. The format is detected from the first bytes.
#pragma once

#include <functional>
#include <string>

#include "import/lines.h"

namespace ashlar::cli::import {

/// Peeks at up to `most` bytes, which the source will deliver again. `goes_on` is called before each read with the
/// number of bytes so far, and can end the peek early.
std::string look_at(ByteSource& source, std::size_t most, const std::function<bool(std::size_t had)>& goes_on = {});

struct Unpacked {
    ByteSource source;
    bool packed = false;
    std::string flaw;  ///< An error message with advice if the file is not text or uses an unsupported compression.
};
Unpacked unpacked(ByteSource source);

}  // namespace ashlar::cli::import
