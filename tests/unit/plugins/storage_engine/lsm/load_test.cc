// Tests where loaded SSTables go and how often they are rewritten, and the cost of a tree with many files.
#include <map>

#include "lsm_stage.h"
#include "random.h"

extern std::size_t requested_bytes;

namespace ashlar::lsm {
namespace {

/// The sizes are those of the default settings, divided by 1,024.
class Loads : public LsmTest {
protected:
    static constexpr std::uint64_t entry_bytes = 220;  ///< on disk

    /// One of `of` equal partitions of a table.
    struct Part {
        std::uint32_t table;
        std::uint64_t number, of;
        TokenRange tokens() const { return {~Token{0} / of * number, ~Token{0} / of * (number + 1) - 1}; }
    };

    Loads() {
        tuning.compress = false;
        tuning.table_bytes = 64 << 10;
        tuning.level_base_bytes = 256 << 10;
        tuning.level_ratio = 10;
        tuning.block_bytes = 1024;
    }
    void SetUp() override { ASSERT_TRUE(fine(open())); }

    /// Returns the partitions of the tables in a scattered order.
    std::vector<Part> parts(std::uint32_t tables, std::uint64_t partitions) {
        std::vector<Part> out;
        for (std::uint32_t table = 1; table <= tables; ++table)
            for (std::uint64_t n = 0; n < partitions; ++n) out.push_back({table, n, partitions});
        for (std::size_t i = out.size(); i > 1; --i) std::swap(out[i - 1], out[random_.below(i)]);
        return out;
    }
    Write entry_of(const Part& part, std::uint64_t n, std::uint64_t keys) const {
        const TokenRange tokens = part.tokens();
        return {at(tokens.first + (tokens.last - tokens.first) / keys * n, "key", part.table), value_};
    }
    void apply(const Write& write) {
        ASSERT_TRUE(fine(engine->apply({&write, 1})));
        if (engine->applied() % 16 != 0) return;
        ASSERT_TRUE(fine(sync()));
        maintain(now_);
    }
    /// Loads a partition as a node does. After each commit, clients write `writes` keys all over the first table.
    void load(const Part& part, std::uint64_t keys, std::uint64_t writes = 0) {
        for (std::uint64_t n = 0; n < keys;) {
            const auto one = engine->load(TableId{part.table}, part.tokens());
            while (n < keys && !one->is_full()) {
                const Write write = entry_of(part, n++, keys);
                ASSERT_TRUE(fine(one->add({&write, 1})));
            }
            ASSERT_TRUE(fine(one->seal()));
            std::unique_ptr<Work> work;
            for (int asked = 0; (work = one->commit()) == nullptr; ++asked) {
                ASSERT_LT(asked, 1000);
                maintain(now_);
            }
            ASSERT_TRUE(fine(carry_out(std::move(work))));
            maintain(now_);
            for (std::uint64_t i = 0; i < writes; ++i) apply({at(random_.next(), "written"), value_});
        }
    }
    /// Lets the loads end, and returns the bytes written to SSTables for each byte that was loaded.
    double amplification() {
        maintain(now_ = now_ + seconds(120));
        const auto written = static_cast<double>(fact("loaded_bytes") + fact("compacted_bytes"));
        return written / static_cast<double>(fact("loaded_bytes"));
    }
    /// Writes three of every four partitions in the ordinary way, loads the others, and returns the amplification.
    double take_over_partitions(std::uint32_t tables, std::uint64_t partitions, std::uint64_t keys) {
        const std::vector<Part> all = parts(tables, partitions);
        for (std::uint64_t n = 0; n < keys; ++n)
            for (const Part& part : all)
                if (part.number % 4 != 1) apply(entry_of(part, n * 7919 % keys, keys));
        for (int start = 0; start < 3; ++start) {
            EXPECT_TRUE(sync() && open());
            maintain(now_);
        }
        EXPECT_TRUE(fine(open()));
        for (const Part& part : all)
            if (part.number % 4 == 1) load(part, keys);
        EXPECT_EQ(engine->stats().entries_estimate, all.size() * keys);
        return amplification();
    }

