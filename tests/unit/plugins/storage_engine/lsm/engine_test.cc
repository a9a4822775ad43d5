// What is this engine's own, beside what the contract suite asks of every engine.
#include "lsm_stage.h"

extern std::size_t allocations;  // counted_new.cc

namespace ashlar::lsm {
namespace {

TEST_F(LsmTest, SaysWhatItsStartHasReplayed) {
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(engine->figures().replayed_records, 0u);
    for (std::uint64_t n = 0; n < 5; ++n) ASSERT_TRUE(fine(put(spread(n), "key", Bytes(100, 'x'))));
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(1, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(engine->figures().replayed_records, 5u);
    EXPECT_GT(engine->figures().replayed_bytes, 500u);
    EXPECT_LT(engine->figures().replayed_bytes, 1000u);
    disk = disk->crash(1, sim::Loss::everything);
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(engine->figures().replayed_records, 0u) << "they are in a table file now";
}

TEST_F(LsmTest, AStartTellsHowMuchOfTheLogIsRead) {
    tuning.log_segment_bytes = 16 << 10;
    ASSERT_TRUE(fine(open()));
    for (std::uint64_t n = 0; n < 50; ++n) ASSERT_TRUE(fine(put(spread(n), "key", Bytes(1000, 'x'))));
    ASSERT_TRUE(fine(sync()));
    disk = disk->crash(1, sim::Loss::everything);
    std::int64_t bytes = 0;
    ASSERT_GT(files("log-").size(), 2u);
    for (const std::string& name : files("log-")) bytes += static_cast<std::int64_t>(disk->contents(name).size());
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(host->meter().counter("replay_bytes").value, bytes);
    EXPECT_EQ(host->meter().counter("replayed_bytes").value, bytes);
}

TEST_F(LsmTest, AGetFromMemoryAllocatesNothing) {
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(7, "key", "abc")));
    std::size_t before = allocations;
    for (int i = 0; i < 100; ++i) {
        auto found = engine->get(at(7, "key"));
        ASSERT_EQ(found->entry(), "abc");
        ASSERT_TRUE(found->owned.empty());
        ASSERT_EQ(engine->get(at(7, "none"))->state, Found::State::absent);
    }
    EXPECT_EQ(allocations, before);
}

TEST_F(LsmTest, AnApplyAllocatesLessThanOnceInAWhile) {
    tuning.memtable_bytes = tuning.log_segment_bytes = 8 << 20;
    ASSERT_TRUE(fine(open()));
    for (std::uint64_t n = 0; n < 100; ++n) ASSERT_TRUE(fine(put(spread(n), "key", Bytes(100, 'x'))));
    std::size_t before = allocations;
    Bytes entry(1000, 'x');
    for (std::uint64_t n = 1000; n < 2000; ++n) ASSERT_TRUE(fine(put(spread(n), "key", entry)));
    EXPECT_LT(allocations - before, 20u) << "for 1000 writes";
}

TEST_F(LsmTest, ASyncAllocatesOnceOnTheLoop) {
    tuning.memtable_bytes = tuning.log_segment_bytes = 8 << 20;
    ASSERT_TRUE(fine(open()));
    Bytes entry(1000, 'x');
    std::size_t count = 0;
    for (std::uint64_t n = 0; n < 500; ++n) {
        ASSERT_TRUE(fine(put(spread(n), "key", entry)));
        std::size_t before = allocations;
        auto work = engine->sync(SyncDepth::synced);
        std::size_t made = allocations - before;
        work->run();
        before = allocations;
        ASSERT_TRUE(fine(work->finish()));
        ASSERT_EQ(engine->synced(), n + 1);
        if (n >= 100) count += made + allocations - before;
    }
    EXPECT_LE(count, 420u) << "for 400 syncs: the work itself";
}

TEST_F(LsmTest, StatsCountTheSnapshotsThatAreHeld) {
    ASSERT_TRUE(fine(open()));
    auto first = engine->snapshot();
    auto second = engine->snapshot();
    EXPECT_EQ(fact("snapshots"), 2);
    first.reset();
    EXPECT_EQ(fact("snapshots"), 1);
}

TEST_F(LsmTest, CompactionKeepsLevelsInBoundsAndRewritesLittle) {
    ASSERT_TRUE(fine(open()));
    for (char letter = 'a'; letter < 'i'; ++letter) fill(8000, letter);
    ASSERT_TRUE(fine(sync()));
    maintain();
    EXPECT_LE(fact("level_0_tables"), 4);
    EXPECT_LE(fact("level_1_bytes"), 160 << 10);
    EXPECT_GT(fact("compactions"), 3);
    std::int64_t flushed = fact("flushed_bytes"), compacted = fact("compacted_bytes");
    EXPECT_LT(compacted, flushed * 12) << "write amplification";
    for (std::uint64_t n = 0; n < 8000; n += 13)
        ASSERT_EQ(get(spread(n), kit::text("key-", n)), "0123456789abcdefgh") << n;
    ASSERT_TRUE(fine(open()));
    for (std::uint64_t n = 0; n < 8000; n += 17)
        ASSERT_EQ(get(spread(n), kit::text("key-", n)), "0123456789abcdefgh") << n;
}

TEST_F(LsmTest, ASnapshotKeepsItsFilesAndNoLonger) {
    ASSERT_TRUE(fine(open()));
    fill(3000, 'a');
    maintain();
    auto snapshot = engine->snapshot();
    std::size_t held = files("table-").size();
    ASSERT_GT(held, 0u);
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{0}, true, {}})));
    maintain();
    EXPECT_EQ(files("table-").size(), held);
    EXPECT_EQ(get(spread(5), "key-5"), "-");
    auto old = snapshot->get(at(spread(5), "key-5"));
    ASSERT_TRUE(fine(old));
    EXPECT_EQ(old->entry(), "a0123456789");
    old->pin.reset();
    snapshot.reset();
    maintain();
    EXPECT_EQ(files("table-").size(), 0u);
}

