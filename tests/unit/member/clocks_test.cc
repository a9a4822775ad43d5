// Wall clocks that are wrong: which nodes report them, and which clock is named as wrong.
#include <gtest/gtest.h>

#include <limits>

#include "base/clock_skew.h"
#include "gossip_cluster.h"

namespace ashlar::test {
namespace {

std::string problem(GossipCluster& cluster, std::uint64_t node) {
    return cluster.at(node).members.clock_problem();
}

TEST(Clocks, OneThatIsFarOffIsNamedByAllUntilItIsRight) {
    GossipCluster cluster(61);
    cluster.clocks[3] = seconds(90);
    cluster.move_in_up_to(4);
    cluster.run(seconds(20));
    for (std::uint64_t node : {1u, 2u, 4u}) {
        EXPECT_NE(problem(cluster, node).find("n3 (0000000000000003) is 89 s ahead;"), std::string::npos)
            << problem(cluster, node);
        EXPECT_EQ(cluster.at(node).lines_with("the clock of n3 (0000000000000003) is 89 s ahead").size(), 1u);
    }
    EXPECT_NE(problem(cluster, 3).find("n4 (0000000000000004) is 90 s behind, so this node's clock is probably wrong"),
              std::string::npos)
        << problem(cluster, 3);
    cluster.clocks.clear();
    EXPECT_TRUE(cluster.until(
        [&] {
            for (std::uint64_t node = 1; node <= 4; ++node)
                if (!problem(cluster, node).empty()) return false;
            return true;
        },
        seconds(60)));
    EXPECT_EQ(cluster.at(1).lines_with("the clocks of n3 (0000000000000003) and this node are in sync again").size(),
              1u);
}

TEST(Clocks, OneWithinTheBoundIsNobodysMatter) {
    GossipCluster cluster(62);
    cluster.clocks[2] = seconds(58);
    cluster.clocks[3] = seconds(-1);
    cluster.move_in_up_to(3);
    cluster.run(seconds(60));
    for (std::uint64_t node = 1; node <= 3; ++node) EXPECT_EQ(problem(cluster, node), "");
}

TEST(Clocks, WhatTookLongOrLayInTheSocketSpeaksAgainstNobody) {
    GossipCluster cluster(63);
    cluster.move_in_up_to(3);
    cluster.run(seconds(20));
    cluster.watch = [&] {
        for (std::uint64_t node = 1; node <= 3; ++node) ASSERT_EQ(problem(cluster, node), "");
    };
    cluster.pause(2, seconds(300));
    cluster.run(seconds(600));
}

TEST(Clocks, WhoOnlyAnnouncesItsStartShowsNone) {
    GossipCluster cluster(64);
    cluster.add_node(1);
    wire::RosterEntry announced = GossipCluster::entry(2);
    announced.wall = WallTime{0};
    cluster.inject(2, announced.incarnation, 1, wire::GossipDelta{{announced}, {}});
    cluster.run(seconds(1));
    ASSERT_TRUE(cluster.at(1).knows(2));
    EXPECT_EQ(problem(cluster, 1), "");
    EXPECT_TRUE(cluster.at(1).lines_with("the clock of").empty());
}

TEST(Clocks, DifferencesOfWhateverIsClaimedAreBounded) {
    const WallTime first{std::numeric_limits<std::int64_t>::min()}, last{std::numeric_limits<std::int64_t>::max()};
    EXPECT_EQ(base::lead_of(last, first).us, last.us);
    EXPECT_EQ(base::lead_of(first, last).us, first.us);
    for (WallTime claim : {first, last}) EXPECT_TRUE(base::is_far_off(base::lead_of(claim, WallTime{0}), seconds(60)));
    EXPECT_FALSE(base::is_far_off(seconds(-60), seconds(60)));
    EXPECT_TRUE(base::is_far_off(seconds(-61), seconds(60)));
}

}  // namespace
}  // namespace ashlar::test
