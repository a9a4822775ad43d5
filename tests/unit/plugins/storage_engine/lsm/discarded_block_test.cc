// What happens to the writes in the memtables when a damaged block is discarded.
#include "lsm_stage.h"

namespace ashlar::lsm {
namespace {

/// A damaged block holds "a" for the tokens 1 and 2. Both have received "b" since, and a permit to purge has followed,
/// so discarding the block hides "b" as well. Token 1 has received "c" after that.
class DiscardedBlock : public LsmTest {
protected:
    void SetUp() override {
        ASSERT_TRUE(fine(open()));
        ASSERT_TRUE(put(1, "key", "a") && put(2, "key", "a") && sync());
        ASSERT_TRUE(fine(open()));
        ASSERT_TRUE(disk->flip_bit(files("table-").back(), 80));
        ASSERT_FALSE(engine->snapshot()->get(at(1, "key")));
        ASSERT_TRUE(put(1, "key", "b") && put(2, "key", "b"));
        ASSERT_TRUE(fine(engine->retire({TokenRange{}, TableId{1}, false, WallTime{1}})));
        ASSERT_TRUE(put(1, "key", "c") && sync());
    }
    Result<void> discard() { return engine->give_up(engine->bad_blocks().at(0)); }
    /// Lets a compaction store the range tombstone in the manifest, and then replays the commit log.
    void crash_and_restart() {
        ASSERT_TRUE(fine(sync()));
        maintain();
        ASSERT_EQ(fact("flushes"), 0);
        ASSERT_EQ(fact("damaged_tables"), 0);
        engine.reset();
        disk = disk->crash(0, sim::Loss::nothing);
        ASSERT_TRUE(fine(open()));
    }
};

TEST_F(DiscardedBlock, ARestartServesWhatWasServedBeforeIt) {
    ASSERT_TRUE(fine(discard()));
    ASSERT_TRUE(fine(put(2, "key", "d")));
    EXPECT_EQ(get(1, "key"), "bc");
    EXPECT_EQ(get(2, "key"), "d");
    crash_and_restart();
    EXPECT_EQ(get(1, "key"), "bc");
    EXPECT_EQ(get(2, "key"), "d");
}

TEST_F(DiscardedBlock, AReadFromAnEarlierSnapshotDoesNotLeaveTheFileDamaged) {
    const auto earlier = engine->snapshot();
    ASSERT_TRUE(fine(discard()));
    ASSERT_FALSE(earlier->get(at(1, "key")));
    ASSERT_EQ(fact("damaged_tables"), 1);
    maintain(WallTime{0} + seconds(10));
    EXPECT_EQ(fact("damaged_tables"), 0);
}

TEST_F(DiscardedBlock, StaysUntilTheDiskHasRoomToLogTheJoinedEntries) {
    disk->set_capacity(disk->used());
    maintain(WallTime{0} + seconds(10));
    const auto refused = discard();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::overloaded);
    disk->set_capacity(std::nullopt);
    maintain(WallTime{0} + seconds(20));
    ASSERT_TRUE(fine(discard()));
    crash_and_restart();
    EXPECT_EQ(get(1, "key"), "bc");
}

}  // namespace
}  // namespace ashlar::lsm
