// Flushes, syncs and starts on a disk that fails or is full.
#include "lsm_stage.h"

namespace ashlar::lsm {
namespace {

TEST_F(LsmTest, WhatWasAppliedIsSyncedThoughAFlushHasFailed) {
    ASSERT_TRUE(fine(open()));
    while (fact("frozen_memtables") == 0) fill(50, 'a');
    ASSERT_TRUE(fine(put(3, "last", "z")));
    disk->judge([](const sim::Call& call) -> std::optional<Code> {
        if (call.syncs() && call.path.starts_with("table-")) return Code::io;
        return std::nullopt;
    });
    EXPECT_FALSE(carry_out(engine->maintain(1 << 20, {})));
    auto refused = put(4, "more", "y");
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::closed);
    EXPECT_FALSE(engine->stats().writable);
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(1, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(get(3, "last"), "z");
}

TEST_F(LsmTest, AFlushThatFailedWithoutASyncIsTriedAgain) {
    for (auto kind : {sim::CallKind::open, sim::CallKind::create, sim::CallKind::append, sim::CallKind::read}) {
        SCOPED_TRACE(sim::name_of(kind));
        disk = std::make_unique<sim::FaultyDisk>();
        ASSERT_TRUE(fine(open()));
        while (fact("frozen_memtables") == 0) fill(50, 'a');
        disk->judge([kind](const sim::Call& call) -> std::optional<Code> {
            if (call.kind == kind && call.path.starts_with("table-")) return Code::io;
            return std::nullopt;
        });
        if (kind != sim::CallKind::read) {
            EXPECT_FALSE(carry_out(engine->maintain(1 << 20, {})));
            EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
        }
        ASSERT_TRUE(fine(put(3, "last", "z")));
        ASSERT_TRUE(fine(sync()));
        disk->heal();
        maintain();
        EXPECT_EQ(fact("frozen_memtables"), 0);
        EXPECT_EQ(fact("flushes"), 1);
        EXPECT_EQ(files("table-").size(), 1u) << "what the failed one wrote is gone";
        disk = disk->crash(1, sim::Loss::everything);
        ASSERT_TRUE(fine(open()));
        EXPECT_EQ(get(3, "last"), "z");
    }
}

TEST_F(LsmTest, AFlushThatKeepsFailingStopsWritesUntilOneSucceeds) {
    ASSERT_TRUE(fine(open()));
    while (fact("frozen_memtables") == 0) fill(50, 'a');
    disk->judge([](const sim::Call& call) -> std::optional<Code> {
        bool hit = call.kind == sim::CallKind::create && call.path.starts_with("table-");
        return hit ? std::optional(Code::io) : std::nullopt;
    });
    int tries = 0;
    for (; engine->stats().writable && tries < 100; ++tries) EXPECT_FALSE(carry_out(engine->maintain(1 << 20, {})));
    EXPECT_EQ(tries, 10);
    EXPECT_NE(engine->stats().why_not.find("injected failure"), std::string::npos) << engine->stats().why_not;
    EXPECT_FALSE(put(4, "more", "y"));
    ASSERT_TRUE(fine(sync())) << "the log goes on";
    disk->heal();
    maintain();
    EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
    EXPECT_TRUE(fine(put(4, "more", "y")));
}

/// As on file systems that keep none of the room set aside, or with log_reserve_bytes: 0; part of the record is
/// written.
TEST_F(LsmTest, WantOfRoomPassesAtWhateverCallOfTheLogItStrikes) {
    for (std::uint64_t reserve : {0u, 8u << 10})
        for (auto [kind, code] : {std::pair{sim::CallKind::append, Code::no_space},
                                  {sim::CallKind::create, Code::no_space},
                                  {sim::CallKind::create, Code::overloaded}})
            for (int strike = 1; strike <= 40; strike += 3) {
                SCOPED_TRACE(kit::text("reserve ", reserve, ", ", sim::name_of(kind), " ", strike));
                tuning.log_reserve_bytes = reserve;
                disk = std::make_unique<sim::FaultyDisk>();
                ASSERT_TRUE(fine(open()));
                int calls = 0;
                disk->judge([&calls, strike, kind = kind, code = code](const sim::Call& call) -> std::optional<Code> {
                    if (call.kind != kind || !call.path.starts_with("log-")) return std::nullopt;
                    ++calls;
                    return calls >= strike && calls < strike + 3 ? std::optional(code) : std::nullopt;
                });
                std::vector<std::uint64_t> kept;
                for (std::uint64_t n = 1; n <= 120; ++n) {
                    auto done = put(spread(n), kit::text("key-", n), Bytes(900, 'x'));
                    // It is tried again, as the kernel does, whether anybody writes or not.
                    auto synced = sync();
                    if (done && synced) kept.push_back(n);
                    EXPECT_TRUE(synced || synced.error().code == Code::no_space) << synced.error().detail;
                    EXPECT_TRUE(done || done.error().code != Code::closed) << done.error().detail;
                }
                ASSERT_GT(kept.size(), 100u);
                EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
                disk = disk->crash(static_cast<std::uint64_t>(strike), sim::Loss::everything);
                ASSERT_TRUE(fine(open()));
                for (std::uint64_t n : kept) ASSERT_EQ(get(spread(n), kit::text("key-", n)), Bytes(900, 'x')) << n;
            }
}

TEST_F(LsmTest, AcknowledgesNothingInADirectoryThatAStartWouldNotFind) {
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(3, "before", "a")));
    ASSERT_TRUE(fine(sync()));
    disk->judge([](const sim::Call& call) -> std::optional<Code> {
        return call.kind == sim::CallKind::free_bytes ? std::optional(Code::unavailable) : std::nullopt;
    });
    ASSERT_TRUE(fine(put(3, "while", "b")));
    for (int n = 0; n < 3; ++n) EXPECT_FALSE(sync()) << "however often it is asked";
    EXPECT_LT(engine->synced(), engine->applied());
    EXPECT_FALSE(engine->stats().writable);
    EXPECT_FALSE(put(3, "after", "c"));
    disk->heal();
    ASSERT_TRUE(fine(sync()));
    EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
    ASSERT_TRUE(fine(put(3, "after", "c")));
}

