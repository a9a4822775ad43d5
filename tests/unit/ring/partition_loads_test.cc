// Tests the request counts of partitions: how they decay, carry over to a new ring, and reveal a hot key.
#include "ring/partition_loads.h"

#include <gtest/gtest.h>

#include <string>

namespace ashlar::ring {
namespace {

Ring cut_at(const std::vector<Token>& firsts) {
    Ring ring;
    for (const Token first : firsts) ring.claims.push_back({first, NodeId{1}});
    return ring;
}
EntryKey key_of(Token token, View key = "key") {
    return {token, TableId{1}, key};
}

TEST(PartitionLoads, RequestsAreCountedInTheRightPartitionWhetherOrNotPartitionsAreEqualInSize) {
    constexpr Token quarter = Token{1} << 62;
    for (const auto& cuts :
         {std::vector<Token>{0, quarter, 2 * quarter, 3 * quarter}, {0, quarter, 2 * quarter, 7 * (quarter / 2)}}) {
        PartitionLoads loads;
        loads.follow(std::make_shared<const Ring>(cut_at(cuts)));
        loads.read(key_of(quarter));
        loads.read(key_of(2 * quarter - 1));
        loads.write(key_of(~Token{0}), 100);
        EXPECT_EQ(loads.loads()[1].reads, 2u);
        EXPECT_EQ(loads.loads()[3].writes, 1u);
        EXPECT_EQ(loads.loads()[3].written_bytes, 100u);
        EXPECT_EQ(loads.loads()[0].reads + loads.loads()[2].reads, 0u);
    }
}

TEST(PartitionLoads, WritesAreHotIfOneKeyHasReceivedMostOfTheBytesSinceTheLastQuestion) {
    PartitionLoads loads;
    const auto are_hot = [&loads](std::size_t bytes_to_one_key, std::size_t bytes_to_others) {
        for (Token other = 1; other <= 100; ++other) {
            const EntryKey hot{777, TableId{1}, "hot"};
            for (int i = 0; i < 10; ++i) {
                loads.read(hot);
                loads.write(hot, bytes_to_one_key / 10);
            }
            loads.write({other, TableId{1}, "other"}, bytes_to_others);
        }
        return loads.take_has_hot_writes();
    };
    EXPECT_FALSE(are_hot(100, 1'000'000)) << "a busy counter must not hide a bulk load";
    EXPECT_TRUE(are_hot(800, 200)) << "the earlier bulk load no longer counts";
    EXPECT_FALSE(loads.take_has_hot_writes());
    EXPECT_FALSE(are_hot(500, 500));
}

TEST(PartitionLoads, TheRequestRateStaysCorrectWhenOldCountsAreHalved) {
    PartitionLoads loads;
    for (std::int64_t second = 1; second < 400; ++second) {
        const Instant now{seconds(second).us};
        loads.pump(now);
        for (int i = 0; i < 100; ++i) loads.read(key_of(5));
        if (second < 10) continue;
        const std::int64_t each_second = loads.loads()[0].reads / (loads.counted(now).us / seconds(1).us + 1);
        EXPECT_NEAR(static_cast<double>(each_second), 100, 3) << second;
    }
}

TEST(PartitionLoads, TheCountsOfASplitPartitionAreDividedAmongItsParts) {
    PartitionLoads loads;
    loads.follow(std::make_shared<const Ring>(cut_at({0, 100})));
    for (int i = 0; i < 8; ++i) loads.read(key_of(5));
    loads.read(key_of(100));
    loads.follow(std::make_shared<const Ring>(cut_at({0, 50, 100, 200})));
    EXPECT_EQ(loads.loads()[0].reads, 4u);
    EXPECT_EQ(loads.loads()[1].reads, 4u);
    loads.follow(std::make_shared<const Ring>(cut_at({0})));
    EXPECT_EQ(loads.loads()[0].reads, 8u) << "one that cannot be shared is lost";
}

/// Returns the detected hot key of a partition in which `others` out of ten requests go to random keys, and the rest go
/// to a single key.
wire::HotKey found_among(int others, int each_second) {
    PartitionLoads loads;
    loads.follow(std::make_shared<const Ring>(cut_at({0, 1000, 2000, 3000, 4000})));
    for (std::int64_t second = 1; second < 60; ++second) {
        loads.pump(Instant{seconds(second).us});
        for (int i = 0; i < each_second; ++i) {
            loads.read(key_of(5, i % 10 < others ? "key " + std::to_string(i * second) : std::string(300, 'x')));
            loads.read(key_of(1000 * static_cast<Token>(i % 5), "elsewhere"));
        }
    }
    return loads.hot_key();
}

TEST(PartitionLoads, AKeyWithMostOfTheRequestsIsReportedAsHot) {
    for (const int each_second : {50, 500, 5000}) {
        const wire::HotKey hot = found_among(2, each_second);
        EXPECT_EQ(hot.table.value, 1u);
        EXPECT_EQ(hot.key, std::string(hot_key_bytes, 'x'));
        EXPECT_TRUE(hot.cut);
        EXPECT_NEAR(hot.share_milli, 670, 120) << each_second;
        EXPECT_NEAR(hot.load_milli, 600, 30);
        EXPECT_EQ(found_among(9, each_second).table.value, 0u) << "no key has most of them";
    }
    EXPECT_EQ(found_among(0, 5).table.value, 0u) << "a few requests make no load";
}

}  // namespace
}  // namespace ashlar::ring
