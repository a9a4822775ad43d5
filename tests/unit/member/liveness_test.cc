// Which nodes are found alive, suspect or down, and by which nodes.
#include <gtest/gtest.h>

#include "gossip_cluster.h"

namespace ashlar::test {
namespace {

/// The heartbeat plugin's down_after, two rounds with their jitter, and a tick.
constexpr Duration promised = seconds(10) + milliseconds(2200) + milliseconds(250);

bool down_at_all(GossipCluster& cluster, std::uint64_t nodes, std::uint64_t dead) {
    for (std::uint64_t node = 1; node <= nodes; ++node)
        if (!cluster.at(node).dead && cluster.at(node).state(dead) != PeerState::down) return false;
    return true;
}

/// Whether some running node marks another one down.
bool somebody_down(GossipCluster& cluster, std::uint64_t nodes) {
    for (std::uint64_t dead = 1; dead <= nodes; ++dead)
        for (std::uint64_t node = 1; node <= nodes; ++node)
            if (cluster.at(node).knows(dead) && cluster.at(node).state(dead) == PeerState::down) return true;
    return false;
}

TEST(Liveness, OneselfIsAliveAndAStrangerIsDown) {
    GossipCluster cluster(31);
    cluster.add_node(1);
    EXPECT_EQ(cluster.at(1).state(1), PeerState::alive);
    EXPECT_EQ(cluster.at(1).state(2), PeerState::down);
    EXPECT_TRUE(cluster.at(1).members.peer(NodeId{2}, port::Channel::link).address.empty());
}

class DeadNode : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(DeadNode, IsDownAtAllInTime) {
    const std::uint64_t nodes = GetParam();
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        GossipCluster cluster(seed);
        cluster.move_in_up_to(nodes);
        cluster.run(seconds(10) + milliseconds(static_cast<std::int64_t>(seed) * 97));
        ASSERT_TRUE(cluster.all_well());
        cluster.kill(2);
        const auto took = cluster.until([&] { return down_at_all(cluster, nodes, 2); }, seconds(60));
        ASSERT_TRUE(took) << "seed " << seed;
        EXPECT_LE(took->us, promised.us) << "seed " << seed;
        EXPECT_GT(took->us, seconds(8).us) << "seed " << seed;
        EXPECT_EQ(cluster.at(1).lines_with("n2 (0000000000000002) is down (was suspect): no response to gossip").size(),
                  1u);
        EXPECT_EQ(cluster.at(1).meter.value("member_down"), 1);
    }
}

// With two nodes no other can accuse the dead one, but gossip and probes agree.
INSTANTIATE_TEST_SUITE_P(Nodes, DeadNode, ::testing::Values(2, 3, 5, 9));

TEST(Liveness, TwoOfThreeThatDieTogetherAreBothDown) {
    GossipCluster cluster(32);
    cluster.move_in_up_to(3);
    cluster.run(seconds(10));
    cluster.kill(1);
    cluster.kill(3);
    EXPECT_TRUE(cluster.until([&] { return down_at_all(cluster, 3, 1) && down_at_all(cluster, 3, 3); }, promised));
}

TEST(Liveness, WhatOneNodeAloneCannotReachIsSuspectNotDown) {
    GossipCluster cluster(33);
    cluster.move_in_up_to(4);
    cluster.run(seconds(10));
    cluster.cut(2, 1);
    bool suspected = false;
    cluster.watch = [&] {
        suspected |= cluster.at(1).state(2) == PeerState::suspect;
        ASSERT_NE(cluster.at(1).state(2), PeerState::down);
        ASSERT_EQ(cluster.at(3).state(2), PeerState::alive);
    };
    for (int i = 0; i < 120; ++i) {
        cluster.at(1).members.data_path(NodeId{2}, false, seconds(1), cluster.now());
        cluster.run(seconds(1));
    }
    EXPECT_TRUE(suspected);
    EXPECT_EQ(cluster.at(1).state(2), PeerState::suspect);
    EXPECT_FALSE(cluster.at(1).members.healthy(NodeId{2}));
    EXPECT_TRUE(cluster.at(3).members.healthy(NodeId{2}));
    // The other nodes see which node accuses it.
    const auto standings = cluster.at(3).members.standings();
    EXPECT_EQ(standings[1].entry->node, NodeId{2});
    EXPECT_EQ(standings[1].accusers, std::vector<NodeId>{NodeId{1}});
    EXPECT_EQ(standings[1].own.state, PeerState::alive);
    cluster.heal();
    cluster.at(1).members.data_path(NodeId{2}, true, milliseconds(1), cluster.now());
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(10)));
}