TEST_F(LsmTest, NoticesThatTheDirectoryIsGoneWithoutAWrite) {
    ASSERT_TRUE(fine(open()));
    disk->judge([](const sim::Call& call) -> std::optional<Code> {
        return call.kind == sim::CallKind::free_bytes ? std::optional(Code::unavailable) : std::nullopt;
    });
    maintain(WallTime{10'000'000});
    EXPECT_FALSE(engine->stats().writable);
    disk->heal();
    maintain(WallTime{12'000'000});
    EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
}

TEST_F(LsmTest, TellsTheOperatorOfADiskThatFills) {
    tuning.disk_reserve_bytes = 1 << 20;
    disk->set_capacity(200 << 20);
    ASSERT_TRUE(fine(open()));
    std::int64_t clock = 0;
    std::size_t told = host->log().lines().size();
    auto newest = [&](std::uint64_t capacity) {
        disk->set_capacity(capacity);
        for (int n = 0; n < 3; ++n) maintain(WallTime{clock += 10'000'000});
        auto lines = host->log().lines();
        std::string out;
        for (; told < lines.size(); ++told) out += lines[told].second + "|";
        return out;
    };
    EXPECT_EQ(newest(150 << 20), "");
    EXPECT_EQ(fact("disk_fullness"), 0);
    EXPECT_NE(newest(20 << 20).find("nearly full"), std::string::npos);
    EXPECT_EQ(fact("disk_fullness"), 1);
    EXPECT_EQ(newest(19 << 20), "") << "once";
    EXPECT_NE(newest(900 << 10).find("the disk is full: "), std::string::npos);
    EXPECT_EQ(fact("disk_fullness"), 2);
    EXPECT_LT(fact("disk_free_bytes"), 1 << 20);
    EXPECT_NE(newest(20 << 20).find("has free space again"), std::string::npos);
    EXPECT_NE(newest(200 << 20).find("no longer nearly full"), std::string::npos);
}

