// Compressed input as what is in it, told by its first bytes: gzip and zstd, of any number of members or frames.
#pragma once

#include <functional>
#include <string>

#include "import/lines.h"

namespace ashlar::cli::import {

/// The first bytes of a source, `most` or all; the source gives them again.
/// `goes_on` is asked before each read, with the bytes at hand.
std::string look_at(ByteSource& source, std::size_t most, const std::function<bool(std::size_t had)>& goes_on = {});

struct Unpacked {
    ByteSource source;
    bool packed = false;
    std::string flaw;  ///< of a file that holds no text at all, or packed in another way: what it is, and what to do
};
Unpacked unpacked(ByteSource source);

}  // namespace ashlar::cli::import