TEST(Liveness, ADeafNodeCannotHaveOthersCondemned) {
    GossipCluster cluster(34);
    cluster.move_in_up_to(5);
    cluster.run(seconds(10));
    for (std::uint64_t node = 2; node <= 5; ++node) cluster.cut(node, 1);
    cluster.watch = [&] {
        for (std::uint64_t node = 2; node <= 5; ++node)
            for (std::uint64_t other = 1; other <= 5; ++other)
                ASSERT_NE(cluster.at(node).state(other), PeerState::down);
    };
    cluster.run(seconds(60));
    EXPECT_EQ(cluster.at(3).members.standings()[1].accusers, std::vector<NodeId>{NodeId{1}});
    cluster.heal();
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(10)));
}

TEST(Liveness, ANodeThatReturnsInALaterLifeIsAlive) {
    GossipCluster cluster(35);
    cluster.move_in_up_to(5);
    cluster.run(seconds(10));
    cluster.kill(4);
    ASSERT_TRUE(cluster.until([&] { return down_at_all(cluster, 5, 4); }, promised));
    const std::uint64_t changes = cluster.at(1).members.changes();
    // Incarnation 2 with one unclean start, as the ledger counts them.
    constexpr std::uint32_t later = 2 << 16 | 1;
    cluster.add_node(4, later);
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(5)));
    EXPECT_GT(cluster.at(1).members.changes(), changes);
    EXPECT_EQ(cluster.at(1).lines_with("n4 (0000000000000004) restarted, incarnation 2").size(), 1u);
    // Entries of its earlier incarnation no longer count.
    wire::RosterEntry old = GossipCluster::entry(4, 1);
    old.heartbeat = 1'000'000;
    cluster.inject(2, 1, 1, wire::GossipDelta{{old}, {}});
    cluster.watch = [&] { ASSERT_EQ(cluster.at(1).state(4), PeerState::alive); };
    cluster.run(seconds(30));
    EXPECT_EQ(cluster.at(1).members.entry(NodeId{4})->incarnation, later);
}

TEST(Liveness, AFifthOfAllMessagesLostCondemnsNobody) {
    for (std::uint64_t seed = 41; seed <= 43; ++seed) {
        GossipCluster cluster(seed);
        cluster.loss_percent = 20;
        cluster.move_in_up_to(5);
        cluster.run(seconds(10));
        cluster.watch = [&] { ASSERT_FALSE(somebody_down(cluster, 5)); };
        cluster.run(seconds(600));
        for (std::uint64_t node = 1; node <= 5; ++node)
            EXPECT_EQ(cluster.at(node).meter.value("member_marked_down"), 0) << "seed " << seed;
    }
}

TEST(Liveness, ANodeThatWasAwayCondemnsNobody) {
    for (Duration away : {seconds(4), seconds(9), seconds(60), seconds(3600)}) {
        GossipCluster cluster(51);
        cluster.move_in_up_to(5);
        cluster.run(seconds(10));
        cluster.pause(2, away);
        cluster.watch = [&] {
            for (std::uint64_t other = 1; other <= 5; ++other) ASSERT_NE(cluster.at(2).state(other), PeerState::down);
        };
        cluster.run(away);
        EXPECT_EQ(cluster.at(1).state(2), away < seconds(5)    ? PeerState::alive
                                          : away < seconds(10) ? PeerState::suspect
                                                               : PeerState::down);
        EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(5)));
        cluster.run(seconds(30));
        EXPECT_TRUE(cluster.all_well());
        EXPECT_EQ(cluster.at(2).meter.value("member_pauses"), 1);
        EXPECT_EQ(cluster.at(2).lines_with("this node was paused for").size(), 1u);
    }
}