TEST_F(LsmTest, PointsToTheInodesIfADiskWithFreeBytesCannotCreateFiles) {
    ASSERT_TRUE(fine(open()));
    disk->judge([](const sim::Call& call) {
        return call.kind == sim::CallKind::create ? std::optional(Code::no_space) : std::nullopt;
    });
    for (std::uint64_t n = 0; fact("frozen_memtables") == 0; ++n) ASSERT_TRUE(fine(put(spread(n), "key", "a")));
    for (int look = 1; look <= 3; ++look) (void)carry_out(engine->maintain(64 << 10, WallTime{0} + seconds(10 * look)));
    ASSERT_FALSE(engine->stats().writable);
    std::string log;
    for (const auto& line : host->log().lines()) log += line.second;
    EXPECT_NE(log.find("inodes"), std::string::npos) << log;
    EXPECT_EQ(log.find("are reserved"), std::string::npos) << log;
}

TEST_F(LsmTest, ADiskIsNearlyFullBelowATenthOfItAndBelowWhatCompactionWrites) {
    tuning.memtable_bytes = 8 << 20;
    tuning.table_bytes = tuning.log_segment_bytes = 16 << 20;
    tuning.l0_compact_tables = 64;  // they wait
    tuning.compress = false;
    ASSERT_TRUE(fine(open()));
    std::int64_t clock = 0;
    const auto fullness_at = [&](std::uint64_t free, std::int64_t size) {
        disk->set_capacity(std::uint64_t{1} << 50);
        const std::uint64_t used = (std::uint64_t{1} << 50) - *disk->free_bytes();
        disk->set_capacity(used + free);
        host->meter().counter("disk_size_bytes").set(size);  // as a host does
        maintain(WallTime{clock += 10'000'000});
        return fact("disk_fullness");
    };
    constexpr std::int64_t mib = 1 << 20, gib = 1 << 30, tib = std::int64_t{1} << 40;
    EXPECT_EQ(fullness_at(70 * mib, 0), 0) << "nobody tells its size";
    EXPECT_EQ(fullness_at(70 * mib, 690 * mib), 0);
    EXPECT_EQ(fullness_at(70 * mib, 710 * mib), 1);
    EXPECT_EQ(fullness_at(101 * gib, 100 * tib), 0) << "of a very large one 100 GiB are plenty";
    EXPECT_EQ(fullness_at(99 * gib, 100 * tib), 1);

    disk->set_capacity(std::nullopt);
    for (std::uint64_t n = 0; n < 100; ++n) {
        ASSERT_TRUE(fine(put(spread(n), kit::text(n), Bytes(1 << 20, 'x'))));
        ASSERT_TRUE(fine(sync()));
        maintain(WallTime{clock += 10'000'000});
    }
    EXPECT_EQ(fullness_at(70 * mib, 0), 1) << "a compaction writes up to 100 MB before it removes as many";
    EXPECT_EQ(fullness_at(130 * mib, 0), 0);
    EXPECT_TRUE(engine->stats().writable);
}

TEST_F(LsmTest, AnEngineWhoseLogFailedSaysSoInsteadOfNothingToDo) {
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(3, "k", "z")));
    disk->fail_nth_sync(1);
    EXPECT_FALSE(sync());
    disk->heal();
    auto again = sync();
    ASSERT_FALSE(again);
    EXPECT_EQ(again.error().code, Code::closed);
    EXPECT_EQ(get(3, "k"), "z") << "reads go on";
}

