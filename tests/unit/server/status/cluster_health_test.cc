// Tests the health verdict, and which nodes its warnings concern.
#include "server/status/cluster_health.h"

#include <gtest/gtest.h>

namespace ashlar::server {
namespace {

NodeStatus member(const char* name) {
    NodeStatus out;
    out.entry.name = name;
    out.member = true;
    return out;
}

Verdict verdict(const std::vector<NodeStatus>& nodes) {
    node::Facts facts;
    facts.epoch = Epoch{1};
    return verdict_of(facts, {}, nodes, {});
}

TEST(ClusterHealth, IsGoodOnlyWhileEveryNodeReachesEveryOther) {
    std::vector<NodeStatus> nodes{member("n1"), member("n2"), member("n3")};
    EXPECT_EQ(verdict(nodes).health, Health::good);
    EXPECT_EQ(verdict(nodes).sentence, "all consistency levels are available on every node");

    const auto told = [&](const char* what) {
        const Verdict out = verdict(nodes);
        EXPECT_EQ(out.health, Health::warning) << what;
        EXPECT_EQ(out.sentence, "all consistency levels are available") << what;
        EXPECT_EQ(out.about, std::vector<std::string>{"n2"}) << what;
        return out.warnings.empty() ? std::string() : out.warnings.front();
    };
    nodes[1].accusers = {"n3"};
    EXPECT_EQ(told("doubted"), "n3 cannot reach n2: check the network between them");
    nodes[1].accusers = {"n1", "n3", "n4", "n5", "n6"};
    EXPECT_EQ(told("doubted by many"), "n1, n3, n4 and 2 more cannot reach n2: check the network between them");
    nodes[1].state = PeerState::suspect;
    EXPECT_NE(told("suspect").find("n2 may be down"), std::string::npos);
    nodes[1].state = PeerState::slow;
    EXPECT_NE(told("slow").find("n2 is responding slowly"), std::string::npos);

    nodes[1].member = false;
    EXPECT_EQ(verdict(nodes).health, Health::good) << "a node that only waits serves nobody";
}

TEST(ClusterHealth, DegradedReadsAreAWarningAndUnreadableKeysARefusal) {
    node::Facts facts;
    facts.epoch = Epoch{1};
    RefusedRequests refused;
    const auto says = [&](Health health, View words) {
        const Verdict out = verdict_of(facts, refused, {member("n1")}, {});
        EXPECT_EQ(out.health, health) << out.sentence;
        EXPECT_NE(out.sentence.find(words), std::string::npos) << out.sentence;
    };
    refused.degraded_reads = {Level::all};
    says(Health::warning, "but reads at level all are degraded");
    refused.degraded_tables = {"carts"};
    says(Health::warning, "keys of carts are degraded, and scans and strict reads of those keys are failing");
    refused.tables = refused.writable_tables = {"audit"};
    says(Health::refusing, "; writes to audit still succeed; reads of some keys of carts are degraded");
}

TEST(ClusterHealth, ANodeThatHasStoppedServingDoesNotReportAvailability) {
    node::Facts facts;
    facts.epoch = Epoch{1};
    facts.serves_requests = false;
    const Verdict out = verdict_of(facts, {}, {member("n1"), member("n2"), member("n3")}, {});
    EXPECT_EQ(out.health, Health::refusing);
    EXPECT_TRUE(out.sentence.starts_with("this node has stopped serving requests")) << out.sentence;
}

TEST(ClusterHealth, ANodeWithMismatchedPluginsIsReportedWithTheMismatchAndNotAsDown) {
    std::vector<NodeStatus> nodes{member("n1"), member("n2"), member("n3")};
    nodes[1].state = PeerState::suspect;  // A refused node is shown as suspect.
    nodes[1].refusal = "partitioner is ordered 1.0.0 here and ordered 2.0.0 there";
    nodes[2].lacks = "mine";
    const Verdict out = verdict(nodes);
    EXPECT_EQ(out.about, (std::vector<std::string>{"n2", "n3"}));
    EXPECT_EQ(out.warnings,
              (std::vector<std::string>{
                  "n2 is running but was rejected: partitioner is ordered 1.0.0 here and ordered 2.0.0 there. "
                  "Correct the difference, and restart the node that you changed",
                  "n3 lacks the conflict resolver mine, which a table uses: install "
                  "conflict_resolver_mine.so in its plugins.directory and restart the node"}));
}

TEST(ClusterHealth, NoWarningAdvisesStartingAForceRemovedNode) {
    std::vector<NodeStatus> nodes{member("n1"), member("n2"), member("n3")};
    for (NodeStatus* node : {&nodes[1], &nodes[2]}) {
        node->state = PeerState::down;
        node->is_force_removed = true;
        node->entry.machine = "lost";
    }
    const Verdict out = verdict(nodes);
    EXPECT_EQ(out.health, Health::warning);
    for (const std::string& warning : out.warnings) EXPECT_EQ(warning.find("start it"), std::string::npos) << warning;
    EXPECT_TRUE(out.warnings.back().starts_with("n2, n3 were force-removed and must stay stopped"));
}

TEST(ClusterHealth, DownNodesAreListedBeforeSuspectedOnes) {
    std::vector<NodeStatus> nodes{member("n1"), member("n2"), member("n3")};
    nodes[1].accusers = {"n1"};
    nodes[2].state = PeerState::down;
    nodes[2].accusers = {"n1", "n2"};
    EXPECT_EQ(verdict(nodes).about, (std::vector<std::string>{"n3", "n2"}));
}

}  // namespace
}  // namespace ashlar::server
