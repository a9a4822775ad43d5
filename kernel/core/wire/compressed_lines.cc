#include "wire/compressed_lines.h"

#include <lz4.h>

#include <algorithm>

#include "wire/message_fields.h"

namespace ashlar::wire {
namespace {

/// One byte of an LZ4 block decodes to at most this many bytes.
constexpr std::size_t lz4_ratio_max = 255;

}  // namespace

CompressedLines compress_lines(const std::vector<ScanLine>& lines, Bytes& block) {
    FieldSizer sizer(protocol_of_early_writes);
    lines_fields(sizer, lines);
    if (sizer.size() > decoded_bytes_max) return {};
    Bytes plain;
    plain.reserve(sizer.size());
    FieldWriter writer(plain, protocol_of_early_writes);
    lines_fields(writer, lines);
    const int bound = LZ4_compressBound(static_cast<int>(plain.size()));
    block.resize_and_overwrite(static_cast<std::size_t>(bound), [&](char* data, std::size_t) {
        return LZ4_compress_default(plain.data(), data, static_cast<int>(plain.size()), bound);
    });
    if (block.empty() || block.size() >= plain.size() - plain.size() / 8) return {};
    return {block, static_cast<std::uint32_t>(plain.size())};
}

bool decompress_lines(const CompressedLines& compressed, Bytes& decoded, std::vector<ScanLine>& lines) {
    const View block = compressed.block;
    const std::size_t size = compressed.decoded_bytes;
    if (size > decoded_bytes_max || size <= block.size() || size > block.size() * lz4_ratio_max) return false;
    decoded.resize_and_overwrite(size, [&](char* data, std::size_t) {
        return std::max(LZ4_decompress_safe(block.data(), data, static_cast<int>(block.size()), static_cast<int>(size)),
                        0);
    });
    if (decoded.size() != size) return false;
    FieldReader reader(decoded, protocol_of_early_writes);
    lines_fields(reader, lines);
    return reader.done();
}

}  // namespace ashlar::wire