TEST_F(LsmTest, StartsOnAFullDiskWithItsLogInMemory) {
    ASSERT_TRUE(fine(open()));
    fill(2000, 'a');
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(1, sim::Loss::everything);
    disk->set_capacity(disk->used());
    ASSERT_TRUE(fine(open()));
    EXPECT_FALSE(put(1, "k", "v"));
    for (std::uint64_t n = 0; n < 2000; n += 7) ASSERT_EQ(get(spread(n), kit::text("key-", n)), "a0123456789");
    // The log is all there is of it until it is flushed: a start that could not do so lets none of it go.
    disk = disk->crash(1, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    for (std::uint64_t n = 0; n < 2000; n += 7) ASSERT_EQ(get(spread(n), kit::text("key-", n)), "a0123456789");
    disk->set_capacity(std::nullopt);
    maintain(WallTime{5'000'000});
    ASSERT_TRUE(fine(put(1, "k", "v")));
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(2, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(get(1, "k"), "v");
    for (std::uint64_t n = 0; n < 2000; n += 7) ASSERT_EQ(get(spread(n), kit::text("key-", n)), "a0123456789");
}

/// Each start draws another identity for the directory, until one has put it down.
TEST_F(LsmTest, AFirstStartThatWasBrokenOffAnywhereDoesNotHinderTheNext) {
    for (Code code : {Code::no_space, Code::io}) {
        for (int good = 0;; ++good) {
            SCOPED_TRACE(good);
            disk = std::make_unique<sim::FaultyDisk>();
            int calls = 0;
            disk->judge([&calls, good, code](const sim::Call&) -> std::optional<Code> {
                return calls++ < good ? std::nullopt : std::optional(code);
            });
            seed = 1;
            const bool finished = open().has_value() && calls <= good;
            engine.reset();
            disk = disk->crash(1, sim::Loss::nothing);
            seed = 2;
            ASSERT_TRUE(fine(open()));
            ASSERT_TRUE(fine(put(3, "key", "a")));
            ASSERT_TRUE(fine(sync()));
            EXPECT_EQ(get(3, "key"), "a");
            if (finished) break;
        }
    }
}

TEST_F(LsmTest, KeepsTheReserveFree) {
    tuning.disk_reserve_bytes = 1 << 20;
    disk->set_capacity(3 << 20);
    ASSERT_TRUE(fine(open()));
    Result<Sequence> done = Sequence{0};
    for (std::uint64_t n = 0; done && n < 100'000; ++n) {
        done = put(spread(n), kit::text("key-", n), Bytes(200, 'x'));
        if (done || done.error().code == Code::overloaded) {
            ASSERT_TRUE(fine(sync()));
            maintain();
            done = n;
        }
    }
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, Code::no_space);
    EXPECT_NE(done.error().detail.find("1048576"), std::string::npos) << done.error().detail;
    EXPECT_GT(*disk->free_bytes(), 900u << 10);
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{1}, true, {}})));
    ASSERT_TRUE(fine(sync()));
    maintain(WallTime{5'000'000});
    EXPECT_TRUE(fine(put(1, "k", "v"))) << "room again";
}

