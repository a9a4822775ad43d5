// XXH3 compiled for AVX2. Call it through kit/checksum.h, which first checks that the processor supports AVX2.
//
// The interface uses only plain types. The linker keeps one copy of each inline function of the standard library for
// the whole program, and might otherwise keep the copy that was compiled for AVX2.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ashlar::kit::avx2 {

struct Input {
    const char* data;
    std::size_t size;
};

std::uint64_t hash64(Input bytes, std::uint64_t seed);
std::uint64_t hash64(Input head, Input rest, std::uint64_t seed);
void hash128(Input bytes, std::uint64_t seed, std::uint64_t& low, std::uint64_t& high);

}  // namespace ashlar::kit::avx2