TEST_F(LsmTest, ATombstoneStaysWhileAnotherRunHoldsTheKey) {
    tuning.l0_compact_tables = 64;
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "covered", "v")));
    flush();
    ASSERT_TRUE(fine(put(1, "covered", "T")));
    ASSERT_TRUE(fine(put(1, "alone", "T")));
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{0}, false, WallTime{5}})));
    flush();
    EXPECT_EQ(get(1, "covered"), "Tv") << "the older run holds what it covers";
    EXPECT_EQ(get(1, "alone"), "-");
    EXPECT_GT(fact("forgotten_entries"), 0);
}

TEST_F(LsmTest, AKeyThatIsWrittenOftenIsLookedForInTheFilesOnce) {
    tuning.block_cache_bytes = 0;
    disk->set_page_cache(sim::FaultyDisk::PageCache::empty);
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "covered", "a")));
    ASSERT_TRUE(fine(put(1, "apart", "a")));
    flush();
    ASSERT_TRUE(fine(put(1, "covered", "ab")));
    ASSERT_TRUE(fine(put(1, "apart", "b")));
    auto state = [&](View key) { return engine->get(at(1, key))->state; };
    EXPECT_EQ(state("covered"), Found::State::needs_disk);
    EXPECT_EQ(get(1, "covered"), "ab");
    EXPECT_EQ(state("covered"), Found::State::present);
    ASSERT_TRUE(fine(put(1, "covered", "abc")));
    EXPECT_EQ(engine->get(at(1, "covered"))->entry(), "abc");
    EXPECT_EQ(get(1, "apart"), "ab");
    EXPECT_EQ(state("apart"), Found::State::needs_disk) << "the files hold what the newest piece lacks";

    flush();
    ASSERT_TRUE(fine(put(1, "covered", "x")));
    EXPECT_EQ(get(1, "covered"), "abcx");
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{0}, true, {}})));
    EXPECT_EQ(get(1, "covered"), "-");
    ASSERT_TRUE(fine(put(1, "covered", "y")));
    EXPECT_EQ(get(1, "covered"), "y");
}

TEST_F(LsmTest, TheLoopReadsWhatTheSystemHasInMemory) {
    tuning.block_cache_bytes = 0;
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "key", "a")));
    flush();
    auto found = [&](View key) { return engine->get(at(1, key)); };
    disk->set_page_cache(sim::FaultyDisk::PageCache::empty);
    EXPECT_EQ(found("key")->state, Found::State::needs_disk);
    disk->set_page_cache(sim::FaultyDisk::PageCache::full);
    EXPECT_EQ(found("key")->entry(), "a");
    disk->fail_reads("table-");
    EXPECT_EQ(found("key")->state, Found::State::needs_disk) << "a lane finds out why";
    disk->heal();
    ASSERT_TRUE(disk->flip_bit(files("table-").front(), 8));
    EXPECT_EQ(found("key").error().code, Code::corrupt) << "checksums hold here, too";
    EXPECT_EQ(engine->bad_blocks().size(), 1u);
}

