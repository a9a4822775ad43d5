// Tests which part of a key determines its token in a table with key groups, and which keys and tokens a scan reads.
#include "request/scan/key_window.h"

#include <gtest/gtest.h>

#include "test_parts.h"

namespace ashlar::request {
namespace {

using namespace std::string_view_literals;

/// A partitioner that keeps keys in order by using the first byte of a key as its token.
class ByFirstByte final : public Partitioner {
public:
    Token token(View key) const noexcept override { return static_cast<unsigned char>(key.front()); }
    Result<Ring> plan(const PlanRequest&) const noexcept override { return Ring{}; }
};

port::Request bounded(View prefix, View from = {}, View to = {}) {
    port::Request out;
    out.prefix = prefix;
    out.from_key = from;
    out.to_key = to;
    return out;
}
KeyWindow in_groups(View prefix, View from = {}, View to = {}) {
    return window_of(bounded(prefix, from, to), test::EightClaims(), false, '/');
}
KeyWindow in_order(View prefix, View from = {}, View to = {}) {
    return window_of(bounded(prefix, from, to), ByFirstByte(), true, std::nullopt);
}

TEST(KeyGroups, ThePartBeforeTheFirstSeparatorDeterminesTheToken) {
    EXPECT_EQ(ring::placing_part("ann/2026/12", '/'), "ann");
    EXPECT_EQ(ring::placing_part("ann/", '/'), "ann");
    EXPECT_EQ(ring::placing_part("ann", '/'), "ann");
    EXPECT_EQ(ring::placing_part("/ann/cart", '/'), "/ann/cart");
    EXPECT_EQ(ring::placing_part("ann\0cart"sv, '\0'), "ann");
    EXPECT_EQ(ring::placing_part("ann/cart", std::nullopt), "ann/cart");
}

TEST(KeyGroups, EverySeparatorSurvivesFormattingAndParsingAndInvalidTextIsRejected) {
    for (int byte = 0; byte < 256; ++byte)
        EXPECT_EQ(ring::separator_of(ring::text_of(static_cast<char>(byte))), static_cast<char>(byte));
    EXPECT_EQ(ring::text_of(*ring::separator_of("0x2F")), "/");
    EXPECT_EQ(ring::text_of(' '), "0x20");
    for (const View none : {"", "//", "0x", "0x0", "0xg0", "0x0g", "0x-1", "0x100", "\xc3\xa4"})
        EXPECT_FALSE(ring::separator_of(none)) << none;
}

TEST(ScanKeyRange, AScanWithinOneKeyGroupReadsOnlyThatGroupsToken) {
    const TokenRange ann{kit::hash64("ann"), kit::hash64("ann")};
    for (const KeyWindow& keys : {in_groups("ann/"), in_groups("ann/2026-"), in_groups("", "ann/a", "ann/b"),
                                  in_groups("ann/", "a", "b"), in_groups("", "ann/a", "ann0")}) {
        EXPECT_TRUE(keys.is_list) << keys.low;
        EXPECT_EQ(keys.tokens, ann) << keys.low;
    }
}

TEST(ScanKeyRange, AScanThatMaySpanSeveralKeyGroupsReadsTheWholeTable) {
    for (const KeyWindow& keys : {in_groups(""), in_groups("ann"), in_groups("/ann/"), in_groups("", "ann/a"),
                                  in_groups("", "ann/a", "ann1"), in_groups("", "", "ann/b")}) {
        EXPECT_FALSE(keys.is_list) << keys.low;
        EXPECT_EQ(keys.tokens, TokenRange{}) << keys.low;
    }
    EXPECT_TRUE(in_groups("ann").holds("anna/1"));
    EXPECT_FALSE(in_groups("ann").holds("ano"));
}

TEST(ScanKeyRange, WithAnOrderedPartitionerAScanReadsOnlyTheTokensBetweenItsBounds) {
    EXPECT_EQ(in_order("cart:").tokens, (TokenRange{'c', 'c'}));
    EXPECT_EQ(in_order("", "c", "f").tokens, (TokenRange{'c', 'f'}));
    EXPECT_EQ(in_order("", "", "f").tokens, (TokenRange{0, 'f'}));
    EXPECT_EQ(in_order("\xff\xff").tokens, (TokenRange{0xff, ~Token{0}}));
    EXPECT_TRUE(in_order("\xff\xff").holds("\xff\xff\xff"));
    EXPECT_FALSE(in_order("").is_list);
}

TEST(ScanKeyRange, AnEmptyKeyRangeReadsOneTokenAndMatchesNoKey) {
    for (const KeyWindow& keys : {in_groups("", "b", "a"), in_groups("ann/", "bob/"), in_order("", "c", "c")}) {
        EXPECT_EQ(keys.tokens.first, keys.tokens.last);
        EXPECT_FALSE(keys.holds(keys.low));
    }
}

TEST(ScanKeyRange, APagePositionOutsideTheKeyRangeIsMovedToTheNearestBound) {
    const KeyWindow keys = in_order("", "c\0"sv, "f");
    const auto place = [&keys](bool reverse, Token token, Bytes key) {
        const Page page = keys.within(Page{{}, reverse, token, std::move(key)});
        return std::pair(page.token, page.key);
    };
    EXPECT_EQ(place(false, 0, ""), std::pair(Token{'c'}, Bytes("c")));
    EXPECT_EQ(place(false, 'd', "day"), std::pair(Token{'d'}, Bytes("day")));
    EXPECT_EQ(place(false, 'x', "x"), std::pair(Token{'f'}, Bytes("f")));
    EXPECT_EQ(place(true, ~Token{0}, ""), std::pair(Token{'f'}, Bytes("f")));
    EXPECT_EQ(place(true, 'f', ""), std::pair(Token{'f'}, Bytes("f")));
    EXPECT_EQ(place(true, 'a', "a"), std::pair(Token{'c'}, Bytes("c\0"sv)));
}

}  // namespace
}  // namespace ashlar::request
