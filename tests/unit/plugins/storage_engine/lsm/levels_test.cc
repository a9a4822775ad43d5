// Tests the sizes of the LSM tree's levels, and the slowdown of writes while compaction is behind.
#include "lsm_stage.h"

namespace ashlar::lsm {
namespace {

class Levels : public LsmTest {
protected:
    Levels() {
        tuning.compress = false;
        tuning.l0_compact_tables = 2;
    }
    void SetUp() override { ASSERT_TRUE(fine(open())); }

    /// Writes the keys in a scattered order, and runs flushes and compactions after every 500 keys.
    void write(std::uint64_t keys, char letter) {
        for (std::uint64_t from = 0; from < keys; from += 500) {
            fill(std::min<std::uint64_t>(500, keys - from), letter, from);
            ASSERT_TRUE(fine(sync()));
            maintain();
        }
    }
    std::int64_t bytes(std::size_t level) { return fact(kit::text("level_", level, "_bytes")); }
    std::size_t last_level() {
        std::size_t last = level_count - 1;
        while (last > 0 && bytes(last) == 0) --last;
        return last;
    }
    std::uint32_t slowdown() {
        EngineHealth health;
        engine->health(health);
        return health.write_slowdown_percent;
    }
    void expect_proportional_levels() {
        const std::size_t last = last_level();
        std::int64_t upper = 0;
        for (std::size_t level = 1; level < last; ++level) upper += bytes(level);
        EXPECT_LE(upper, bytes(last) / static_cast<std::int64_t>(tuning.level_ratio - 1));
    }
};

TEST_F(Levels, TheUpperLevelsStayASmallFractionOfTheLastLevelAtAnyDataSize) {
    // The last two key counts just overflow levels 1 and 2, where levels of fixed sizes would store the data twice.
    for (const std::uint64_t keys : {2'000u, 5'500u, 20'000u}) {
        for (const char letter : {'a', 'b', 'c'}) write(keys, letter);
        expect_proportional_levels();
        for (std::uint64_t n = 0; n < keys; n += 97) ASSERT_EQ(get(spread(n), kit::text("key-", n)), pad(n) + "abc");
    }
    EXPECT_EQ(last_level(), 3u);
}

TEST_F(Levels, AddingLevelsMovesSSTablesDownWithoutRewritingThem) {
    tuning.level_base_bytes = 64 << 20;
    ASSERT_TRUE(fine(open()));
    write(20'000, 'a');
    ASSERT_TRUE(fine(open()));
    maintain();
    const std::int64_t stored = bytes(1);

    tuning.level_base_bytes = 64 << 10;
    ASSERT_TRUE(fine(open()));
    maintain();
    EXPECT_GE(last_level(), 3u);
    EXPECT_EQ(bytes(last_level()), stored);
    EXPECT_EQ(fact("compacted_bytes"), 0);
    ASSERT_TRUE(fine(open()));
    for (std::uint64_t n = 0; n < 20'000; n += 97) ASSERT_EQ(get(spread(n), kit::text("key-", n)), "a" + pad(n));
}

TEST_F(Levels, ATombstoneIsCompactedWithItsValueEvenIfTheLevelsBetweenAreEmpty) {
    write(20'000, 'a');
    ASSERT_TRUE(fine(open()));
    ASSERT_GE(last_level(), 3u);
    // Raise the base size, so that compaction skips the upper levels and leaves them empty.
    tuning.level_base_bytes = 64 << 20;
    tuning.l0_compact_tables = 1;
    ASSERT_TRUE(fine(open()));
    maintain();
    ASSERT_EQ(bytes(0) + bytes(1) + bytes(2), 0);
    tuning.l0_compact_tables = 8;

    for (std::uint64_t n = 0; n < 20'000; n += 100) ASSERT_TRUE(fine(put(spread(n), kit::text("key-", n), "X")));
    ASSERT_TRUE(fine(sync()));
    ASSERT_TRUE(fine(open()));
    Retirement permit;
    permit.table = TableId{1};
    permit.forget_before = WallTime{5};
    ASSERT_TRUE(fine(engine->retire(permit)));
    maintain(WallTime{10});
    for (std::uint64_t n = 0; n < 20'000; n += 100) ASSERT_EQ(get(spread(n), kit::text("key-", n)), pad(n) + "a");
}

TEST_F(Levels, WritesAreSlowedGraduallyBeforeACompactionBacklogRejectsThem) {
    std::vector<std::uint32_t> steps{slowdown()};
    for (std::uint64_t n = 0; put(spread(n), kit::text("key-", n), "a"); ++n) {
        ASSERT_TRUE(fine(sync()));
        if (slowdown() != steps.back()) steps.push_back(slowdown());
    }
    EXPECT_EQ(steps.front(), 0u);
    EXPECT_GE(steps.size(), 20u);
    EXPECT_TRUE(std::ranges::is_sorted(steps));
    EXPECT_EQ(steps.back(), 100u);
    maintain();
    EXPECT_EQ(slowdown(), 0u);
}

TEST_F(Levels, ANearlyFullDiskDoesNotSlowWritesDown) {
    write(2'000, 'a');
    tuning.disk_reserve_bytes = *disk->free_bytes() / 3 * 2;
    ASSERT_TRUE(fine(open()));
    maintain(WallTime{10'000'000});
    EXPECT_EQ(fact("maintenance_backlog_percent"), 100);
    EXPECT_EQ(slowdown(), 0u);
}

}  // namespace
}  // namespace ashlar::lsm
