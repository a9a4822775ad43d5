// Tests the compression of the pages that anti-entropy fetches.
#include <gtest/gtest.h>

#include "base/seeded_random.h"
#include "wire/codec.h"
#include "wire/compressed_lines.h"

namespace ashlar::wire {
namespace {

const Bytes repetitive(5'000, 'x');
const std::vector<ScanLine> two_lines{{1, "first", repetitive}, {~Token{0}, "", "an entry"}};

bool decompresses(const CompressedLines& compressed) {
    Bytes decoded;
    std::vector<ScanLine> lines;
    return decompress_lines(compressed, decoded, lines);
}

TEST(CompressedLines, SurviveARoundTripInAResponse) {
    Bytes block, encoded, decoded;
    FetchResponse sent;
    sent.compressed = compress_lines(two_lines, block);
    encode(sent, encoded);
    EXPECT_LT(encoded.size(), 200u);
    Message received;
    ASSERT_TRUE(decode(encoded, received));
    std::vector<ScanLine> lines;
    ASSERT_TRUE(decompress_lines(std::get<FetchResponse>(received).compressed, decoded, lines));
    ASSERT_EQ(lines.size(), 2u);
    for (std::size_t i = 0; i < 2; ++i)
        EXPECT_EQ(std::tie(lines[i].token, lines[i].key, lines[i].entry),
                  std::tie(two_lines[i].token, two_lines[i].key, two_lines[i].entry));

    encoded.clear();
    encode(FetchResponse{}, encoded, protocol_min);
    ASSERT_TRUE(decode(encoded, received, protocol_min));
    EXPECT_EQ(std::get<FetchResponse>(received).compressed.block, "") << "a reused message keeps nothing";
}

TEST(CompressedLines, EntriesThatAreRandomOrTooLargeStayUncompressed) {
    base::SeededRandom random(1);
    Bytes noise, block;
    while (noise.size() < 5'000) noise.push_back(static_cast<char>(random.next()));
    const Bytes large(decoded_bytes_max, 'x');
    EXPECT_EQ(compress_lines({{1, "key", noise}}, block).block, "");
    EXPECT_EQ(compress_lines({{1, "key", large}}, block).block, "");
    EXPECT_EQ(compress_lines({}, block).block, "");
}

TEST(CompressedLines, ATruncatedBlockOrAWrongSizeIsRejected) {
    Bytes block;
    const CompressedLines whole = compress_lines(two_lines, block);
    for (std::size_t size = 0; size < block.size(); ++size)
        EXPECT_FALSE(decompresses({whole.block.substr(0, size), whole.decoded_bytes})) << size;
    for (const std::uint32_t size : {0u, whole.decoded_bytes - 1, whole.decoded_bytes + 1})
        EXPECT_FALSE(decompresses({whole.block, size})) << size;
}

TEST(CompressedLines, NothingIsAllocatedForASizeThatTheBlockCannotHave) {
    const Bytes long_block(1 << 20, 'x');
    for (const CompressedLines claimed : {CompressedLines{"short", 1 << 20}, {long_block, decoded_bytes_max + 1}}) {
        Bytes decoded;
        std::vector<ScanLine> lines;
        EXPECT_FALSE(decompress_lines(claimed, decoded, lines));
        EXPECT_EQ(decoded.capacity(), Bytes().capacity());
    }
}

}  // namespace
}  // namespace ashlar::wire
