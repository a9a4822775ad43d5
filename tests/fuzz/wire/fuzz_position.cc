// Fuzzes the decoder of change feed positions, which come from clients. A valid checksum is appended to each input,
// because a hostile client could compute it too.
#include <cstdlib>

#include "features/feed/position.h"
#include "kit/bytes.h"
#include "kit/hash.h"

using namespace ashlar;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    Bytes input(reinterpret_cast<const char*>(data), size);
    kit::Writer(input).u64(kit::hash64(input));
    const auto position = feed::decode_position(input);
    if (!position) return 0;
    const auto again = feed::decode_position(feed::encode_position(*position));
    if (!again || *again != *position) std::abort();
    return 0;
}
