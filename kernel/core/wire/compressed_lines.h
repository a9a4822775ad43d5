// Compresses the entries of a FetchResponse, and restores them. Any thread may call these functions.
#pragma once

#include <cstdint>
#include <vector>

#include "kit/bytes.h"
#include "wire/message.h"

namespace ashlar::wire {

/// The largest encoding of a list of entries that may be compressed, and so the most that a receiver allocates for it.
inline constexpr std::size_t decoded_bytes_max = 2 << 20;

/// Stores the compressed entries in `block`, and returns a view of it. Its block is empty if the entries are too large,
/// or if compressing them would save less than an eighth.
CompressedLines compress_lines(const std::vector<ScanLine>& lines, Bytes& block);

/// Returns false if the block is damaged or its stated size is wrong. The views in `lines` point into `decoded`.
bool decompress_lines(const CompressedLines& compressed, Bytes& decoded, std::vector<ScanLine>& lines);

}  // namespace ashlar::wire
