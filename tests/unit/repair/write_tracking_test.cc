// Tests how writes update the Merkle trees, and what happens when they cannot be tracked key by key.
#include <gtest/gtest.h>

#include "hashed_store.h"

namespace ashlar::repair {
namespace {

constexpr TokenRange lower_half{0, (Token{1} << 63) - 1}, upper_half{Token{1} << 63, ~Token{0}};

/// Writes 256 keys with evenly spread tokens, and builds the Merkle tree over them.
void fill_and_hash(HashedStore& store, View value = "value") {
    for (Token token = 0; token < 256; ++token) store.put(token << 56, value);
    store.maintain();
    store.expect_true(whole_circle);
}

TEST(WriteTracking, PendingWritesAreAppliedToTheMerkleTreeWhenTheirBatchIsFullOrOld) {
    HashedStore store;
    fill_and_hash(store);
    store.put(0, "changed");
    store.put(0, "changed again");
    store.trees->pass(Duration{RangeHashes::batch_delay.us - 1});
    EXPECT_EQ(store.trees->forest.waiting(), 2u);
    store.trees->pass(Duration{1});
    EXPECT_EQ(store.trees->forest.waiting(), 0u);
    EXPECT_EQ(store.trees->tracked_keys(), 1);
    for (Token token = 0; token < RangeHashes::batch_keys; ++token) store.put(token << 58, "changed");
    store.trees->pass(Duration{0});
    EXPECT_EQ(store.trees->forest.waiting(), RangeHashes::batch_keys) << "the last batch has only just ended";
    store.trees->pass(milliseconds(10));
    EXPECT_EQ(store.trees->forest.waiting(), 0u);
    EXPECT_EQ(store.trees->hashes.due(), port::never);
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

TEST(WriteTracking, AWriteBeyondTheKeyLimitOfABatchInvalidatesOnlyItsOwnMerkleLeaf) {
    HashedStore store(StoreOptions{.waiting_most = 3});
    fill_and_hash(store);
    for (Token token = 0; token < 3; ++token) store.put(token << 60, "tracked");
    store.put(upper_half.first, "one too many");
    EXPECT_EQ(store.trees->forest.waiting(), 3u);
    EXPECT_EQ(store.expect_true(lower_half), 0);
    EXPECT_EQ(store.expect_true(upper_half), 1);
}

TEST(WriteTracking, AWriteBeyondTheByteLimitOfABatchInvalidatesOnlyItsOwnMerkleLeaf) {
    HashedStore store;
    fill_and_hash(store);
    const Bytes entry = store.held({0, summed_table, HashedStore::key_at(0)});
    const Bytes long_key(WrittenKeys::key_bytes_most / 4, 'k');
    for (Token token = 0; token < 4; ++token) store.apply({token << 60, summed_table, long_key}, entry);
    store.put(upper_half.first, "one too many");
    EXPECT_EQ(store.trees->forest.waiting(), 4u);
    EXPECT_EQ(store.expect_true(lower_half), 0);
    EXPECT_EQ(store.expect_true(upper_half), 1);
}

TEST(WriteTracking, ALeafIsScannedAgainIfAWriteOverflowedTheBatchDuringItsFirstScan) {
    HashedStore store(StoreOptions{.full = 100, .waiting_most = 1});
    store.trees->meanwhile = [&store] {
        store.put(1, "tracked");
        store.put(2, "one too many");
    };
    store.sum(whole_circle);
    store.trees->meanwhile = nullptr;
    EXPECT_EQ(store.expect_true(whole_circle), 1);
}

TEST(WriteTracking, WritesBetweenTheStepsOfAThrottledScanNeedNoSecondScan) {
    HashedStore store(1000);
    for (Token token = 0; token < 256; ++token) store.put(token << 56, Bytes(5000, 'v'));
    store.trees->throttle();
    Token step = 0;
    store.trees->meanwhile = [&] {
        // Write one key that the scan has passed, and one that it has yet to reach.
        store.put(step << 56, "changed");
        store.put((255 - step++) << 56, "changed");
    };
    store.sum(whole_circle);
    store.trees->meanwhile = nullptr;
    EXPECT_GE(store.trees->works_run, 10u);
    EXPECT_EQ(store.trees->scans(), 1);
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

TEST(WriteTracking, AFailedLookupOfAWrittenKeyInvalidatesItsMerkleLeaf) {
    HashedStore store(
        StoreOptions{.engine = "lsm", .settings = {{"memtable_bytes", "64KiB"}, {"block_cache_bytes", "0"}}});
    fill_and_hash(store, Bytes(1000, 'v'));
    store.put(0, "changed");
    store.disk.fail_reads("table-");
    store.trees->pass(RangeHashes::batch_delay);
    store.disk.heal();
    EXPECT_EQ(store.trees->tracked_keys(), 1);
    EXPECT_EQ(store.expect_true(upper_half), 0);
    EXPECT_EQ(store.expect_true(lower_half), 1);
}

TEST(WriteTracking, ABatchIsLookedUpOnSeveralThreadsOnlyWhileLookupsAreSlow) {
    HashedStore store;
    fill_and_hash(store);
    const auto works_for_a_batch = [&store] {
        const std::size_t before = store.trees->works_run;
        store.trees->pass(seconds(1));
        for (Token token = 0; token < 64; ++token) store.put(token << 58, "changed");
        store.trees->pass(Duration{0});
        return store.trees->works_run - before;
    };
    EXPECT_EQ(works_for_a_batch(), 1u);
    store.trees->slow_down(milliseconds(64));
    EXPECT_EQ(works_for_a_batch(), 1u);
    store.trees->slow_down(Duration{0});
    EXPECT_EQ(works_for_a_batch(), 16u);
    EXPECT_EQ(works_for_a_batch(), 1u);
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

TEST(WriteTracking, ALeafWithPendingWritesIsScannedAgainAfterARestart) {
    HashedStore store;
    fill_and_hash(store);
    store.put(upper_half.first, "tracked");
    store.trees->pass(RangeHashes::batch_delay);
    store.put(0, "still waiting");
    store.restart_with_saved_trees();
    EXPECT_EQ(store.expect_true(upper_half), 0);
    EXPECT_EQ(store.expect_true(lower_half), 1);
}

TEST(WriteTracking, ALeafLoadedFromDiskIsScannedAgainWhenItsFirstValueExpires) {
    HashedStore store;
    store.put(1, "short", WallTime{2'000});
    fill_and_hash(store);
    store.restart_with_saved_trees();
    store.put(2, "shorter", WallTime{1'500});
    store.keep.now = WallTime{1'999};
    EXPECT_EQ(store.expect_true(whole_circle), 0);
    store.keep.now = WallTime{2'000};
    EXPECT_EQ(store.expect_true(whole_circle), 1);
}

TEST(WriteTracking, ABulkLoadIsNotTrackedKeyByKey) {
    HashedStore store(2000);
    fill_and_hash(store);
    for (int i = 0; i < 20'000; ++i) {
        store.put(kit::hash64(kit::text(i)), "loaded");
        store.trees->pass(Duration{0});
    }
    EXPECT_LT(store.trees->tracked_keys(), 1000);
    store.expect_true(whole_circle);
    store.put(0, "changed");
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

TEST(WriteTracking, ALeafIsSplitWhenAPeerRequestsTheHashOfPartOfItsRange) {
    HashedStore store(1000);
    fill_and_hash(store);
    ASSERT_EQ(store.trees->forest.buckets(), 1u);
    const TokenRange quarter{0, (Token{1} << 62) - 1};
    store.put(0, "written");
    EXPECT_EQ(store.expect_true(quarter), 1);
    EXPECT_EQ(store.trees->forest.buckets(), 4u);
    store.put(0, "changed");
    EXPECT_EQ(store.expect_true(quarter), 0);
}

TEST(WriteTracking, HashesAreCachedEvenIfTheConfiguredLeafSizeIsTooLargeForOneScan) {
    HashedStore store(2'000'000);
    for (std::size_t i = 0; i < RangeHashes::tokens_max + 1; ++i) store.put(kit::hash64(kit::text(i)), "v");
    store.expect_true(whole_circle);
    store.expect_true(whole_circle);
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

/// In this test, the engine purges a tombstone without the Merkle tree's knowledge.
TEST(WriteTracking, AHashRequestPerTokenCorrectsTheMerkleTreeAfterAPurgeThatItMissed) {
    for (const TokenRange& range : {whole_circle, lower_half}) {
        HashedStore store(100);
        store.put(1, "value");
        store.remove(2, WallTime{10});
        store.expect_true(range);
        ASSERT_TRUE(store.engine->retire(Retirement{whole_circle, summed_table, false, WallTime{100}}));
        store.maintain(store.keep.now);
        ASSERT_NE(store.sum(range).sum, store.truth(range).sum);
        ASSERT_TRUE(store.ask({range}, true));
        store.expect_true(range);
    }
}

TEST(WriteTracking, ALargeKeyGroupIsScannedAgainWhenEnoughOfItsKeysHaveExpired) {
    HashedStore store;
    store.trees->forest.watch({summed_table}, 100);
    for (std::int64_t i = 0; i < 160; ++i) {
        store.put(1, "value", WallTime{2'000 + i});
        const Bytes entry = store.held({1, summed_table, HashedStore::key_at(1)});
        ASSERT_TRUE(store.engine->retire(Retirement{{1, 1}, summed_table, true}));
        store.apply({5, summed_table, kit::text("group/", i)}, entry);
    }
    store.expect_true(whole_circle);
    store.keep.now = WallTime{2'005};
    EXPECT_EQ(store.expect_true(whole_circle), 0);
    store.keep.now = WallTime{2'020};
    EXPECT_EQ(store.expect_true(whole_circle), 1);
}

TEST(WriteTracking, TheMemoryEnginePurgesTombstonesEvenIfASnapshotIsAlwaysOpen) {
    HashedStore store;
    fill_and_hash(store);
    const Bytes name = HashedStore::key_at(0);
    const EntryKey removed{0, summed_table, name};
    store.remove(0, WallTime{10});
    ASSERT_TRUE(store.trees->tracked.retire(Retirement{whole_circle, summed_table, false, WallTime{100}}));
    store.keep.forget_before = WallTime{100};
    store.maintain(store.keep.now);
    EXPECT_NE(store.held(removed), "") << "the snapshot of this batch is older than the permit";
    store.trees->meanwhile = [&store] { store.put(upper_half.first, "changed"); };
    store.trees->pass(RangeHashes::batch_delay);
    store.trees->meanwhile = nullptr;
    ASSERT_NE(store.trees->forest.waiting(), 0u);
    store.maintain(store.keep.now);
    EXPECT_EQ(store.held(removed), "");
    EXPECT_EQ(store.expect_true(whole_circle), 0);
}

}  // namespace
}  // namespace ashlar::repair