TEST_F(LsmTest, ABadSectorThatComesBackWithWrongBytesIsCorrupt) {
    tuning.block_cache_bytes = 0;
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "key", "a")));
    flush();
    const std::string file = files("table-").front();
    disk->fail_sectors(file, 0, 1);
    EXPECT_EQ(engine->snapshot()->get(at(1, "key")).error().code, Code::io);
    EXPECT_TRUE(engine->bad_blocks().empty());
    EXPECT_EQ(engine->give_up(engine->rewriting().at(0)).error().code, Code::overloaded) << "the error may pass";
    disk->mend_sectors();
    ASSERT_TRUE(disk->flip_bit(file, 8));
    const auto retry = engine->maintain(1 << 20, WallTime{0} + seconds(3600));
    retry->run();
    ASSERT_TRUE(fine(retry->finish()));
    EXPECT_EQ(engine->bad_blocks().size(), 1u);
}

TEST_F(LsmTest, TheLoopReadsFewBlocksForOneKey) {
    tuning.block_cache_bytes = 0;
    tuning.l0_compact_tables = 64;
    disk->set_page_cache(sim::FaultyDisk::PageCache::full);
    ASSERT_TRUE(fine(open()));
    for (const char* piece : {"a", "b", "c"}) {
        EXPECT_EQ(engine->get(at(1, "key"))->state, *piece == 'a' ? Found::State::absent : Found::State::present);
        ASSERT_TRUE(fine(put(1, "key", piece)));
        flush();
    }
    EXPECT_EQ(engine->get(at(1, "key"))->state, Found::State::needs_disk);
    EXPECT_EQ(get(1, "key"), "abc");
}

TEST_F(LsmTest, AnUpdateIsJoinedOnlyWithWhatItHasNotSeen) {
    ASSERT_TRUE(fine(open()));
    auto update = [&](View entry, Sequence seen) {
        return engine->apply_update(Write{at(1, "key"), entry}, seen).has_value();
    };
    ASSERT_TRUE(fine(put(1, "key", "a")));
    const Sequence seen = engine->applied();
    ASSERT_TRUE(update("b", seen)) << "which has all of the first, as whoever calls promises";
    EXPECT_EQ(get(1, "key"), "b");
    ASSERT_TRUE(update("c", seen)) << "which has not seen the second";
    EXPECT_EQ(get(1, "key"), "bc");
    ASSERT_TRUE(update("d", 0));
    EXPECT_EQ(get(1, "key"), "bcd");
}

TEST_F(LsmTest, AnUpdateThatHasSeenAllIsNotLookedForInTheFiles) {
    tuning.block_cache_bytes = 0;
    disk->set_page_cache(sim::FaultyDisk::PageCache::empty);
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(1, "key", "a")));
    const Sequence before = engine->applied();
    flush();
    ASSERT_TRUE(fine(engine->apply_update(Write{at(1, "key"), "ab"}, engine->applied())));
    EXPECT_EQ(engine->get(at(1, "key"))->entry(), "ab");
    flush();
    ASSERT_TRUE(fine(engine->apply_update(Write{at(1, "key"), "ac"}, before)));
    EXPECT_EQ(engine->get(at(1, "key"))->state, Found::State::needs_disk) << "the files have something newer";
    EXPECT_EQ(get(1, "key"), "abc");
}

TEST_F(LsmTest, AFlushKeepsAtHandWhatWasLookedFor) {
    tuning.block_bytes = 256;
    disk->set_page_cache(sim::FaultyDisk::PageCache::empty);
    ASSERT_TRUE(fine(open()));
    ASSERT_TRUE(fine(put(spread(1), "wanted", "a")));
    ASSERT_TRUE(fine(put(spread(900), "never", "a")));
    EXPECT_EQ(get(spread(1), "wanted"), "a");
    flush();
    EXPECT_EQ(engine->get(at(spread(1), "wanted"))->state, Found::State::present);
    EXPECT_EQ(engine->get(at(spread(900), "never"))->state, Found::State::needs_disk);
}

