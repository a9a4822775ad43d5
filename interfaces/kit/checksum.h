// Computes the same hashes as kit/hash.h, but with AVX2 for long inputs if the processor supports it.
//
// Only the kernel and the bundled plugins use this header, because they link checksum_avx2.cc. It is not installed, so
// that third-party plugins need nothing but headers. The functions are thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

#include "ashlar/types.h"
#include "kit/checksum_avx2.h"
#include "kit/hash.h"

namespace ashlar::kit {

/// Whether an input of this size should be hashed with AVX2. XXH3 uses vector instructions only above 240 bytes.
inline bool is_for_avx2([[maybe_unused]] std::size_t bytes) {
#ifdef __x86_64__
    return bytes > 240 && __builtin_cpu_supports("avx2");
#else
    return false;
#endif
}

/// Returns the same value as hash64().
inline std::uint64_t checksum(View bytes, std::uint64_t seed = 0) {
    return is_for_avx2(bytes.size()) ? avx2::hash64({bytes.data(), bytes.size()}, seed) : hash64(bytes, seed);
}

/// Returns hash64() of `head` followed by `rest`, without concatenating them.
inline std::uint64_t checksum(View head, View rest, std::uint64_t seed) {
    if (is_for_avx2(head.size() + rest.size()))
        return avx2::hash64({head.data(), head.size()}, {rest.data(), rest.size()}, seed);
    return Hasher(seed).add(head).add(rest).value();
}

/// Returns the same value as hash128().
inline Hash128 checksum128(View bytes, std::uint64_t seed) {
    if (!is_for_avx2(bytes.size())) return hash128(bytes, seed);
    Hash128 out{};
    avx2::hash128({bytes.data(), bytes.size()}, seed, out.low, out.high);
    return out;
}

}  // namespace ashlar::kit
