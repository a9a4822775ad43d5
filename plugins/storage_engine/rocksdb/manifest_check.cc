#include "manifest_check.h"

#include <bit>
#include <cstdint>

#include "kit/bytes.h"

namespace ashlar::rocks {
namespace {

/// A record has a checksum (4 bytes), a length (2), a type (1) and a payload, and never crosses the end of a block.
constexpr std::size_t log_block_bytes = 32768, record_header_bytes = 7;

/// CRC-32C, masked the way RocksDB stores it. The library does not export this function.
std::uint32_t masked_crc32c(View bytes) {
    std::uint32_t crc = ~0u;
    for (const char byte : bytes) {
        crc ^= static_cast<std::uint8_t>(byte);
        for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ (0x82f63b78u & -(crc & 1));
    }
    return std::rotr(~crc, 15) + 0xa282ead8u;
}

}  // namespace

bool are_records_intact(View bytes) {
    for (std::size_t at = 0; at < bytes.size();) {
        if (const std::size_t left = log_block_bytes - at % log_block_bytes; left < record_header_bytes) {
            at += left;
            continue;
        }
        kit::Reader header(bytes.substr(at, record_header_bytes));
        const std::uint32_t checksum = header.u32();
        std::size_t length = header.u8();
        length |= std::size_t{header.u8()} << 8;
        const std::size_t end = at + record_header_bytes + length;
        if (end > bytes.size() || masked_crc32c(bytes.substr(at + record_header_bytes - 1, length + 1)) != checksum)
            return false;
        at = end;
    }
    return true;
}

}  // namespace ashlar::rocks
