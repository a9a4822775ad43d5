// Hashes of a real store, compared with a full scan, whatever is written before, during and between the scans.
#include "repair/hash_tree/range_hashes.h"

#include <gtest/gtest.h>

#include "hashed_store.h"
#include "random.h"

namespace ashlar::repair {
namespace {

TEST(SumsTest, ARangeIsWhatItsEntriesAreWhicheverWayItIsCut) {
    HashedStore store;
    sim::SeededRandom random(5);
    for (int i = 0; i < 500; ++i) store.put(random.next(), kit::text("value ", i));
    for (int round = 0; round < 200; ++round) {
        Token a = random.next(), b = random.next();
        store.expect_true({std::min(a, b), std::max(a, b)});
        if (round % 3 == 0) store.put(random.next(), "another");
        if (round % 5 == 0) store.remove(a);
    }
    store.expect_true(whole_circle);
}

TEST(SumsTest, WhatIsKnownIsNotReadAgain) {
    HashedStore store;
    for (Token token = 0; token < 200; ++token) store.put(token << 56, "value");
    store.expect_true(whole_circle);
    EXPECT_EQ(store.expect_true(whole_circle), 0);
    store.put(Token{3} << 56, "changed");
    EXPECT_EQ(store.expect_true(whole_circle), 0);
    store.tracks = false;
    store.put(Token{3} << 56, "not tracked");
    EXPECT_EQ(store.expect_true(whole_circle), 1);
}

/// Few keys and many partitions: all partitions are in one bucket.
TEST(SumsTest, APartOfAKnownBucketIsNotReadAgain) {
    HashedStore store(100);
    for (Token token = 0; token < 20; ++token) store.put(token << 59, "value");
    auto each_part = [&store](std::int64_t scans) {
        const std::int64_t before = store.trees->scans();
        for (Token part = 0; part < 256; ++part) {
            auto report = store.ask({{part << 56, (part << 56) + ((Token{1} << 56) - 1)}});
            ASSERT_TRUE(report);
            const Delta held = store.truth({part << 56, (part << 56) + ((Token{1} << 56) - 1)});
            EXPECT_EQ(report->pieces.front().sum, held.sum);
            EXPECT_EQ(report->pieces.front().keys, held.keys);
        }
        EXPECT_EQ(store.trees->scans() - before, scans);
    };
    each_part(1);
    each_part(0);
    // The bucket might be written again at once, so a few parts are scanned before the whole is worth it.
    store.put(Token{3} << 59, "changed");
    each_part(4);
    store.remove(Token{5} << 59);
    each_part(4);
    each_part(0);
}

/// A table with fewer keys than partitions: one scan tells all of them apart.
TEST(SumsTest, EachPartitionIsKnownHoweverFewKeysThereAre) {
    HashedStore store(1000);
    const std::vector<TokenRange> partitions = store.divide(256);
    for (Token token = 0; token < 20; ++token) store.put(token << 59, "value");
    store.remove(Token{21} << 59, WallTime{10});
    const auto compare = [&](std::int64_t scans) {
        const std::int64_t before = store.trees->scans();
        auto report = store.ask(partitions);
        ASSERT_TRUE(report);
        EXPECT_EQ(store.trees->scans() - before, scans);
        std::size_t tombstones = 0;
        for (std::size_t i = 0; i < partitions.size(); ++i) {
            const Delta held = store.truth(partitions[i]);
            EXPECT_EQ(report->pieces[i].sum, held.sum) << i;
            EXPECT_EQ(report->pieces[i].keys, held.keys) << i;
            tombstones += report->pieces[i].tombstones;
        }
        EXPECT_EQ(tombstones, 1u);
    };
    compare(1);
    compare(0);
    store.put(Token{3} << 59, "changed");
    compare(0);
    store.tracks = false;
    store.put(Token{3} << 59, "not tracked");
    compare(1);
    compare(0);
}

/// As those of a hash ring lie.
TEST(SumsTest, PartitionsWithBordersAnywhereAreKnownAsWell) {
    HashedStore store(50);
    sim::SeededRandom random(11);
    std::vector<Token> firsts{0};
    for (int i = 0; i < 40; ++i) firsts.push_back(random.next());
    std::ranges::sort(firsts);
    std::vector<TokenRange> partitions;
    for (std::size_t i = 0; i < firsts.size(); ++i)
        partitions.push_back({firsts[i], i + 1 < firsts.size() ? firsts[i + 1] - 1 : ~Token{0}});
    store.trees->forest.divide(std::make_shared<const std::vector<Token>>(firsts));
    for (int i = 0; i < 1000; ++i) store.put(random.next(), "value");
    for (const TokenRange& partition : partitions) store.expect_true(partition);
    for (const TokenRange& partition : partitions) EXPECT_EQ(store.expect_true(partition), 0);
}

/// Each partition has a permit of its own, whatever bucket the scan began with.
TEST(SumsTest, PermitsOfOnePartitionDoNotConcernItsNeighbours) {
    HashedStore store(1000);
    const std::vector<TokenRange> partitions = store.divide(16);
    for (const TokenRange& partition : partitions) store.remove(partition.first + 1, WallTime{10});
    HashRequest request{summed_table, Keep{WallTime{1'000}, WallTime{0}}, false, partitions};
    request.permits.assign(16, WallTime{0});
    request.permits[3] = WallTime{100};
    const auto report = store.trees->ask(request);
    ASSERT_TRUE(report);
    for (std::size_t i = 0; i < 16; ++i) EXPECT_EQ(report->pieces[i].keys, i == 3 ? 0u : 1u) << i;
}

TEST(SumsTest, WhatWouldTakeMoreScansThanAllowedIsSaidToBeUnknown) {
    HashedStore store(8);
    const std::vector<TokenRange> partitions = store.divide(16);
    for (Token token = 0; token < 256; ++token) store.put(token << 56, "value");
    (void)store.ask(partitions);
    store.tracks = false;
    for (const TokenRange& partition : partitions) store.put(partition.first, "changed");
    HashRequest request{summed_table, store.keep, false, partitions};
    request.scans_most = 5;
    const auto report = store.trees->ask(request);
    ASSERT_TRUE(report);
    EXPECT_EQ(report->scans, 5u);
    EXPECT_EQ(report->unknown.size(), 11u);
    EXPECT_EQ(report->pieces[4].sum, store.truth(partitions[4]).sum);
}

TEST(SumsTest, ABucketThatIsAlwaysWrittenIsNotScannedWholeForEachPart) {
    HashedStore store(1000);
    constexpr Token keys = 512, parts = 256;
    for (Token token = 0; token < keys; ++token) store.put(token << 55, "value");
    auto each_part = [&store] {
        store.counting.entries = 0;
        for (Token part = 0; part < parts; ++part) {
            const TokenRange range{part << 56, (part << 56) + ((Token{1} << 56) - 1)};
            store.put((part * 7 % keys) << 55, kit::text("again ", part));
            const Content told = store.sum(range);
            const std::size_t entries = store.counting.entries;
            const Delta held = store.truth(range);
            EXPECT_EQ(told.sum, held.sum);
            EXPECT_EQ(told.keys, held.keys);
            store.counting.entries = entries;
        }
    };
    store.tracks = false;
    each_part();
    each_part();
    // All parts once, and the whole bucket a few times. A scan of the whole bucket for each part would read 131,072.
    EXPECT_LT(store.counting.entries, 8 * keys);
    EXPECT_GE(store.counting.entries, keys);
    store.tracks = true;
    each_part();
    EXPECT_LT(store.counting.entries, 8 * keys);
}

/// Partitions in one bucket have their own permits, and each request has its own clock.
TEST(SumsTest, APartIsAnsweredAsOfTheAskersClockAndPermit) {
    HashedStore store(100);
    const TokenRange low{0, (Token{1} << 63) - 1}, high{Token{1} << 63, ~Token{0}};
    store.put(1, "value");
    store.put(Token{1} << 63 | 1, "short", WallTime{1'500});
    store.remove(2, WallTime{10});
    store.remove(Token{1} << 63 | 2, WallTime{10});
    const Keep keeps[] = {{WallTime{1'000}, WallTime{0}},   {WallTime{1'000}, WallTime{100}},
                          {WallTime{2'000}, WallTime{0}},   {WallTime{1'000}, WallTime{0}},
                          {WallTime{2'000}, WallTime{100}}, {WallTime{1'400}, WallTime{5}},
                          {WallTime{1'400}, WallTime{100}}, {WallTime{1'000}, WallTime{0}}};
    for (const Keep& one : keeps) {
        for (const Keep& other : keeps) {
            store.keep = one;
            store.expect_true(low);
            store.keep = other;
            store.expect_true(high);
            store.expect_true(low);
        }
    }
}

TEST(SumsTest, APartOfAStaleTableMakesItsBucketsKnown) {
    HashedStore store;
    for (Token token = 0; token < 256; ++token) store.put(token << 56, "value");
    const TokenRange quarter{Token{1} << 62, (Token{2} << 62) - 1};
    store.expect_true(quarter);
    EXPECT_EQ(store.expect_true(quarter), 0);
}

TEST(SumsTest, AWriteDuringAScanIsSeenByTheNextQuestion) {
    for (const bool tracks : {false, true}) {
        HashedStore store;
        store.tracks = tracks;
        for (Token token = 0; token < 100; ++token) store.put(token << 56, "value");
        store.trees->meanwhile = [&store] { store.put(Token{7} << 56, "changed"); };
        (void)store.sum(whole_circle);
        store.trees->meanwhile = nullptr;
        EXPECT_EQ(store.expect_true(whole_circle) == 0, tracks);
    }
}

TEST(SumsTest, ABucketThatIsAlwaysWrittenIsCutAllTheSame) {
    HashedStore store;
    for (Token token = 0; token < 256; ++token) store.put(token << 56, "value");
    store.tracks = false;
    store.trees->meanwhile = [&store] { store.put(Token{200} << 56, "hot"); };
    const TokenRange cold{0, (Token{1} << 62) - 1};
    for (int round = 0; round < 4; ++round) store.expect_true(cold);
    EXPECT_EQ(store.expect_true(cold), 0);
}

TEST(SumsTest, MoreTokensThanAScanTakesAreStillAllCounted) {
    HashedStore store(2000);
    const Token step = ~Token{0} / (RangeHashes::tokens_max * 2);
    for (Token i = 0; i < RangeHashes::tokens_max * 2; ++i) store.put(i * step, "v");
    const TokenRange end{~Token{0} - step * 10, ~Token{0}};
    store.expect_true(end);
    store.expect_true(whole_circle);
    auto first = store.ask({whole_circle}, true);
    ASSERT_TRUE(first);
    EXPECT_EQ(first->tokens.size(), RangeHashes::tokens_max);
    EXPECT_EQ(first->through, RangeHashes::tokens_max * step - 1);
}

TEST(SumsTest, ManyPiecesAreToldApart) {
    HashedStore store;
    for (Token token = 0; token < 64; ++token) store.put(token << 58, "value");
    std::vector<TokenRange> pieces;
    for (Token piece = 0; piece < 16; ++piece) pieces.push_back({piece << 60, (piece << 60) + ((Token{1} << 60) - 1)});
    auto report = store.ask(pieces);
    ASSERT_TRUE(report);
    ASSERT_EQ(report->pieces.size(), 16u);
    for (std::size_t i = 0; i < 16; ++i) EXPECT_EQ(report->pieces[i].sum, store.truth(pieces[i]).sum) << i;
}

TEST(SumsTest, StoresThatWereCutDifferentlyAgree) {
    HashedStore few(4), many(1000);
    for (Token token = 0; token < 256; ++token) {
        few.put(token << 56, "value");
        many.put(token << 56, "value");
    }
    for (Token end = 3; end < 256; end += 17) {
        const TokenRange range{Token{2} << 56, end << 56};
        EXPECT_EQ(few.sum(range).sum, many.sum(range).sum);
    }
}

TEST(SumsTest, TimeAndPermitsChangeASumWithoutAWrite) {
    HashedStore store;
    store.put(Token{1} << 60, "short", WallTime{2'000});
    store.remove(Token{2} << 60, WallTime{500});
    const Content before = store.sum(whole_circle);
    EXPECT_EQ(before.keys, 2u);
    store.keep.now = WallTime{3'000};
    EXPECT_NE(store.sum(whole_circle).sum, before.sum);
    store.expect_true(whole_circle);
    store.keep.forget_before = WallTime{501};
    EXPECT_EQ(store.sum(whole_circle).keys, 1u);
    store.expect_true(whole_circle);
}

TEST(SumsTest, AFailedScanFailsItsQuestionAloneAndMakesNothingKnown) {
    HashedStore store;
    for (Token token = 0; token < 64; ++token) store.put(token << 58, "value");
    store.expect_true(whole_circle);
    store.apply({5, summed_table, "spoiled"}, "no resolver wrote this");
    for (int again = 0; again < 2; ++again) {
        const auto report = store.ask({whole_circle});
        ASSERT_FALSE(report);
        EXPECT_EQ(report.error().code, Code::corrupt);
        store.expect_true({Token{1} << 63, ~Token{0}});
    }
    Retirement away;
    away.table = summed_table;
    away.tokens = {5, 5};
    away.whole = true;
    ASSERT_TRUE(store.trees->tracked.retire(away));
    store.expect_true(whole_circle);
}

TEST(SumsTest, TooManyQuestionsAreRefusedInWords) {
    HashedStore store;
    std::size_t answered = 0, refused = 0;
    for (std::size_t i = 0; i < RangeHashes::waiting_max + 1; ++i)
        store.trees->hashes.ask(store.trees->turn, HashRequest{summed_table, store.keep, false, {whole_circle}},
                                [&](const port::Turn&, const Result<HashReport>& report) {
                                    ++(report ? answered : refused);
                                    if (!report) {
                                        EXPECT_EQ(report.error().code, Code::overloaded);
                                    }
                                });
    EXPECT_EQ(refused, 1u);
    store.trees->run();
    EXPECT_EQ(answered, RangeHashes::waiting_max);
}

}  // namespace
}  // namespace ashlar::repair
