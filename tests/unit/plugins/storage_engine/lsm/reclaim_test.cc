// When compaction frees space and when it rests, and what a discarded block takes with it. The engine kit has the
// targets that hold for every engine.
#include "lsm_stage.h"

namespace ashlar::lsm {
namespace {

/// Its entries are a letter, which is in upper case for a tombstone, and padding. The later letter wins.
class LastLetterJoiner final : public Joiner {
public:
    Result<Bytes> join(TableId, View a, View b) const noexcept override {
        return Bytes((a[0] | 0x20) < (b[0] | 0x20) ? b : a);
    }
    Result<Bytes> settle(TableId, View entry, const Keep& keep) const noexcept override {
        // The value "t" expires at a fixed time.
        if (entry[0] == 't' && keep.now >= WallTime{0} + seconds(2'000'000)) entry = "T";
        return Bytes(keep.forget_before.us != 0 && entry[0] < 'a' ? View() : entry);
    }
};

class Reclaiming : public LsmTest {
protected:
    Reclaiming() { tuning.compress = false; }
    void SetUp() override { restart(); }

    void restart() {
        engine.reset();
        host = std::make_unique<sim::PlainHost>(*disk, last_letter, seed);
        engine = std::move(*Lsm::open(*host, tuning));
    }
    void write(std::uint32_t table, std::uint64_t from, std::uint64_t to, const Bytes& entry) {
        for (std::uint64_t n = from; n < to; ++n) {
            const Write one{at(spread(n), "key", table), entry};
            ASSERT_TRUE(fine(engine->apply({&one, 1})));
            if (n % 50 != 0 && entry.size() < 2'000) continue;
            ASSERT_TRUE(fine(sync()));
            maintain(now);
        }
        ASSERT_TRUE(fine(sync()));
    }
    /// Lets hours pass, with a permit for these tokens in each of them.
    void idle(int hours, std::optional<TokenRange> permitted = TokenRange{}) {
        for (int hour = 0; hour < hours; ++hour) {
            now = now + seconds(3600);
            if (permitted) {
                ASSERT_TRUE(fine(engine->retire({*permitted, TableId{}, false, now})));
            }
            ASSERT_TRUE(fine(sync()));
            maintain(now);
        }
    }
    std::int64_t stored() {
        std::int64_t sum = 0;
        for (std::size_t level = 0; level < level_count; ++level) sum += fact(kit::text("level_", level, "_bytes"));
        return sum;
    }

    LastLetterJoiner last_letter;
    WallTime now = WallTime{0} + seconds(1'000'000);
};

TEST_F(Reclaiming, ATombstoneUnderANewerValueDoesNotKeepCompactionBusy) {
    write(1, 0, 3'000, "B");
    idle(26, std::nullopt);
    write(1, 0, 100, "c");
    idle(60);
    const std::int64_t compacted = fact("compacted_bytes");
    EXPECT_LT(stored(), 15'000);
    idle(24 * 40);
    EXPECT_EQ(fact("compacted_bytes"), compacted);
    EXPECT_EQ(get(spread(7), "key"), "c");
}

TEST_F(Reclaiming, ATombstoneIsPurgedAfterACrashHasLostTheNewerValue) {
    write(1, 0, 1, "B");
    restart();
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{}, false, now})));
    ASSERT_TRUE(fine(sync()));
    const Write unsynced{at(spread(0), "key", 1), "c"};
    ASSERT_TRUE(fine(engine->apply({&unsynced, 1})));
    maintain(now);
    ASSERT_GT(fact("compactions"), 0);
    auto crashed = disk->crash(seed, sim::Loss::everything);
    engine.reset();
    disk = std::move(crashed);
    restart();
    ASSERT_EQ(get(spread(0), "key"), "B");
    idle(48);
    EXPECT_EQ(stored(), 0);
}

TEST_F(Reclaiming, AFileIsNotRewrittenAgainWhileTheNewerValueWaitsForItsFlush) {
    tuning.memtable_bytes = 1 << 20;
    restart();
    write(1, 0, 20, "B");
    restart();
    write(1, 0, 1, "c");
    write(2, 0, 300, "a" + Bytes(1'000, '.'));
    idle(1);
    const std::int64_t compactions = fact("compactions"), flushes = fact("flushes");
    ASSERT_GT(compactions, 0);
    disk->set_capacity(disk->used() + 200'000);
    for (int hour = 0; hour < 24 * 10; ++hour) maintain(now + seconds(hour * 3600));
    ASSERT_EQ(fact("flushes"), flushes) << "the memtable does not fit on the disk";
    EXPECT_EQ(fact("compactions"), compactions);
}

TEST_F(Reclaiming, RestartsDoNotRenewTheDailyLimit) {
    const Bytes value = "a" + Bytes(200, '.');
    for (std::uint64_t n = 0; n < 60 * tuning.table_bytes / value.size(); n += 50) {
        write(1, n, n + 1, "B");
        write(1, n + 1, n + 50, value);
    }
    idle(50, std::nullopt);
    restart();
    idle(1);
    ASSERT_GE(fact("compacted_bytes"), static_cast<std::int64_t>(15 * tuning.table_bytes));
    for (int start = 0; start < 3; ++start) {
        restart();
        idle(1);
        EXPECT_EQ(fact("compacted_bytes"), 0) << start;
    }
    maintain(now + seconds(-5 * 3600));
    EXPECT_EQ(fact("compacted_bytes"), 0) << "nor does a clock that is set back";
    idle(24);
    EXPECT_GT(fact("compacted_bytes"), 0) << "the next day has a limit of its own";
}

TEST_F(Reclaiming, RewritesThatFreeNothingBecomeEverRarer) {
    write(1, 1, 500, "B");
    restart();
    // The permit lies between two of the keys, so that the file seems to be covered and nothing can be purged.
    const TokenRange between{spread(1) + 1, spread(1) + 2};
    idle(24 * 64, between);
    EXPECT_GT(fact("compactions"), 1);
    EXPECT_LE(fact("compactions"), 8);
    idle(24 * 33);
    EXPECT_EQ(stored(), 0);
}

TEST_F(Reclaiming, WorkThatAWrongClockMakesDueExpiresNothing) {
    write(1, 0, 3'000, "t");
    write(2, 0, 20, "B");
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{2}, false, now})));
    tuning.l0_compact_tables = 8;
    restart();
    write(1, 3'000, 3'020, "t");
    for (int day = 0; day < 3; ++day) maintain(now + seconds((100 + day) * 86'400));
    EXPECT_GT(fact("flushes"), 0);
    for (std::uint64_t n = 0; n < 3'020; ++n) ASSERT_EQ(get(spread(n), "key"), "t") << n;
}

TEST_F(Reclaiming, RemovedValuesAreFreedWithRoomForOnlyAFewFiles) {
    const Bytes value = "a" + Bytes(1'000, '.');
    write(1, 0, 2'000, value);
    idle(26);
    const std::int64_t full = stored();
    tuning.memtable_bytes = 1 << 20;
    restart();
    write(1, 200, 2'000, "B");
    restart();
    disk->set_capacity(disk->used() + 6 * tuning.table_bytes);
    idle(3);
    EXPECT_LT(stored(), full / 7);
    EXPECT_EQ(get(spread(7), "key"), value);
    EXPECT_EQ(get(spread(700), "key"), "-");
}

TEST_F(Reclaiming, AFewLongValuesAmongManyShortOnesAreFreedWhenTheyAreShortened) {
    write(1, 0, 100, "a" + Bytes(8'000, '.'));
    write(1, 100, 6'000, "a");
    idle(49);
    write(1, 0, 100, "b");
    idle(48);
    EXPECT_LT(stored(), 6'000 * 30);
}

TEST_F(Reclaiming, OneShortenedValueInEachOfManyTablesIsFreed) {
    for (std::uint32_t table = 1; table <= 30; ++table) {
        write(table, 0, 2, "a");
        write(table, 2, 3, "a" + Bytes(4'000, '.'));
    }
    idle(49);
    for (std::uint32_t table = 1; table <= 30; ++table) write(table, 2, 3, "b");
    idle(48);
    EXPECT_LT(stored(), 30 * 400);
}

TEST_F(Reclaiming, NewShortValuesBesideAFewLongOnesStartNoMerge) {
    write(1, 0, 100, "a" + Bytes(8'000, '.'));
    write(1, 100, 6'000, "a");
    tuning.l0_compact_tables = 8;
    restart();
    idle(49);
    write(1, 6'000, 6'100, "a");
    idle(24 * 7);
    const std::int64_t compacted = fact("compacted_bytes");
    write(1, 6'100, 6'200, "a");
    idle(24 * 7);
    EXPECT_EQ(fact("compacted_bytes"), compacted);
}

TEST_F(Reclaiming, ATableGetsItsSpaceBackWhileAnotherIsWrittenWithoutAPause) {
    write(1, 0, 1'000, "a" + Bytes(500, '.'));
    write(1, 0, 1'000, "b");
    std::uint64_t n = 0;
    for (int slice = 0; slice < 6'000; ++slice) {
        now = now + seconds(10);
        for (int i = 0; i < 12; ++i) {
            const Bytes entry = "a" + Bytes(100, '.');
            const Write one{at(spread(++n % 5'000), "key", 2), entry};
            (void)engine->apply({&one, 1});
        }
        ASSERT_TRUE(fine(sync()));
        ASSERT_TRUE(fine(carry_out(engine->maintain(16 << 10, now))));
    }
    EXPECT_LT(engine->table_sizes()->at(TableId{1}).bytes, 120'000u);
}

TEST_F(Reclaiming, DiscardingABlockDoesNotBringBackAValueThatWasRewrittenSince) {
    tuning.l0_compact_tables = 64;
    tuning.l0_stop_tables = 128;
    restart();
    write(1, 0, 20, "a");
    write(2, 0, 20, "a");
    restart();
    write(1, 0, 20, "B");
    restart();
    const std::string tombstones = files("table-").back();
    ASSERT_TRUE(disk->flip_bit(tombstones, 80));
    ASSERT_FALSE(engine->snapshot()->get(at(spread(0), "key")));
    // Dropping the other table rewrites the file with the values, which is then newer than that of the tombstones.
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{2}, true, {}})));
    maintain(now);
    write(1, 1, 2, "c");
    const std::vector<BadBlock> bad = engine->bad_blocks();
    ASSERT_EQ(bad.size(), 1u);
    ASSERT_TRUE(fine(engine->give_up(bad[0])));
    for (int start = 0; start < 2; ++start) {
        EXPECT_EQ(get(spread(0), "key"), "-");
        EXPECT_EQ(get(spread(1), "key"), "c") << "what was written later stays";
        maintain(now);
        restart();
    }
}

}  // namespace
}  // namespace ashlar::lsm
