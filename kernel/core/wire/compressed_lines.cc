#include "wire/compressed_lines.h"

#include <lz4.h>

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
    block.resize(static_cast<std::size_t>(LZ4_compressBound(static_cast<int>(plain.size()))));
    const int size = LZ4_compress_default(plain.data(), block.data(), static_cast<int>(plain.size()),
                                          static_cast<int>(block.size()));
    if (size <= 0 || static_cast<std::size_t>(size) >= plain.size() - plain.size() / 8) return {};
    block.resize(static_cast<std::size_t>(size));
    return {block, static_cast<std::uint32_t>(plain.size())};
}

bool decompress_lines(const CompressedLines& compressed, Bytes& decoded, std::vector<ScanLine>& lines) {
    const View block = compressed.block;
    const std::size_t size = compressed.decoded_bytes;
    if (size > decoded_bytes_max || size <= block.size() || size > block.size() * lz4_ratio_max) return false;
    decoded.resize(size);
    const int capacity = static_cast<int>(size);
    if (LZ4_decompress_safe(block.data(), decoded.data(), static_cast<int>(block.size()), capacity) != capacity)
        return false;
    FieldReader reader(decoded, protocol_of_early_writes);
    lines_fields(reader, lines);
    return reader.done();
}

}  // namespace ashlar::wire