TEST(Liveness, WhoDiedWhileANodeWasAwayIsFoundDownLater) {
    GossipCluster cluster(52);
    cluster.move_in_up_to(4);
    cluster.run(seconds(10));
    cluster.pause(2, seconds(20));
    cluster.run(seconds(1));
    cluster.kill(3);
    cluster.run(seconds(19));
    EXPECT_NE(cluster.at(2).state(3), PeerState::down);
    EXPECT_TRUE(cluster.until([&] { return down_at_all(cluster, 4, 3); }, promised));
}

TEST(Liveness, ANodeThatSaysItStopsIsAvoidedAtOnce) {
    GossipCluster cluster(53);
    cluster.move_in_up_to(3);
    cluster.run(seconds(10));
    cluster.at(3).members.self().stopping = true;
    EXPECT_TRUE(cluster.until(
        [&] { return cluster.at(1).state(3) == PeerState::suspect && cluster.at(2).state(3) == PeerState::suspect; },
        seconds(5)));
    EXPECT_EQ(cluster.at(1).lines_with("it is stopping").size(), 1u);
    cluster.kill(3);
    EXPECT_TRUE(cluster.until([&] { return down_at_all(cluster, 3, 3); }, promised));
}

TEST(Liveness, AStopIsLoggedEvenAfterTheNodeHasFlapped) {
    GossipCluster cluster(56);
    cluster.move_in_up_to(3);
    cluster.run(seconds(10));
    for (int flap = 0; flap < 2; ++flap) {
        cluster.pause(3, seconds(8));
        cluster.run(seconds(12));
    }
    ASSERT_EQ(cluster.at(1).lines_with("is alive (was suspect)").size(), 2u);
    cluster.announce_stop(3);
    cluster.run(seconds(1));
    EXPECT_EQ(cluster.at(1).lines_with("it is stopping").size(), 1u);
}

TEST(Liveness, AFarewellDoesNotWaitForTheNextRound) {
    GossipCluster cluster(55);
    cluster.move_in_up_to(3);
    cluster.run(seconds(10));
    cluster.announce_stop(3);
    cluster.kill(3);
    EXPECT_TRUE(cluster.until(
        [&] { return cluster.at(1).state(3) == PeerState::suspect && cluster.at(2).state(3) == PeerState::suspect; },
        milliseconds(50)));
}

TEST(Liveness, ANewcomerDoesNotTrustTheNamesOfTheDead) {
    GossipCluster cluster(54);
    cluster.move_in_up_to(4);
    cluster.run(seconds(10));
    cluster.kill(3);
    ASSERT_TRUE(cluster.until([&] { return down_at_all(cluster, 4, 3); }, promised));
    cluster.add_node(5);
    ASSERT_TRUE(cluster.until([&] { return cluster.at(5).knows(3) && cluster.at(5).knows(4); }, seconds(5)));
    cluster.run(milliseconds(300));
    EXPECT_EQ(cluster.at(5).state(3), PeerState::suspect);
    EXPECT_EQ(cluster.at(5).state(4), PeerState::alive);
    EXPECT_TRUE(cluster.until([&] { return down_at_all(cluster, 5, 3); }, promised));
}

TEST(Liveness, TheSameSeedGivesTheSameStory) {
    const auto story = [](std::uint64_t seed) {
        GossipCluster cluster(seed);
        cluster.loss_percent = 10;
        cluster.move_in_up_to(5);
        cluster.run(seconds(20));
        cluster.kill(2);
        cluster.run(seconds(30));
        std::string out;
        for (std::uint64_t node = 1; node <= 5; ++node) {
            for (const auto& [level, line] : cluster.at(node).log.lines()) out += line + "\n";
            for (std::uint64_t other = 1; other <= 5; ++other)
                for (const auto& [name, count] : cluster.said(node, other)) out += name + std::to_string(count) + "\n";
        }
        return out;
    };
    EXPECT_EQ(story(61), story(61));
    EXPECT_NE(story(61), story(62));
}

}  // namespace
}  // namespace ashlar::test
