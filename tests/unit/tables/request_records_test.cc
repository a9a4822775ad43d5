// Tests the records of request IDs that are stored with an entry: which are kept, how they merge, and malformed bytes.
#include "tables/request_records.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/seeded_random.h"
#include "kit/entry.h"

namespace ashlar::tables {
namespace {

constexpr View any_entry = "\1 stands for an entry";

/// Returns `stored` with the record of one more write, whose fingerprint is `number`.
Bytes with_record(View stored, std::uint64_t number, std::int64_t at_s = 100, bool in_doubt = false,
                  std::int64_t horizon_s = 0) {
    const NewRecord record{number, Dot{Actor{NodeId{1}, 1, 0}, number}, WallTime{at_s * 1'000'000}, in_doubt};
    return RequestRecords(stored).changed_before(&record, WallTime{horizon_s * 1'000'000}, any_entry);
}

Bytes both_records(View a, View b) {
    return RequestRecords(a).joined_before(RequestRecords(b), any_entry);
}

TEST(RequestRecordsTest, AnEntryWithoutRecordsIsUnchanged) {
    const RequestRecords none(any_entry);
    EXPECT_EQ(none.plain(), any_entry);
    EXPECT_EQ(none.before(any_entry), any_entry);
    EXPECT_EQ(none.changed_before(nullptr, WallTime{5'000'000}, any_entry), any_entry);
    EXPECT_EQ(both_records(any_entry, any_entry), any_entry);
}

TEST(RequestRecordsTest, RecordsAreEncodedInTheDocumentedDiskFormat) {
    const Bytes stored = with_record(any_entry, 7, 100, false, 1);
    const View expected(
        "\2\1\0"
        "\xe8\3\0\0\0\0\0\0"
        "???\x6a\x18\0\0\0"
        "\7\0\0\0\0\0\0\0",
        27);
    EXPECT_EQ(View(stored).substr(0, 11), expected.substr(0, 11));
    EXPECT_EQ(View(stored).substr(14, 13), expected.substr(14));
    EXPECT_EQ(View(stored).substr(27), any_entry);
    // The hashes are fixed, because nodes of all releases must compute the same values.
    EXPECT_EQ(RequestRecords(stored)[0].dot_hash(), 0xd3602u);
    RequestId request;
    request.bytes[0] = 1;
    EXPECT_EQ(fingerprint_of(request, false, "tea"), 0x41ca3ccb9db9693au);
    EXPECT_NE(fingerprint_of(request, false, ""), fingerprint_of(request, true, ""));
}

TEST(RequestRecordsTest, TheLatestWritesAreKeptEvenIfTheClockStandsStillOrGoesBack) {
    Bytes stored(any_entry);
    for (std::uint64_t number = 1; number <= 100; ++number)
        stored = with_record(stored, number, number < 80 ? 100 : 50);
    const RequestRecords records(stored);
    EXPECT_TRUE(records.is_canonical());
    EXPECT_EQ(records.size(), RequestRecords::latest_most);
    for (std::uint64_t number = 1; number <= 100; ++number)
        EXPECT_EQ(records.has(number), number > 100 - RequestRecords::latest_most) << number;
}

TEST(RequestRecordsTest, TheFirstWritesAfterAReplicaStopsRespondingAreKeptHoweverManyFollow) {
    Bytes stored(any_entry);
    for (std::uint64_t number = 1; number <= 500; ++number) stored = with_record(stored, number, 100, true);
    const RequestRecords records(stored);
    for (std::uint64_t number = 1; number <= 500; ++number)
        EXPECT_EQ(records.has(number),
                  number <= RequestRecords::in_doubt_most || number > 500 - RequestRecords::latest_most)
            << number;
}

TEST(RequestRecordsTest, PossiblyRetriedWritesFromUpToThreeSidesOfANetworkPartitionAreKept) {
    Bytes all(any_entry);
    for (std::uint64_t side = 0; side < 4; ++side) {
        EXPECT_EQ(RequestRecords(all).has(1), side != 0);
        Bytes stored(any_entry);
        for (std::uint64_t number = 1; number <= 200; ++number)
            stored = with_record(stored, 1000 * side + number, static_cast<std::int64_t>(100 + side), true);
        all = both_records(all, stored);
        EXPECT_TRUE(RequestRecords(all).is_canonical());
    }
    EXPECT_EQ(RequestRecords(all).size(), RequestRecords::latest_most + 3 * RequestRecords::in_doubt_most);
}

TEST(RequestRecordsTest, ExpiredRecordsAreDroppedAndDoNotReturnInAMerge) {
    const Bytes old = with_record(with_record(any_entry, 1, 100), 2, 100, true);
    const Bytes later = with_record(with_record(old, 3, 200), 4, 300, false, 200);
    for (const Bytes& stored : {later, both_records(later, old)}) {
        EXPECT_EQ(RequestRecords(stored).size(), 2u);
        EXPECT_TRUE(RequestRecords(stored).has(3));
    }
    EXPECT_TRUE(RequestRecords(with_record(later, 5, 100)).has(5)) << "a clock that is behind the horizon";
    const Bytes empty = RequestRecords(later).changed_before(nullptr, WallTime{400'000'000}, any_entry);
    EXPECT_EQ(RequestRecords(empty).size(), 0u);
    EXPECT_TRUE(RequestRecords(empty).is_canonical());
}

TEST(RequestRecordsTest, MergingGivesTheSameResultInAnyOrderEvenWhenTheListsAreFull) {
    base::SeededRandom random(66);
    std::vector<Bytes> pool{Bytes(any_entry)};
    const auto recent = [&] { return pool[pool.size() - 1 - random.below(std::min<std::size_t>(pool.size(), 6))]; };
    for (std::uint64_t number = 1; number <= 1500; ++number) {
        const Bytes one = recent(), other = recent();
        const auto now_s = static_cast<std::int64_t>(number + random.below(20));
        const bool in_doubt = random.one_in(2);
        const std::int64_t horizon_s = random.one_in(200) ? now_s / 2 : 0;
        pool.push_back(with_record(both_records(one, other), number, now_s, in_doubt, horizon_s));
    }
    ASSERT_GE(RequestRecords(pool.back()).size(), RequestRecords::latest_most + RequestRecords::in_doubt_most);
    for (int round = 0; round < 3000; ++round) {
        const std::size_t span = round % 2 == 0 ? pool.size() : 10;
        const std::size_t from = random.below(pool.size() - span + 1);
        const Bytes& a = pool[from + random.below(span)];
        const Bytes& b = pool[from + random.below(span)];
        const Bytes& c = pool[from + random.below(span)];
        const Bytes ab = both_records(a, b);
        ASSERT_TRUE(RequestRecords(ab).is_canonical());
        ASSERT_EQ(ab, both_records(b, a));
        ASSERT_EQ(both_records(a, a), a);
        ASSERT_EQ(both_records(ab, c), both_records(a, both_records(b, c)));
    }
}

TEST(RequestRecordsTest, MalformedRecordsAreRejected) {
    const Bytes good = with_record(with_record(any_entry, 1), 2);
    for (std::size_t size = 0; size <= 11 + 2 * 16; ++size)
        EXPECT_EQ(kit::tag_of(View(good).substr(0, size)), 0u) << size;
    const auto changed = [&good](std::size_t at, View bytes) { return Bytes(good).replace(at, bytes.size(), bytes); };
    EXPECT_FALSE(RequestRecords(changed(11, View(good).substr(27, 16))).is_canonical()) << "one record twice";
    EXPECT_FALSE(RequestRecords(changed(34, "\x7f")).is_canonical()) << "the older one first";
    EXPECT_FALSE(RequestRecords(changed(7, "\1")).is_canonical()) << "records before the horizon";
    EXPECT_FALSE(RequestRecords(Bytes("\2").append(10, '\0').append(any_entry)).is_canonical()) << "nothing to say";
    Bytes many(any_entry);
    for (std::uint64_t number = 1; number <= 33; ++number) many = with_record(many, number, 100, true);
    std::swap(many[1], many[2]);
    EXPECT_FALSE(RequestRecords(many).is_canonical()) << "33 of the latest";
}

}  // namespace
}  // namespace ashlar::tables
