#include "kit/checksum.h"

#include <gtest/gtest.h>

namespace ashlar::kit {
namespace {

// Files and frames that were written on one processor may be read on a different kind.
TEST(Checksum, IsTheSameWithAvx2AsWithout) {
    if (!is_for_avx2(1000)) GTEST_SKIP() << "this processor has no AVX2";
    Bytes all;
    while (all.size() < 70'000)
        all.push_back(static_cast<char>(hash64(View(all).substr(all.size() / 64 * 64), all.size())));
    for (std::size_t size = 0; size < 66'000; size += size < 2200 ? 1 : 997) {
        const View bytes = View(all).substr(size % 33, size);
        for (const std::uint64_t seed : {std::uint64_t{0}, std::uint64_t{0x9e3779b97f4a7c15}}) {
            ASSERT_EQ(checksum(bytes, seed), hash64(bytes, seed)) << size;
            ASSERT_EQ(checksum128(bytes, seed).low, hash128(bytes, seed).low) << size;
            ASSERT_EQ(checksum128(bytes, seed).high, hash128(bytes, seed).high) << size;
            for (const std::size_t cut : {std::size_t{0}, size / 3, size})
                ASSERT_EQ(checksum(bytes.substr(0, cut), bytes.substr(cut), seed), hash64(bytes, seed)) << size;
        }
    }
}

}  // namespace
}  // namespace ashlar::kit
