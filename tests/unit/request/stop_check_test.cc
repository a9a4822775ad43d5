// Tests the check of whether nodes can be stopped without losing a quorum.
#include <gtest/gtest.h>

#include "kit/joined.h"
#include "server/inspect/stop_check.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

server::StopReport stop_report(TestCluster& cluster, std::uint32_t asked, std::initializer_list<std::uint32_t> nodes) {
    server::CheckStop call;
    for (const std::uint32_t node : nodes) call.nodes.push_back(cluster.at(node).name());
    const port::Ticket ticket = cluster.at(asked).ask({call});
    cluster.run(milliseconds(2100));
    return cluster.at(asked).take(ticket).value().stop_report.value();
}

std::string stop_reasons(TestCluster& cluster, std::uint32_t asked, std::initializer_list<std::uint32_t> nodes) {
    return kit::joined(stop_report(cluster, asked, nodes).reasons);
}

void set_default_levels(TestCluster& cluster, const std::string& level) {
    const port::Ticket ticket = cluster.at(1).ask({port::AlterTable{"default", {{"read", level}, {"write", level}}}});
    cluster.run(seconds(5));
    ASSERT_TRUE(cluster.at(1).take(ticket).value().ok());
}

TEST(StopCheck, AMinorityOfTheReplicasCanBeStopped) {
    TestCluster cluster(5, 5);
    EXPECT_EQ(stop_reasons(cluster, 1, {1, 2}), "");
    EXPECT_TRUE(stop_report(cluster, 1, {1, 2, 3}).lasting);
    cluster.lose({5});
    cluster.run(seconds(4));
    EXPECT_EQ(stop_reasons(cluster, 1, {2}), "");
    const server::StopReport report = stop_report(cluster, 1, {2, 3});
    EXPECT_FALSE(report.lasting);
    EXPECT_EQ(report.missed_members, std::set<std::string>{"node 5"});
    EXPECT_TRUE(report.members.back().is_down);
    EXPECT_FALSE(report.members.front().is_down);
    EXPECT_EQ(
        kit::joined(report.reasons),
        "table default would have no quorum: some keys need 3 of 5 replicas, but only 2 would remain (node 5 is down)");
}

TEST(StopCheck, AMemberThatDoesNotRespondDoesNotCountTowardsTheRemainingQuorum) {
    TestCluster cluster(3);
    cluster.silence(1, 3);
    EXPECT_NE(stop_reasons(cluster, 1, {2}).find("node 3 did not respond"), std::string::npos);
}

TEST(StopCheck, AMajorityOfNodesMustRemainEvenIfTheTableUsesConsistencyLevelOne) {
    TestCluster cluster(3);
    set_default_levels(cluster, "one");
    EXPECT_EQ(stop_reasons(cluster, 1, {2}), "");
    EXPECT_NE(stop_reasons(cluster, 1, {2, 3}), "");
    set_default_levels(cluster, "all");
    EXPECT_TRUE(stop_report(cluster, 1, {2}).lasting);
}

TEST(StopCheck, ALocalQuorumMustHoldInEveryDataCentre) {
    TestCluster cluster(ClusterOptions{.nodes = 3, .datacentres = 2});
    EXPECT_EQ(stop_reasons(cluster, 1, {4, 5}), "");
    set_default_levels(cluster, "local_quorum");
    EXPECT_EQ(stop_reasons(cluster, 1, {1, 4}), "");
    EXPECT_NE(stop_reasons(cluster, 1, {4, 5}).find("2 of 3 replicas in dc2"), std::string::npos);
}

TEST(StopCheck, ADownDataCentreDoesNotPreventAStopInAnotherIfTablesUseLocalQuorum) {
    TestCluster cluster(ClusterOptions{.nodes = 3, .datacentres = 2});
    set_default_levels(cluster, "local_quorum");
    cluster.lose({4, 5, 6});
    cluster.run(seconds(4));
    EXPECT_EQ(stop_reasons(cluster, 1, {2}), "");
    ASSERT_TRUE(cluster.put(2, "key", "value").ok());
    cluster.run(seconds(4));
    const server::StopReport report = stop_report(cluster, 1, {2});
    EXPECT_EQ(kit::joined(report.reasons), "");
    EXPECT_NE(kit::joined(report.notes).find("node 2 stores hints"), std::string::npos) << kit::joined(report.notes);
    EXPECT_NE(stop_reasons(cluster, 1, {2, 3}).find("2 of 3 replicas in dc1"), std::string::npos);
}

TEST(StopCheck, AMemberWhoseDiskCompletesNoSyncDoesNotCountTowardsTheRemainingQuorum) {
    TestCluster cluster(3);
    cluster.at(3).modules->stop_check->test_disk_with([](Instant) { return false; });
    for (const std::uint32_t asked : {1u, 3u})
        EXPECT_EQ(stop_reasons(cluster, asked, {2}),
                  "table default would have no quorum: some keys need 2 of 3 replicas, but only 1 would remain "
                  "(node 3 has a disk that does not complete syncs)");
    EXPECT_EQ(stop_reasons(cluster, 1, {3}), "");
    cluster.at(3).modules->stop_check->test_disk_with(
        [&](Instant asked_at) { return cluster.at(3).now.steady - asked_at >= seconds(1); });
    EXPECT_EQ(stop_reasons(cluster, 1, {2}), "") << "a slow disk still counts";
}

TEST(StopCheck, ReportsTemporaryReasonsNotToStopEvenIfAPermanentReasonExists) {
    TestCluster cluster(3);
    set_default_levels(cluster, "all");
    EXPECT_EQ(kit::joined(stop_report(cluster, 1, {2}).passing_reasons), "");
    cluster.lose({3});
    cluster.run(seconds(4));
    const server::StopReport report = stop_report(cluster, 1, {2});
    EXPECT_TRUE(report.lasting);
    EXPECT_EQ(
        kit::joined(report.passing_reasons),
        "table default would have no quorum: some keys need 2 of 3 replicas, but only 1 would remain (node 3 is down)");
}

TEST(StopCheck, UndeliveredHintsPreventStoppingTheNodeThatStoresThemOrAnotherReplica) {
    TestCluster cluster(4);
    cluster.lose({3});
    cluster.run(seconds(4));
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.hold_back("push_hint");
    cluster.bring_back(3);
    ASSERT_NE(owed(cluster, 4, 3), 0u);
    EXPECT_NE(stop_reasons(cluster, 1, {4}).find("node 4 stores hints that it has not delivered to node 3"),
              std::string::npos);
    EXPECT_NE(stop_reasons(cluster, 1, {2}).find("only 1 would remain (node 3 "), std::string::npos);
    cluster.let_go();
    cluster.run(seconds(10));
    EXPECT_EQ(stop_reasons(cluster, 1, {4}), "");
    EXPECT_EQ(stop_reasons(cluster, 1, {2}), "");
}

}  // namespace
}  // namespace ashlar::test
