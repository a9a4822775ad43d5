// The hybrid clock of last-write-wins tables, alone and in a cluster whose clocks differ.
#include <gtest/gtest.h>

#include <limits>

#include "tables/hybrid_clock.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr WallTime noon{1'000'000'000'000};

TEST(HybridClock, AWriteAfterARestartWinsEvenIfTheClockWasSetBack) {
    TestCluster cluster(ClusterOptions{1, 1, "last_write_wins"});
    TestNode& stage = cluster.at(1);
    ASSERT_TRUE(stage.put("k", "before").ok());
    stage.past.wall = stage.now.wall;
    stage.now.wall = stage.now.wall + seconds(-3600);
    stage.restart();
    ASSERT_TRUE(stage.put("k", "behind").ok());
    EXPECT_EQ(stage.get("k").value(), "behind");
}

class StampClock : public testing::Test {
protected:
    static Reading reading(WallTime wall) {
        Reading out;
        Version version;
        version.dot = Dot{Actor{NodeId{7}, 1, 0}, 1};
        version.wall = wall;
        out.versions.push_back(version);
        return out;
    }
    void pump(WallTime wall) {
        const Now now{Instant{1}, wall};
        stamps.pump(port::Turn{now, stage});
    }
    TestNode stage;
    tables::HybridClock stamps{seconds(60), stage.host->log()};
};

TEST_F(StampClock, FollowsTheWallClockAndNeverGoesBack) {
    EXPECT_EQ(stamps.next(noon, {}), noon);
    EXPECT_EQ(stamps.next(noon, {}), noon + microseconds(1));
    EXPECT_EQ(stamps.next(noon + seconds(-5), {}), noon + microseconds(2)) << "the clock was set back";
    EXPECT_EQ(stamps.next(noon + seconds(1), {}), noon + seconds(1));
}

TEST_F(StampClock, AdvancesPastTheTimestampsOfAnObservedEntry) {
    stamps.observe(reading(noon + seconds(60)), noon);
    EXPECT_EQ(stamps.next(noon, {}), noon + seconds(60) + microseconds(1));
}

TEST_F(StampClock, AdvancesToAContextsTimestampWithinTheClockSkewAndRejectsOnlyImpossibleOnes) {
    EXPECT_TRUE(stamps.admit(noon + seconds(60), noon));
    EXPECT_TRUE(stamps.admit(noon + seconds(61), noon));
    EXPECT_EQ(stamps.next(noon, {}), noon + seconds(60) + microseconds(1));
    EXPECT_FALSE(stamps.admit(WallTime{std::numeric_limits<std::int64_t>::max()}, noon));
    EXPECT_TRUE(stamps.admit(WallTime{std::numeric_limits<std::int64_t>::min()}, noon));
}

TEST_F(StampClock, ATimestampFarInTheFutureAffectsOnlyTheWritesThatReplaceIt) {
    const WallTime far = noon + seconds(3600);
    stamps.observe(reading(far), noon);
    EXPECT_EQ(stamps.next(noon, far), far + microseconds(1));
    EXPECT_EQ(stamps.next(noon, {}), noon + microseconds(1));
    const WallTime last{std::numeric_limits<std::int64_t>::max()};
    EXPECT_EQ(stamps.next(noon, last), last) << "there is none behind it";
}

TEST_F(StampClock, ReportsAFastClockUntilItsTimestampIsWithinTheAllowedSkew) {
    pump(noon);
    EXPECT_EQ(stamps.problem(), "");
    stamps.observe(reading(noon + seconds(90)), noon);
    pump(noon);
    EXPECT_NE(stamps.problem().find("90 s ahead"), std::string::npos) << stamps.problem();
    EXPECT_NE(stamps.problem().find("7 is"), std::string::npos) << stamps.problem();
    pump(noon + seconds(30));
    EXPECT_EQ(stamps.problem(), "");
}

Answer put_with(TestCluster& cluster, std::uint32_t node, View key, View value, View context) {
    return cluster.call(node, TestNode::order_of(port::Call::put, key, value, context));
}

TEST(StampsInACluster, AWriteReplacesTheValueThatItsClientReadEvenIfItsCoordinatorsClockIsBehind) {
    TestCluster cluster(ClusterOptions{3, 3, "last_write_wins"});
    cluster.at(2).now.wall = cluster.at(2).now.wall + seconds(-20);
    ASSERT_TRUE(cluster.put(1, "key", "old").ok());
    Bytes seen = cluster.get(1, "key").item.context;
    // Node 2's clock is behind, so by wall-clock time alone this later write would lose.
    ASSERT_TRUE(put_with(cluster, 2, "key", "new", seen).ok());
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(cluster.get(node, "key").value(), "new") << node;
}

