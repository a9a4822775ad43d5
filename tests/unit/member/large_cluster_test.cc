// Tests gossip in large clusters, where the digest carries the heartbeats and the nodes' full entries are sent rarely.
#include "large_cluster.h"

#include <gtest/gtest.h>

#include "member/heartbeat_digest.h"

namespace ashlar::test {
namespace {

class GossipAmongAHundredNodes : public ::testing::TestWithParam<const char*> {};

TEST_P(GossipAmongAHundredNodes, NoLiveNodeIsSuspectedAndKilledNodesAreMarkedDown) {
    const bool is_timed = std::string(GetParam()) == "heartbeat";
    LargeCluster cluster(100, GetParam(), 1);
    ASSERT_TRUE(cluster.await_all_alive());
    const LargeCluster::Idle idle = cluster.idle(seconds(15));
    EXPECT_EQ(idle.state_changes, 0u);
    EXPECT_LT(idle.most_bytes, 40'000u);
    const auto took = cluster.kill(is_timed ? 33 : 1);
    ASSERT_TRUE(took);
    EXPECT_LE(*took, seconds(is_timed ? 20 : 35));
    EXPECT_EQ(cluster.live_marked_down(), 0);
    cluster.restart_killed();
    EXPECT_TRUE(cluster.await_all_alive());
}

INSTANTIATE_TEST_SUITE_P(Each, GossipAmongAHundredNodes, ::testing::Values("heartbeat", "phi_accrual", "swim"),
                         [](const auto& one) { return std::string(one.param); });

/// Twenty nodes that use the gossip protocol for large clusters. Each node gossips its full entry every 20 rounds, and
/// a suspected node is reported by four of its peers.
class LargeClusterGossip : public ::testing::Test {
protected:
    static constexpr std::uint64_t count = 20;
    LargeClusterGossip() {
        cluster.large_from = 2;
        cluster.move_in_up_to(count);
        cluster.run(seconds(10));
    }
    /// Whether the condition becomes true within `limit` for every running node except `about`.
    bool all_see(std::uint64_t about, Duration limit, const std::function<bool(TestNode&)>& condition) {
        const auto all = [&] {
            for (std::uint64_t node = 1; node <= count; ++node)
                if (node != about && !cluster.at(node).dead && !condition(cluster.at(node))) return false;
            return true;
        };
        return cluster.until(all, limit).has_value();
    }
    bool all_find(std::uint64_t about, PeerState state, Duration limit) {
        return all_see(about, limit, [=](TestNode& node) { return node.state(about) == state; });
    }
    static const wire::RosterEntry& entry_at(TestNode& node, std::uint64_t of) {
        return *node.members.entry(NodeId{of});
    }
    GossipCluster cluster{5};
};

TEST_F(LargeClusterGossip, UrgentChangesSpreadAtOnceWhileStatisticsWaitForThePeriodicRefresh) {
    for (std::uint64_t lease : {1000u, 2000u, 3000u}) {
        cluster.at(7).members.self().counters = lease;
        EXPECT_TRUE(all_see(7, seconds(5), [=](TestNode& node) { return entry_at(node, 7).counters == lease; }));
    }
    cluster.at(7).members.self().load_milli = 700;
    EXPECT_TRUE(all_see(7, seconds(26), [](TestNode& node) { return entry_at(node, 7).load_milli == 700; }));
}

TEST_F(LargeClusterGossip, TheAgeOfAGossipEntryIsNeverUnderestimatedByMoreThanThreeSeconds) {
    Duration oldest{0};
    for (int second = 0; second < 30; ++second) {
        cluster.run(seconds(1));
        for (std::uint64_t node = 2; node <= count; ++node) {
            const Duration age = cluster.at(1).members.entry_age(NodeId{node}, cluster.now().steady);
            EXPECT_LE(Duration{cluster.now().wall.us - entry_at(cluster.at(1), node).wall.us}, age + seconds(3));
            oldest = std::max(oldest, age);
        }
    }
    EXPECT_GT(oldest, seconds(15));
}

TEST_F(LargeClusterGossip, AFailedNodeIsReportedOnlyByItsFourNearestLiveNeighbours) {
    for (std::uint64_t node : {9u, 10u}) cluster.kill(node);
    ASSERT_TRUE(all_find(10, PeerState::down, seconds(15)));
    for (std::uint64_t node = 1; node <= count; ++node) {
        if (cluster.at(node).dead) continue;
        const std::vector<NodeId> dead{NodeId{9}, NodeId{10}};
        EXPECT_EQ(cluster.at(node).members.self().accuses, node >= 5 && node <= 8 ? dead : std::vector<NodeId>{});
    }
}

TEST_F(LargeClusterGossip, TwoSurvivingNodesMarkAllOtherNodesDown) {
    for (std::uint64_t node = 3; node <= count; ++node) cluster.kill(node);
    for (std::uint64_t node = 3; node <= count; ++node) EXPECT_TRUE(all_find(node, PeerState::down, seconds(20)));
    EXPECT_EQ(cluster.at(1).meter.value("member_marked_down"), 18);
}

TEST_F(LargeClusterGossip, OldOrImplausibleHeartbeatsDoNotMakeADeadNodeLookAlive) {
    cluster.kill(5);
    ASSERT_TRUE(all_find(5, PeerState::down, seconds(15)));
    const std::uint64_t last = cluster.at(1).members.heartbeat(NodeId{5});
    const wire::HeartbeatMark marks[] = {{NodeId{5}, last, 1},
                                         {NodeId{5}, last - 1, 1},
                                         {NodeId{5}, last + 1, 0},
                                         {NodeId{5}, last + 1, 2},
                                         {NodeId{5}, last + 2 * member::heartbeat_slack, 1}};
    cluster.watch = [&] { ASSERT_EQ(cluster.at(1).state(5), PeerState::down); };
    for (const wire::HeartbeatMark& mark : marks) {
        cluster.inject(2, 1, 1, wire::GossipDigest{{}, {mark}});
        cluster.inject(2, 1, 1, wire::GossipDelta{{}, {}, {mark}});
        cluster.run(seconds(1));
    }
    EXPECT_EQ(cluster.at(1).members.heartbeat(NodeId{5}), last);
}

TEST_F(LargeClusterGossip, ANodeStaysAliveByOvertakingATooHighHeartbeatThatAPeerClaimsForIt) {
    const std::uint64_t high = cluster.at(5).members.self().heartbeat + 500;
    cluster.inject(2, 1, 1, wire::GossipDelta{{}, {}, {{NodeId{5}, high, 1}}});
    cluster.run(seconds(30));
    EXPECT_GT(cluster.at(5).members.self().heartbeat, high);
    EXPECT_TRUE(cluster.all_well());
    EXPECT_EQ(cluster.at(1).meter.value("member_marked_down"), 0);
}

TEST_F(LargeClusterGossip, ANodeThatRestartsWithTheSameIncarnationSpreadsItsNewAddress) {
    cluster.run(seconds(40));
    wire::RosterEntry self = GossipCluster::entry(3);
    self.link_at = "n3:66";
    cluster.add_node(self);
    EXPECT_TRUE(all_see(3, seconds(10), [](TestNode& node) { return entry_at(node, 3).link_at == "n3:66"; }));
    cluster.run(seconds(40));
    EXPECT_TRUE(cluster.all_well());
    EXPECT_EQ(cluster.at(3).meter.value("member_duplicate_names"), 0);
}

TEST_F(LargeClusterGossip, ANewNodeDoesNotTakeTheLastHeartbeatOfADeadNodeAsASignOfLife) {
    cluster.kill(5);
    ASSERT_TRUE(all_find(5, PeerState::down, seconds(15)));
    TestNode& newcomer = cluster.add_node(count + 1);
    cluster.run(seconds(4));
    EXPECT_EQ(newcomer.state(5), PeerState::suspect);
    EXPECT_EQ(newcomer.state(6), PeerState::alive);
}

TEST_F(LargeClusterGossip, NodesSeeEachOtherAliveAgainAfterANetworkPartitionHeals) {
    for (std::uint64_t a = 1; a <= 12; ++a)
        for (std::uint64_t b = 13; b <= count; ++b) cluster.cut_both(a, b);
    cluster.run(seconds(25));
    EXPECT_EQ(cluster.at(1).meter.value("member_down"), 8);
    EXPECT_EQ(cluster.at(count).meter.value("member_down"), 12);
    cluster.heal();
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(10)));
}

TEST_F(LargeClusterGossip, WithMessageLossOnlyAPausedNodeIsMarkedDown) {
    cluster.loss_percent = 20;
    cluster.pause(4, seconds(30));
    cluster.run(seconds(90));
    for (std::uint64_t node = 1; node <= count; ++node)
        EXPECT_EQ(cluster.at(node).meter.value("member_marked_down"), node == 4 ? 0 : 1) << node;
}

TEST_F(LargeClusterGossip, TheClockSkewWarningEndsSoonAfterTheClockIsCorrected) {
    cluster.clocks[3] = seconds(90);
    cluster.run(seconds(30));
    EXPECT_NE(cluster.at(4).members.clock_problem().find("n3 ("), std::string::npos);
    cluster.clocks.clear();
    EXPECT_TRUE(all_see(0, seconds(40), [](TestNode& node) { return node.members.clock_problem().empty(); }));
}

TEST(SmallClusterGossip, SpreadsStatisticsWithEveryHeartbeat) {
    GossipCluster cluster(6);
    cluster.move_in_up_to(20);
    cluster.run(seconds(10));
    for (std::uint64_t node = 2; node <= 20; ++node) {
        const member::Members& observer = cluster.at(1).members;
        EXPECT_EQ(observer.entry(NodeId{node})->heartbeat, observer.heartbeat(NodeId{node}));
        EXPECT_LT(Duration{cluster.now().wall.us - observer.entry(NodeId{node})->wall.us}, seconds(4));
    }
}

}  // namespace
}  // namespace ashlar::test
