// Two data centres of three nodes: one copy crosses, levels count each side, and one side is cut off.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr Consistency each_quorum{Level::each_quorum, 0};
constexpr Consistency local_quorum{Level::local_quorum, 0};
const ClusterOptions two_sides{3, 3, "dotted_version_vector", 2};

std::int64_t crossed(TestCluster& cluster) {
    std::int64_t sum = 0;
    for (std::uint32_t node = 1; node <= 6; ++node)
        sum += static_cast<std::int64_t>(cluster.at(node).host->meter().value("cross_datacentre_writes"));
    return sum;
}

TEST(TwoDatacentres, AWriteCrossesOnceAndReachesEveryOwner) {
    TestCluster cluster(two_sides);
    Answer put = cluster.put(1, "key", Bytes(1000, 'x'), all);
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.answered, 6u);
    EXPECT_EQ(put.item.achieved.owners, 6u);
    EXPECT_EQ(crossed(cluster), 1);
    EXPECT_EQ(cluster.said("relay_request"), 3u) << "one across, two handed on there";
    EXPECT_EQ(cluster.said("write_request"), 2u) << "to the neighbours";
    for (std::uint32_t node = 1; node <= 6; ++node) EXPECT_EQ(held(cluster, node, "key"), Bytes(1000, 'x')) << node;
}

// Nodes 1 and 3 are the replicas. Node 4 is the only fallback node that can count for a local level in its data centre.
TEST(TwoDatacentres, AFallbackNodeIsKeptForTheReplicaOfItsOwnDataCentre) {
    for (const bool is_detected : {true, false}) {
        TestCluster cluster(ClusterOptions{2, 1, "dotted_version_vector", 2});
        cluster.lose({2});
        if (is_detected) {
            cluster.lose({1, 3});
        } else {
            cluster.isolate(1);
            cluster.silence(3, 4);
        }
        const Answer put = cluster.put(4, "key", "value", local_quorum);
        EXPECT_TRUE(put.ok()) << is_detected << ": " << put.value();
    }
}

TEST(TwoDatacentres, AFallbackNodeStaysFreeUntilItsLocalReplicaTurnsOutToBeSilent) {
    TestCluster cluster(ClusterOptions{2, 1, "dotted_version_vector", 2});
    cluster.lose({1, 2});
    cluster.silence(3, 4);
    const Answer put = cluster.put(4, "key", "value", local_quorum);
    EXPECT_TRUE(put.ok()) << put.value();
}

TEST(TwoDatacentres, ARestartedNodeKnowsTheDataCentreOfAReplicaThatItHasNotHeardFrom) {
    TestCluster cluster(ClusterOptions{2, 1, "dotted_version_vector", 2});
    cluster.lose({1, 2, 3});
    cluster.at(4).restart();
    cluster.run(seconds(2));
    const Answer put = cluster.put(4, "key", "value", local_quorum);
    EXPECT_TRUE(put.ok()) << put.value();
}

TEST(TwoDatacentres, ARelayThatIsSilentIsPassedByAndNoAnswerCountsTwice) {
    // Any of the three may be the relay.
    for (std::uint32_t lost : {4u, 5u, 6u}) {
        TestCluster cluster(two_sides);
        cluster.silence(1, lost);
        Answer put = cluster.put(1, "key", "value", each_quorum);
        ASSERT_TRUE(put.ok()) << lost << ": " << put.value();
        EXPECT_LE(put.item.achieved.answered, 5u);
        cluster.run(seconds(6));
        for (std::uint32_t node = 1; node <= 6; ++node)
            if (node != lost) {
                EXPECT_EQ(held(cluster, node, "key"), "value") << node << " without " << lost;
            }
        // A node that did not respond gets a hint. That can only be the silent one.
        auto hints = cluster.at(1).node->facts().hints;
        EXPECT_LE(hints.size(), 1u);
        cluster.cut(1, lost, false);
        cluster.run(seconds(8));
        EXPECT_EQ(held(cluster, lost, "key"), "value") << lost;
        EXPECT_TRUE(cluster.at(1).node->facts().hints.empty()) << lost;
    }
}

TEST(TwoDatacentres, ARelayWhoseLinkBreaksIsPassedByAtOnce) {
    for (std::uint32_t lost : {4u, 5u, 6u}) {
        TestCluster cluster(two_sides);
        port::Request request = TestNode::put_request("key", "value");
        request.consistency = each_quorum;
        port::Ticket ticket = cluster.at(1).send(request);
        cluster.at(1).settle();
        cluster.cut(1, lost);
        cluster.run(milliseconds(100));
        auto answer = cluster.at(1).take(ticket);
        ASSERT_TRUE(answer.has_value()) << lost;
        EXPECT_TRUE(answer->ok()) << answer->value();
    }
}

