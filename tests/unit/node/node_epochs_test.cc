// Tests requests between nodes in different metadata epochs. No quorum may mix two epochs, and clients only see a
// delay.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::Ticket ask_for_table(TestCluster& cluster, const std::string& name) {
    port::AdminRequest request{new_table(name)};
    request.deadline = cluster.at(1).now.steady + seconds(10);
    return cluster.at(1).ask(request);
}

/// Creates a table, and with it epoch 2, but holds back the result so that only node 1 learns of it.
void make_table_unheard(TestCluster& cluster, const std::string& name) {
    cluster.hold_back("push_state");
    cluster.hold_back("decided");
    port::Ticket ticket = ask_for_table(cluster, name);
    cluster.run(milliseconds(200));
    auto made = cluster.at(1).take(ticket);
    ASSERT_TRUE(made && made->table);
    ASSERT_EQ(cluster.at(1).node->ring().epoch.value, 2u);
    ASSERT_EQ(cluster.at(2).node->ring().epoch.value, 1u);
}

/// Sends a request, checks that it waits while the new epoch is held back, and then releases the epoch.
Answer call_across(TestCluster& cluster, std::uint32_t node, const port::Request& request) {
    port::Ticket ticket = cluster.at(node).send(request);
    cluster.run(milliseconds(200));
    EXPECT_FALSE(cluster.at(node).take(ticket)) << "the others know another epoch";
    cluster.let_go();
    cluster.run(seconds(1));
    auto answer = cluster.at(node).take(ticket);
    EXPECT_TRUE(answer);
    return answer ? *answer : Answer{};
}

TEST(NodeEpochs, AWriteWaitsUntilItsReplicasHaveLearnedTheNewEpoch) {
    TestCluster cluster(3);
    make_table_unheard(cluster, "extra");
    Answer put = call_across(cluster, 1, TestNode::put_request("key", "value"));
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.epoch.value, 2u);
    EXPECT_EQ(put.item.achieved.answered, 2u);
    EXPECT_EQ(cluster.get(3, "key", all).value(), "value");
}

TEST(NodeEpochs, AWriteWaitsUntilItsCoordinatorHasLearnedTheNewEpoch) {
    TestCluster cluster(3);
    make_table_unheard(cluster, "extra");
    port::Request put = TestNode::put_request("key", "value");
    put.consistency = all;
    Answer answer = call_across(cluster, 2, put);
    ASSERT_TRUE(answer.ok()) << answer.value();
    EXPECT_EQ(answer.item.achieved.epoch.value, 2u);
    EXPECT_EQ(answer.item.achieved.answered, 3u);
}

TEST(NodeEpochs, ReadsAndScansWaitUntilTheirReplicasHaveLearnedTheNewEpoch) {
    for (port::Call call : {port::Call::get, port::Call::scan}) {
        TestCluster cluster(3);
        cluster.put(1, "key", "value", all);
        make_table_unheard(cluster, "extra");
        port::Request request = TestNode::order_of(call, "key");
        if (call == port::Call::scan) {
            request.item.key = {};
            request.limit = 10;
        }
        Answer answer = call_across(cluster, 1, request);
        EXPECT_TRUE(answer.ok()) << answer.value();
    }
}

TEST(NodeEpochs, AForwardedWriteWaitsUntilTheNodesAgreeOnTheEpoch) {
    TestCluster cluster(5);
    make_table_unheard(cluster, "extra");
    Answer put = call_across(cluster, 5, TestNode::put_request("key", "value"));  // Node 5 is not a replica.
    EXPECT_GT(cluster.said("forward_request"), 0u);
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.epoch.value, 2u);
}

TEST(NodeEpochs, ARequestGoesOnWithoutAReplicaThatStaysInAnotherEpoch) {
    TestCluster cluster(5);
    cluster.run(seconds(7));
    make_table_unheard(cluster, "extra");
    // Node 2 is a replica, and node 5 would forward a write to node 1 first.
    for (const std::uint32_t node : {2u, 5u}) {
        const std::string value = std::to_string(node);
        port::Request put = overwriting(value);
        put.consistency = all;
        const Answer written = cluster.call(node, put);
        ASSERT_TRUE(written.ok()) << written.value();
        EXPECT_EQ(written.item.achieved.owners, 2u);
        EXPECT_EQ(cluster.get(node, "key", all).value(), value);
    }
    port::Request unheard = TestNode::put_request("key", "value");
    unheard.table = "extra";
    EXPECT_EQ(cluster.call(2, unheard).failure.value().error.code, Code::unavailable) << "and not `not_found`";
    EXPECT_EQ(cluster.at(2).node->ring().epoch.value, 1u);
}

TEST(NodeEpochs, AScanWaitsForAReplicaInAnotherEpochOnlyIfItNeedsThatReplica) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    make_table_unheard(cluster, "extra");
    port::Request scan;
    scan.call = port::Call::scan;
    for (const std::uint32_t node : {2u, 3u}) {
        const Answer page = cluster.call(node, scan);
        ASSERT_TRUE(page.ok()) << page.value();
        EXPECT_EQ(page.items.size(), 1u);
    }
    scan.consistency = all;
    scan.deadline = cluster.at(2).now.steady + seconds(10);
    const port::Ticket ticket = cluster.at(2).send(scan);
    cluster.run(seconds(1));
    ASSERT_FALSE(cluster.at(2).take(ticket)) << "it must not fail while node 1 is in another epoch";
    cluster.let_go();
    cluster.run(seconds(2));
    EXPECT_TRUE(cluster.at(2).take(ticket).value().ok());
}

TEST(NodeEpochs, AWriteFailsAtItsDeadlineIfItsReplicasNeverLearnTheNewEpoch) {
    TestCluster cluster(3);
    make_table_unheard(cluster, "extra");
    port::Request put = TestNode::put_request("key", "value");
    put.deadline = cluster.at(1).now.steady + seconds(2);
    port::Ticket ticket = cluster.at(1).send(put);
    cluster.run(seconds(3));
    auto answer = cluster.at(1).take(ticket);
    ASSERT_TRUE(answer);
    EXPECT_FALSE(answer->ok());
    EXPECT_LT(cluster.said("write_request"), 40u) << "the pauses grow";
}

TEST(NodeEpochs, ANodeThatWasPausedRejectsAnAdminCallThatWaitedMeanwhile) {
    TestCluster cluster(3);
    cluster.run(seconds(1));
    // Simulates a 30-second pause of the processes, during which the call waited in its socket.
    for (std::uint32_t node : {1u, 2u, 3u}) cluster.at(node).pass(seconds(30));
    port::Ticket late = ask_for_table(cluster, "extra");
    auto refused = cluster.at(1).take(late);
    ASSERT_TRUE(refused && refused->failure);
    EXPECT_EQ(refused->failure->error.code, Code::unavailable);
    EXPECT_TRUE(refused->failure->retry_safe);
    cluster.run(seconds(1));
    port::Ticket again = ask_for_table(cluster, "extra");
    cluster.run(seconds(1));
    auto made = cluster.at(1).take(again);
    EXPECT_TRUE(made && made->table);
}

}  // namespace
}  // namespace ashlar::test