TEST(StampsInACluster, TheContextOrdersAWriteEvenAtASlowCoordinatorThatLacksTheOldValue) {
    TestCluster cluster(ClusterOptions{4, 3, "last_write_wins"});
    cluster.at(2).now.wall = cluster.at(2).now.wall + seconds(-20);
    cluster.silence(1, 2);
    cluster.silence(2, 3);
    ASSERT_TRUE(cluster.put(1, "key", "old", Consistency{Level::one, 0}).ok());
    Bytes seen = cluster.get(1, "key", Consistency{Level::one, 0}).item.context;
    ASSERT_EQ(put_with(cluster, 2, "key", "new", seen).item.achieved.owners, 1u) << "one of three";
    cluster.cut(1, 2, false);
    cluster.cut(2, 3, false);
    EXPECT_EQ(cluster.get(3, "key", Consistency{Level::all, 0}).value(), "new");
    // The same must hold for a write that is forwarded by node 4, which is not a replica.
    seen = cluster.get(1, "key").item.context;
    cluster.at(4).now.wall = cluster.at(4).now.wall + seconds(-40);
    ASSERT_TRUE(put_with(cluster, 4, "key", "newest", seen).ok());
    EXPECT_EQ(cluster.get(1, "key").value(), "newest");
}

TEST(StampsInACluster, AWrongClockIsReportedEvenWithoutALastWriteWinsTable) {
    TestCluster cluster(3);
    cluster.at(1).now.wall = cluster.at(1).now.wall + seconds(600);
    cluster.run(seconds(12));
    for (std::uint32_t node : {2u, 3u})
        EXPECT_NE(cluster.at(node).node->facts().problem.find("is 600 s ahead"), std::string::npos)
            << cluster.at(node).node->facts().problem;
}

TEST(StampsInACluster, ATimestampFarInTheFutureIsReportedAndItsKeyStaysWritable) {
    TestCluster cluster(ClusterOptions{3, 3, "last_write_wins"});
    cluster.at(1).now.wall = cluster.at(1).now.wall + seconds(600);
    ASSERT_TRUE(cluster.put(1, "key", "far", Consistency{Level::all, 0}).ok()) << "replicas join it";
    Bytes seen = cluster.get(1, "key").item.context;
    ASSERT_TRUE(put_with(cluster, 2, "key", "with a context", seen).ok());
    EXPECT_EQ(cluster.get(3, "key").value(), "with a context");
    cluster.at(3).engine->needs_disk = true;
    ASSERT_TRUE(cluster.put(3, "key", "blind").ok());
    EXPECT_EQ(cluster.get(2, "key").value(), "blind");
    EXPECT_NE(cluster.at(2).node->facts().problem.find("clock"), std::string::npos);
    EXPECT_EQ(cluster.at(1).node->facts().problem.find("stamp"), std::string::npos);
    port::Request over = TestNode::put_request("key", "new");
    over.item.overwrite = true;
    ASSERT_TRUE(cluster.call(2, over).ok());
    EXPECT_EQ(cluster.get(3, "key").value(), "new");
}

TEST(StampsInACluster, TimestampsReturnToNormalOnceAFastClockIsCorrected) {
    ClusterOptions cast{3, 3, "last_write_wins"};
    cast.limits.convergence_target = seconds(3);
    TestCluster cluster(cast);
    cluster.at(1).now.wall = cluster.at(1).now.wall + seconds(7'200);
    ASSERT_TRUE(cluster.put(1, "key", "fast").ok());
    ASSERT_TRUE(cluster.call(2, TestNode::order_of(port::Call::remove, "waits for its purge")).ok());
    cluster.run(seconds(10));
    cluster.at(1).now.wall = cluster.at(2).now.wall;
    port::Request session = TestNode::put_request("session", "ann");
    session.item.has_ttl = true;
    session.item.ttl = seconds(60);
    ASSERT_TRUE(cluster.call(1, session).ok());
    const port::ReplyVersion stored = cluster.get(1, "session").item.versions.at(0);
    EXPECT_LE(stored.wall, cluster.at(2).now.wall + seconds(1));
    EXPECT_LE(stored.expires, cluster.at(2).now.wall + seconds(60));
    cluster.at(1).engine->needs_disk = true;
    ASSERT_TRUE(cluster.put(1, "key", "right").ok());
    EXPECT_EQ(cluster.get(2, "key").value(), "right");
}

}  // namespace
}  // namespace ashlar::test
