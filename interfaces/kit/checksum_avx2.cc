#include "kit/checksum_avx2.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace ashlar::kit::avx2 {

std::uint64_t hash64(Input bytes, std::uint64_t seed) {
    return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}

std::uint64_t hash64(Input head, Input rest, std::uint64_t seed) {
    XXH3_state_t state;
    XXH3_INITSTATE(&state);
    XXH3_64bits_reset_withSeed(&state, seed);
    XXH3_64bits_update(&state, head.data, head.size);
    XXH3_64bits_update(&state, rest.data, rest.size);
    return XXH3_64bits_digest(&state);
}

void hash128(Input bytes, std::uint64_t seed, std::uint64_t& low, std::uint64_t& high) {
    const XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.data, bytes.size, seed);
    low = hash.low64;
    high = hash.high64;
}

}  // namespace ashlar::kit::avx2