TEST(TwoDatacentres, EachSideCutOffServesLocalLevelsAndTheyConverge) {
    TestCluster cluster(two_sides);
    for (std::uint32_t east : {1u, 2u, 3u})
        for (std::uint32_t west : {4u, 5u, 6u}) cluster.cut(east, west);
    for (std::uint32_t node : {1u, 4u}) {
        Answer put = cluster.put(node, "key", "of " + std::to_string(node), local_quorum);
        ASSERT_TRUE(put.ok()) << put.value();
        EXPECT_EQ(put.item.achieved.needed, 2u);
        EXPECT_EQ(cluster.get(node, "key", local_quorum).value(), "of " + std::to_string(node));
        EXPECT_FALSE(cluster.put(node, "key", "both", each_quorum).ok());
    }
    cluster.run(seconds(6));
    for (std::uint32_t east : {1u, 2u, 3u})
        for (std::uint32_t west : {4u, 5u, 6u}) cluster.cut(east, west, false);
    cluster.run(seconds(20));
    auto values = [&](std::uint32_t node) {
        port::Request request = TestNode::order_of(port::Call::get, "key");
        request.consistency = one;
        request.strict = true;
        auto read = cluster.call(node, request).item.values;
        std::sort(read.begin(), read.end());
        return read;
    };
    const auto expected = values(1);
    EXPECT_GE(expected.size(), 2u);
    for (std::uint32_t node = 2; node <= 6; ++node) EXPECT_EQ(values(node), expected) << node;
}

TEST(TwoDatacentres, ARefusalNamesTheOneThatLacksAnswers) {
    TestCluster cluster(two_sides);
    cluster.lose({5, 6});
    const std::string west = "too few replicas of the key are up: 2 required in dc2, 1 of 3 available";
    for (auto [node, level] : {std::pair{1u, each_quorum}, std::pair{4u, each_quorum}, std::pair{4u, local_quorum}}) {
        Answer put = cluster.put(node, "key", "value", level);
        ASSERT_FALSE(put.ok());
        EXPECT_EQ(put.failure->error.detail, west) << node;
        Answer get = cluster.get(node, "key", level);
        ASSERT_FALSE(get.ok());
        EXPECT_EQ(get.failure->error.detail, west) << node;
    }
}

TEST(TwoDatacentres, WhoIsWaitedForInVainIsNamedToo) {
    TestCluster cluster(two_sides);
    for (std::uint32_t lost : {5u, 6u}) cluster.silence(1, lost);
    Answer put = cluster.put(1, "key", "value", each_quorum);
    ASSERT_FALSE(put.ok());
    EXPECT_EQ(put.failure->error.code, Code::timed_out);
    EXPECT_NE(put.value().find("1 of 2 required replicas in dc2 had responded"), std::string::npos) << put.value();
}

TEST(TwoDatacentres, ASlowNeighbourIsCoveredByAnother) {
    for (std::uint32_t slow : {2u, 3u}) {
        TestCluster other(two_sides);
        ASSERT_TRUE(other.put(1, "key", "value", all).ok());
        other.silence(1, slow);
        const Instant before = other.at(1).now.steady;
        EXPECT_EQ(other.get(1, "key", local_quorum).value(), "value") << slow;
        EXPECT_LT(other.at(1).now.steady - before, seconds(1)) << slow;
    }
}

TEST(TwoDatacentres, ALocalWriteIsPassedOnInItsOwnDatacentreOnly) {
    TestCluster cluster(ClusterOptions{4, 3, "dotted_version_vector", 2});
    for (std::uint32_t east : {1u, 2u, 3u, 4u})
        for (std::uint32_t west : {5u, 6u, 7u, 8u}) cluster.cut(east, west);
    // Whichever nodes own the keys: each node in the east can coordinate the write or forward it.
    for (const char* key : {"a", "b", "c", "d", "e", "f"})
        for (std::uint32_t east : {1u, 2u, 3u, 4u}) {
            Answer put = cluster.put(east, key, "value", local_quorum);
            ASSERT_TRUE(put.ok()) << key << " at " << east << ": " << put.value();
            EXPECT_NE(cluster.get(east, key, local_quorum).value(), "(none)") << key << " at " << east;
        }
    EXPECT_GT(cluster.said("forward_request"), 0u);
}

TEST(TwoDatacentres, AReadAsksTheNeighboursFirst) {
    TestCluster cluster(two_sides);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    // No node of the other side responds. A read that needs only this side does not notice.
    for (std::uint32_t east : {1u, 2u, 3u})
        for (std::uint32_t west : {4u, 5u, 6u}) cluster.silence(east, west);
    const auto asked = cluster.said("read_request");
    EXPECT_EQ(cluster.get(2, "key", Consistency{Level::three, 0}).value(), "value");
    EXPECT_EQ(cluster.said("read_request"), asked + 2);
}

}  // namespace
}  // namespace ashlar::test