TEST_F(LsmTest, LooksForRoomAgainAfterItRefusedWhatWouldNotFit) {
    // Above the reserve, but not by enough for a large write.
    tuning.disk_reserve_bytes = 150 << 10;
    disk->set_capacity(250 << 10);
    ASSERT_TRUE(fine(open()));
    maintain(WallTime{1'000'000});
    auto refused = put(2, "large", Bytes(40'000, 'x'));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::no_space);
    EXPECT_GT(*disk->free_bytes(), 150u << 10);
    disk->set_capacity(std::nullopt);
    maintain(WallTime{5'000'000});
    EXPECT_TRUE(fine(put(2, "large", Bytes(40'000, 'x')))) << "nothing else had to be written in between";
}

TEST_F(LsmTest, KnowsOfNewRoomBeforeAnythingIsRefused) {
    // It saw the disk nearly full, and then nobody wrote.
    tuning.disk_reserve_bytes = 150 << 10;
    disk->set_capacity(250 << 10);
    ASSERT_TRUE(fine(open()));
    maintain(WallTime{1'000'000});
    disk->set_capacity(std::nullopt);
    maintain(WallTime{5'000'000});
    EXPECT_TRUE(fine(put(2, "large", Bytes(40'000, 'x'))));
}

TEST_F(LsmTest, AFullDiskPassesWithoutARestart) {
    tuning.memtable_bytes = 16 << 10;
    tuning.compress = false;
    for (std::uint64_t room : {100u, 5'000u, 20'000u, 50'000u}) {
        SCOPED_TRACE(room);
        disk = std::make_unique<sim::FaultyDisk>();
        ASSERT_TRUE(fine(open()));
        disk->set_capacity(disk->used() + room);
        std::int64_t clock = 1'000'000;
        auto patiently = [&](std::uint64_t n) {
            (void)carry_out(engine->maintain(1 << 20, WallTime{clock += 2'000'000}));
            auto done = put(spread(n), kit::text("key-", n), Bytes(500, 'x'));
            return done ? sync() : Result<void>(done.error());
        };
        std::vector<std::uint64_t> written;
        // However long it is asked, the answer of a full disk is the same. (It may find some room by a flush.)
        for (std::uint64_t n = 1; n <= 500; ++n) {
            if (auto done = patiently(n))
                written.push_back(n);
            else
                ASSERT_EQ(done.error().code, Code::no_space) << n << ": " << done.error().detail;
        }
        ASSERT_LT(written.size(), 450u);
        EXPECT_FALSE(engine->stats().writable);
        EXPECT_FALSE(engine->stats().why_not.empty());
        disk->set_capacity(std::nullopt);
        ASSERT_TRUE(fine(sync()));
        maintain(WallTime{clock += 2'000'000});
        EXPECT_TRUE(engine->stats().writable) << engine->stats().why_not;
        ASSERT_TRUE(fine(patiently(20'000)));
        disk = disk->crash(1, sim::Loss::everything);
        ASSERT_TRUE(fine(open()));
        for (std::uint64_t n : written) ASSERT_EQ(get(spread(n), kit::text("key-", n)), Bytes(500, 'x')) << n;
        EXPECT_EQ(get(spread(20'000), "key-20000"), Bytes(500, 'x'));
    }
}

TEST_F(LsmTest, TakesNoWriteBehindALogThatWasNeverSynced) {
    ASSERT_TRUE(fine(open()));
    fill(500, 'a');
    ASSERT_TRUE(fine(carry_out(engine->sync(SyncDepth::written))));
    disk = disk->crash(1, sim::Loss::nothing);  // the process dies: what was written is there, but not for good
    disk->set_capacity(disk->used());
    ASSERT_TRUE(fine(open()));
    disk->set_capacity(std::nullopt);
    // There is room again, but the old log was not flushed yet: a synced record behind it would stand behind a hole
    // after a power cut.
    auto early = put(1, "k", "v");
    ASSERT_FALSE(early);
    EXPECT_EQ(early.error().code, Code::no_space);
    maintain(WallTime{5'000'000});
    ASSERT_TRUE(fine(put(1, "k", "v")));
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(2, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(get(1, "k"), "v");
    EXPECT_EQ(get(spread(499), "key-499"), "a0123456789");
}

TEST_F(LsmTest, RefusesADirectoryThatLostItsNameOfTheManifest) {
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "k", "v")));
    ASSERT_TRUE(fine(sync()));
    engine.reset();
    ASSERT_TRUE(fine(disk->remove("current")));
    auto refused = open();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::corrupt);
    EXPECT_NE(refused.error().detail.find("current"), std::string::npos);
}

// A seed of the simulator: a compaction saw writes that were never synced, the power went, and a table dropped in the
// next life was shown still, for its file bore a later sequence than the retirement.
TEST_F(LsmTest, ARetirementHidesFilesThatAreAheadOfALostLog) {
    ASSERT_TRUE(fine(open()));
    for (char letter : {'a', 'b', 'c', 'd'}) {
        fill(2'000, letter);
        ASSERT_TRUE(fine(sync()));
    }
    for (std::uint64_t n = 0; n < 200; ++n) ASSERT_TRUE(fine(put(spread(n), "never synced", "x")));
    maintain();
    ASSERT_GT(fact("compactions"), 0);
    disk = disk->crash(1, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    Bytes before = get(spread(1), "key-1");
    EXPECT_NE(before, "-");
    Retirement all;
    all.table = at(0, "").table;
    all.whole = true;
    ASSERT_TRUE(fine(engine->retire(all)));
    for (std::uint64_t n = 0; n < 2'000; ++n) ASSERT_EQ(get(spread(n), kit::text("key-", n)), "-") << n;
}

}  // namespace
}  // namespace ashlar::lsm