TEST_F(LsmTest, ADamagedTableIsSetAsideAndHealedByRetiringItsRange) {
    ASSERT_TRUE(fine(open()));
    fill(4000, 'a');
    ASSERT_TRUE(fine(sync()));
    maintain();
    ASSERT_TRUE(fine(open()));
    maintain();
    std::string table = files("table-").front();
    ASSERT_TRUE(disk->flip_bit(table, 300 * 8));
    auto scrub = engine->scrub();
    scrub->run();
    ASSERT_TRUE(fine(scrub->finish()));
    ASSERT_EQ(scrub->bad.size(), 1u);
    EXPECT_EQ(scrub->bad[0].file, table);
    EXPECT_EQ(scrub->bad[0].detail, "block checksum mismatch");
    EXPECT_EQ(engine->bad_blocks().at(0).detail, scrub->bad[0].detail);
    fill(4000, 'b');
    maintain();
    EXPECT_EQ(fact("damaged_tables"), 1) << "the rest went on without it";
    TokenRange tokens = scrub->bad[0].tokens;
    std::uint64_t crossing = 0;
    auto snapshot = engine->snapshot();
    for (std::uint64_t n = 0; n < 4000; ++n) {
        auto found = snapshot->get(at(spread(n), kit::text("key-", n)));
        if (!found) {
            EXPECT_EQ(found.error().code, Code::corrupt);
            EXPECT_TRUE(tokens.holds(spread(n)));
            ++crossing;
        }
    }
    EXPECT_GT(crossing, 0u) << "an error, never the newer half alone";
    snapshot.reset();
    ASSERT_TRUE(fine(engine->retire({tokens, TableId{0}, true, {}})));
    for (std::uint64_t n = 0; n < 4000; ++n) {
        if (!tokens.holds(spread(n))) continue;
        ASSERT_TRUE(fine(put(spread(n), kit::text("key-", n), "adehl")));
    }
    maintain();
    EXPECT_EQ(fact("damaged_tables"), 0);
    for (std::uint64_t n = 0; n < 4000; ++n)
        ASSERT_EQ(get(spread(n), kit::text("key-", n)), tokens.holds(spread(n)) ? "adehl" : "0123456789ab") << n;
}

TEST_F(LsmTest, KnowsForGoodWhichTablesHaveEntries) {
    const TableId one{1};
    ASSERT_TRUE(fine(open()));
    EXPECT_FALSE(engine->may_hold(one)) << "a new directory";
    ASSERT_TRUE(fine(put(7, "key", "abc")));
    for (const bool is_flushed : {false, true}) {
        EXPECT_TRUE(engine->may_hold(one));
        EXPECT_FALSE(engine->may_hold(TableId{2}));
        ASSERT_TRUE(fine(sync()));
        if (is_flushed) maintain();
        ASSERT_TRUE(fine(open()));
    }
    ASSERT_TRUE(fine(engine->retire({TokenRange{7, 9}, one, true, {}})));
    EXPECT_TRUE(engine->may_hold(one)) << "there may be others";
    ASSERT_TRUE(fine(engine->retire({TokenRange{}, one, true, {}})));
    for (int life = 0; life < 3; ++life) {
        EXPECT_FALSE(engine->may_hold(one)) << life;
        ASSERT_TRUE(fine(sync()));
        ASSERT_TRUE(fine(open()));
    }
    ASSERT_TRUE(fine(put(7, "key", "abc")));
    EXPECT_TRUE(engine->may_hold(one));
}

TEST_F(LsmTest, TheBacklogIsUrgentLongBeforeWritesAreRejected) {
    ASSERT_TRUE(fine(open()));
    EXPECT_EQ(fact("maintenance_backlog_percent"), 0);
    std::uint64_t written = 0, urgent_from = 0;
    for (; put(spread(written), kit::text("key-", written), "a"); ++written) {
        if (urgent_from == 0 && fact("maintenance_backlog_percent") >= 50) urgent_from = written;
        if (written % 100 == 0) {
            ASSERT_TRUE(fine(sync()));
        }
    }
    EXPECT_EQ(fact("maintenance_backlog_percent"), 100);
    EXPECT_GT(urgent_from, written / 2);
    EXPECT_LT(urgent_from, written * 3 / 4);
    maintain();
    EXPECT_EQ(fact("maintenance_backlog_percent"), 0);
}

}  // namespace
}  // namespace ashlar::lsm