    sim::SeededRandom random_{5};
    const Bytes value_ = Bytes(200, 'a');
    WallTime now_ = WallTime{0} + seconds(1000);
};

TEST_F(Loads, AnEmptyNodeRewritesNothingThatItLoads) {
    for (const std::uint64_t file_bytes : {4u << 10, 200u << 10}) {
        engine.reset();
        disk = std::make_unique<sim::FaultyDisk>();
        ASSERT_TRUE(fine(open()));
        for (const Part& part : parts(4, (1 << 20) / file_bytes)) load(part, file_bytes / entry_bytes);
        EXPECT_EQ(amplification(), 1.0) << "with partitions of " << file_bytes << " bytes";
        EXPECT_EQ(fact("level_3_bytes"), fact("loaded_bytes"));
    }
}

TEST_F(Loads, WritesOfClientsAreNotMergedIntoTheLastLevelUntilTheLoadsHaveEnded) {
    for (const Part& part : parts(2, 256)) load(part, (4 << 10) / entry_bytes, 4);
    ASSERT_GT(fact("level_1_bytes"), fact("level_2_bytes") / 10) << "level 1 is above its target";
    EXPECT_EQ(fact("level_2_bytes"), fact("loaded_bytes"));
    EXPECT_LE(fact("compacted_bytes"), fact("loaded_bytes") / 2) << "only the clients' writes are compacted";
    (void)amplification();
    EXPECT_LE(fact("level_1_bytes"), fact("level_2_bytes") / 10);
}

TEST_F(Loads, HeavyWritesAreNeitherSlowedDownNorRejectedBecauseOfLoads) {
    for (const Part& part : parts(1, 256)) {
        load(part, (4 << 10) / entry_bytes, 40);
        EngineHealth health;
        engine->health(health);
        ASSERT_EQ(health.write_slowdown_percent, 0u);
    }
}

TEST_F(Loads, ANodeThatTakesOverLargePartitionsRewritesOnlyTheFilesAtTheirEdges) {
    EXPECT_LE(take_over_partitions(2, 16, (200 << 10) / entry_bytes), 1.5);
}

TEST_F(Loads, ANodeThatTakesOverSmallPartitionsWritesAtMostThreeBytesForEach) {
    for (const std::uint64_t kilobytes : {4u, 16u, 40u}) {
        engine.reset();
        disk = std::make_unique<sim::FaultyDisk>();
        ASSERT_TRUE(fine(open()));
        EXPECT_LE(take_over_partitions(2, 64, (kilobytes << 10) / entry_bytes), 3.0) << kilobytes << " KiB each";
    }
}

TEST_F(Loads, LoadsThatOverlapEveryLevelWaitForCompactionAndNeverBlockWrites) {
    const Part part{1, 0, 1};
    for (int n = 0; n < 100; ++n) {
        const auto one = engine->load(TableId{1}, TokenRange{});
        for (std::uint64_t i = 0; i < 300; ++i) {
            const Write write = entry_of(part, i, 300);
            ASSERT_TRUE(fine(one->add({&write, 1})));
        }
        ASSERT_TRUE(fine(one->seal()));
        ASSERT_TRUE(fine(carry_out(one->commit())));
    }
    EXPECT_EQ(fact("level_0_tables"), tuning.l0_compact_tables + 1);
}

TEST_F(Loads, AFlushGetsItsTurnBetweenLoadsThatFollowEachOtherWithoutAPause) {
    while (fact("frozen_memtables") == 0) ASSERT_TRUE(fine(put(random_.next(), "key", value_)));
    for (const Part& part : parts(1, 64)) {
        const auto one = engine->load(TableId{1}, part.tokens());
        const Write write = entry_of(part, 0, 1);
        ASSERT_TRUE(one->add({&write, 1}) && one->seal());
        auto commit = one->commit();
        ASSERT_TRUE(fine(carry_out(engine->maintain(64 << 10, now_))));
        ASSERT_TRUE(fine(carry_out(std::move(commit))));
    }
    EXPECT_EQ(fact("flushes"), 1);
    EXPECT_GE(fact("loads"), 60);
}

/// The cost is counted in files that are examined and in bytes that are allocated, since each list of files takes some.
TEST_F(Loads, TheEventLoopsWorkForANewSSTableDoesNotFollowTheNumberOfFiles) {
    std::map<std::uint64_t, std::pair<std::int64_t, std::size_t>> costs;
    for (const std::uint64_t files : {150u, 2400u}) {
        engine.reset();
        disk = std::make_unique<sim::FaultyDisk>();
        ASSERT_TRUE(fine(open()));
        for (const Part& part : parts(1, files)) load(part, 1);
        ASSERT_TRUE(fine(sync()));
        (void)amplification();
        const std::int64_t examined = fact("examined_tables");
        std::size_t allocated = 0;
        const auto on_loop = [&allocated](const auto& call) {
            const std::size_t before = requested_bytes;
            call();
            allocated += requested_bytes - before;
        };
        // More data would add a level, which happens too rarely to count and lists every file in the manifest.
        while (fact("flushes") < 20) {
            while (fact("frozen_memtables") == 0)
                for (int n = 0; n < 50; ++n) ASSERT_TRUE(fine(put(1, kit::text(engine->applied()), value_)));
            ASSERT_TRUE(fine(sync()));
            for (std::unique_ptr<Work> work; on_loop([&] { work = engine->maintain(64 << 10, now_); }), work;) {
                work->run();
                on_loop([&] { EXPECT_TRUE(fine(work->finish())); });
            }
        }
        costs[files] = {fact("examined_tables") - examined, allocated};
    }
    EXPECT_LE(costs[2400].first, 2 * costs[150].first);
    EXPECT_LE(costs[2400].second, 2 * costs[150].second);
}

TEST_F(Loads, ALargeTreeFreesTheSpaceOfManyDroppedRangesWithoutSurveyingItEachTime) {
    const std::vector<Part> all = parts(1, 1000);
    tuning.table_bytes = 512;  // No file is small enough to be merged with its neighbours.
    ASSERT_TRUE(fine(open()));
    for (const Part& part : all) load(part, 2);
    const std::int64_t examined = fact("examined_tables");
    for (const Part& part : std::span(all).first(200))
        ASSERT_TRUE(fine(engine->retire({{part.tokens().first, part.tokens().first}, TableId{1}, true, WallTime{0}})));
    maintain(now_);
    EXPECT_EQ(engine->stats().entries_estimate, 1800u);
    EXPECT_LE(fact("examined_tables") - examined, 200 * 300);
}

}  // namespace
}  // namespace ashlar::lsm
