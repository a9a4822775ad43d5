// The bytes that anti-entropy reads from the disk depend on the number of changes, and not on the size of the data.
#include <gtest/gtest.h>

#include "hashed_store.h"

namespace ashlar::repair {
namespace {

/// An LSM engine without a cache, whose keys are all in SSTables and whose Merkle tree is up to date.
class StoreOnDisk {
public:
    static constexpr std::uint64_t changes = 1000, block_bytes = 4096;

    explicit StoreOnDisk(std::uint64_t keys) : keys_(keys), partitions_(store.divide(16)) {
        store.disk.set_page_cache(sim::FaultyDisk::PageCache::empty);
        std::vector<Token> tokens;
        for (std::uint64_t i = 0; i < keys; ++i) tokens.push_back(token_of(i));
        // Write the keys in sorted order, so that the engine needs little compaction.
        std::ranges::sort(tokens);
        for (const Token token : tokens) store.put(token, value);
        const Bytes entry = store.held({tokens.back(), summed_table, HashedStore::key_at(tokens.back())});
        for (int i = 0; i < 10'000; ++i) store.apply({~Token{0}, TableId{8}, kit::text("flushes the rest ", i)}, entry);
        store.maintain();
        EXPECT_TRUE(store.ask(partitions_));
    }

    /// The tokens of evenly scattered keys.
    std::vector<Token> scattered() const {
        std::vector<Token> tokens;
        for (std::uint64_t i = 0; i < changes; ++i) tokens.push_back(token_of(i * (keys_ / changes)));
        return tokens;
    }
    /// Returns the bytes that are read for some changes and the comparison after them.
    std::uint64_t bytes_read_for(const std::function<void()>& change) {
        const std::uint64_t before = store.disk.calls();
        store.disk.record(true);
        change();
        const auto report = store.ask(partitions_);
        std::uint64_t bytes = 0;
        for (const sim::Call& call : store.disk.trace())
            if (call.number > before && call.kind == sim::CallKind::read) bytes += call.bytes;
        store.disk.record(false);
        SetHash sum;
        for (const Content& piece : report->pieces) sum += piece.sum;
        EXPECT_EQ(sum, store.truth(whole_circle).sum);
        return bytes;
    }

    const Bytes value = Bytes(100, 'v');
    HashedStore store{
        StoreOptions{.full = 2000,
                     .engine = "lsm",
                     .settings = {{"memtable_bytes", "1MiB"}, {"block_cache_bytes", "0"}, {"compression", "none"}}}};

private:
    static Token token_of(std::uint64_t key) { return kit::hash64(kit::text(key)); }

    std::uint64_t keys_;
    std::vector<TokenRange> partitions_;
};

/// Checks that `measure` reads about as many bytes from a small store as from a store eight times as large. An
/// implementation that rescanned every changed Merkle leaf would read all data, and fail this check.
void expect_cost_independent_of_size(const std::function<std::uint64_t(StoreOnDisk&)>& measure) {
    StoreOnDisk small(16'000), large(128'000);
    const std::uint64_t of_small = measure(small), of_large = measure(large);
    testing::Test::RecordProperty("bytes", kit::text(of_small, " and ", of_large));
    EXPECT_GT(of_small, StoreOnDisk::changes * StoreOnDisk::block_bytes / 2) << "the keys are not on the disk";
    EXPECT_LT(of_large, StoreOnDisk::changes * StoreOnDisk::block_bytes * 4);
    EXPECT_NEAR(static_cast<double>(of_large) / static_cast<double>(of_small), 1.0, 0.15);
}

TEST(HashingCost, HashingScatteredWritesReadsNoMoreFromALargeStoreThanFromASmallOne) {
    expect_cost_independent_of_size([](StoreOnDisk& on) {
        return on.bytes_read_for([&on] {
            for (const Token token : on.scattered()) {
                on.store.put(token, on.value);
                on.store.trees->pass(milliseconds(1));
            }
        });
    });
}

TEST(HashingCost, ExpiringValuesUpdateTheHashesWithoutDiskReads) {
    expect_cost_independent_of_size([](StoreOnDisk& on) {
        const std::uint64_t bytes = on.bytes_read_for([&on] {
            std::int64_t expires = 2'000;
            for (const Token token : on.scattered()) on.store.put(token, on.value, WallTime{expires++});
        });
        for (const std::int64_t now : {2'500, 3'000}) {
            const SetHash before = on.store.sum(whole_circle).sum;
            EXPECT_EQ(on.bytes_read_for([&] { on.store.keep.now = WallTime{now}; }), 0u);
            EXPECT_NE(on.store.sum(whole_circle).sum, before);
        }
        return bytes;
    });
}

TEST(HashingCost, PurgingTombstonesUpdatesTheHashesWithoutDiskReads) {
    expect_cost_independent_of_size([](StoreOnDisk& on) {
        const std::uint32_t keys = on.store.sum(whole_circle).keys;
        const std::uint64_t bytes = on.bytes_read_for([&on] {
            std::int64_t wall = 0;
            for (const Token token : on.scattered()) on.store.remove(token, WallTime{wall++});
        });
        for (const std::uint32_t purged : {500u, 1000u}) {
            const auto permit = [&] {
                on.store.keep.forget_before = WallTime{purged};
                EXPECT_TRUE(on.store.trees->tracked.retire({whole_circle, summed_table, false, WallTime{purged}}));
            };
            EXPECT_EQ(on.bytes_read_for(permit), 0u);
            EXPECT_EQ(on.store.sum(whole_circle).keys, keys - purged);
        }
        return bytes;
    });
}

}  // namespace
}  // namespace ashlar::repair
