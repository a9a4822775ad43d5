#include "follow/share.h"

#include <gtest/gtest.h>

namespace ashlar::cli::follow {
namespace {

TEST(FollowerShare, AcceptsAShareSuchAs3Of8AndRejectsMalformedOrOutOfRangeShares) {
    EXPECT_EQ(Share::parse("3/8")->text(), "3/8");
    EXPECT_TRUE(Share::parse("65536/65536"));
    for (const char* text : {"", "3", "/", "0/8", "9/8", "1/0", "1/65537", "-1/8", "1/2/3", "a/b"})
        EXPECT_FALSE(Share::parse(text)) << text;
}

TEST(FollowerShare, EveryTokenBelongsToExactlyOneShare) {
    for (const std::uint64_t token : {0ul, UINT64_MAX / 3, UINT64_MAX / 3 + 1, 1ul << 63, UINT64_MAX}) {
        for (const std::int32_t count : {1, 2, 3, 7, Share::count_max}) {
            int containing = 0;
            for (std::int32_t number = 1; number <= count; ++number) containing += Share{number, count}.contains(token);
            EXPECT_EQ(containing, 1) << token << " of " << count;
        }
    }
    EXPECT_TRUE((Share{2, 2}.contains(1ul << 63)));
    EXPECT_TRUE((Share{2, 3}.contains(UINT64_MAX / 3))) << "the nodes round each border down";
}

TEST(FollowerShare, AdjacentSharesDoNotOverlapAndAShareContainsBothOfItsHalves) {
    const Share third{3, 8};
    EXPECT_TRUE(third.contains(Share{5, 16}) && third.contains(Share{6, 16}) && third.contains(third));
    EXPECT_FALSE(third.overlaps(Share{4, 16}) || third.overlaps(Share{7, 16}));
    EXPECT_TRUE(third.overlaps(Share{1, 3}));
    EXPECT_FALSE(third.contains(Share{1, 3}) || (Share{1, 3}.contains(third)));
}

TEST(FollowerShare, ComputesTheSameTokensForKeysAsTheNodes) {
    EXPECT_EQ(token_of("cup", "xxh3", ""), 0x0378e9d52ddcc356u);
    EXPECT_EQ(token_of("cup/blue", "xxh3", "/"), 0x0378e9d52ddcc356u);
    EXPECT_EQ(token_of("/cup", "xxh3", "/"), token_of("/cup", "xxh3", ""));
    EXPECT_EQ(token_of("\xff"
                       "a",
                       "key_prefix", ""),
              0xff61000000000000u);
    EXPECT_FALSE(token_of("cup", "custom", ""));
}

}  // namespace
}  // namespace ashlar::cli::follow
