// Clusters of three or more nodes: quorums, fallback nodes, hints, read repair, forwarding and scans.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

TEST(NodeCluster, AWriteReachesEveryReplicaAndReportsHowManyAcknowledgedIt) {
    TestCluster cluster(3);
    Answer put = cluster.put(1, "key", "value");
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.answered, 2u);
    EXPECT_EQ(put.item.achieved.owners, 2u);
    EXPECT_EQ(put.item.achieved.synced, 2u);
    EXPECT_EQ(put.item.achieved.replicas, 3u);
    cluster.run(milliseconds(100));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(held(cluster, node, "key"), "value") << node;
}

TEST(NodeCluster, AQuorumReadAsksTheSecondReplicaOnlyForAHash) {
    TestCluster cluster(3);
    cluster.put(1, "key", Bytes(1000, 'x'), all);
    auto before = cluster.said("read_response");
    Answer get = cluster.get(2, "key");
    EXPECT_EQ(get.value(), Bytes(1000, 'x'));
    EXPECT_EQ(get.item.achieved.answered, 2u);
    EXPECT_EQ(cluster.said("read_response"), before + 1);
    EXPECT_FALSE(get.item.achieved.merged);
}

TEST(NodeCluster, AReadOfReplicasThatAreInSyncCausesNoReadRepair) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    cluster.run(milliseconds(200));
    auto asked = cluster.said("write_request");
    auto applied = cluster.at(2).engine->stats().applied;
    for (int i = 0; i < 3; ++i) ASSERT_EQ(cluster.get(2, "key", i == 0 ? all : Consistency{}).value(), "value");
    cluster.run(milliseconds(200));
    EXPECT_EQ(cluster.said("write_request"), asked);
    EXPECT_EQ(cluster.at(2).engine->stats().applied, applied);
}

TEST(NodeCluster, TheOnlyLiveReplicaStoresAHintAndDeliversItLater) {
    TestCluster cluster(2, 2);
    cluster.lose({2});
    ASSERT_TRUE(cluster.put(1, "key", "value", one).ok());
    cluster.run(milliseconds(100));
    EXPECT_EQ(owed(cluster, 1, 2), 1u);
    cluster.bring_back(2);
    EXPECT_EQ(owed(cluster, 1, 2), 0u);
    EXPECT_EQ(held(cluster, 2, "key"), "value");
}

TEST(NodeCluster, HintsForManyWritesOfOneKeyAreDeliveredTogether) {
    TestCluster cluster(3);
    cluster.isolate(3);
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, "key", Bytes(100, 'x')).ok());
    cluster.isolate(3, false);
    cluster.run(seconds(12));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_LE(cluster.said("push_hint"), 3u) << "what is owed is the entry as it stands";
}

TEST(NodeCluster, WritesSucceedWithOneReplicaPartitionedAndLeaveItAHint) {
    TestCluster cluster(3);
    cluster.isolate(3);
    Answer put = cluster.put(1, "key", "value");
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.answered, 2u);
    cluster.run(seconds(6));
    EXPECT_EQ(owed(cluster, 1, 3), 1u);
    EXPECT_EQ(held(cluster, 3, "key"), "(none)");
    cluster.isolate(3, false);
    cluster.run(seconds(8));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(held(cluster, 3, "key"), "value");
}

TEST(NodeCluster, TheRingViewIsRecomputedOnlyWhenTheRingOrANodesHealthChanges) {
    TestCluster cluster(3);
    cluster.run(seconds(1));
    const auto shares = [&] { return &*cluster.at(1).modules->ring_view.get().held.begin(); };
    const auto* before = shares();
    EXPECT_EQ(cluster.at(1).modules->ring_view.get().may_lose.nodes, 1u);
    cluster.run(seconds(1));
    EXPECT_EQ(shares(), before);
    cluster.lose({3});
    cluster.run(seconds(20));
    EXPECT_EQ(cluster.at(1).modules->ring_view.get().may_lose.nodes, 0u);
    cluster.bring_back(3);
    cluster.run(seconds(20));
    EXPECT_EQ(cluster.at(1).modules->ring_view.get().may_lose.nodes, 1u);
}

TEST(NodeCluster, AFallbackNodeStoresAHintForAReplicaThatIsDown) {
    TestCluster cluster(4);
    cluster.lose({3});
    Answer put = cluster.put(1, "key", "value", all);
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.answered, 3u);
    EXPECT_EQ(put.item.achieved.owners, 2u);
    EXPECT_EQ(put.item.achieved.hints, 1u);
    EXPECT_EQ(owed(cluster, 4, 3), 1u);
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    // With replica 2 isolated too, the read needs the fallback node's copy for its second response.
    cluster.isolate(2);
    EXPECT_EQ(cluster.get(1, "key", Consistency{Level::count, 2}).value(), "value");
    cluster.isolate(2, false);
    cluster.bring_back(3);
    EXPECT_EQ(owed(cluster, 4, 3), 0u);
    EXPECT_EQ(held(cluster, 3, "key"), "value");
}

TEST(NodeCluster, AFallbackNodeWithoutSpaceForHintsRefusesAndTheNextIsAsked) {
    port::Limits limits;
    limits.hint_bytes = 100;
    TestCluster cluster(ClusterOptions{5, 3, "dotted_version_vector", 1, limits});
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "a", Bytes(20, 'x'), all).ok());
    ASSERT_EQ(owed(cluster, 4, 3), 1u);
    Answer second = cluster.put(1, "b", Bytes(20, 'x'), all);
    ASSERT_TRUE(second.ok()) << second.value();
    EXPECT_EQ(second.item.achieved.hints, 1u);
    EXPECT_EQ(owed(cluster, 4, 3), 1u);
    EXPECT_EQ(owed(cluster, 5, 3), 1u) << "the next";
    Answer third = cluster.put(1, "c", Bytes(20, 'x'), all);
    ASSERT_FALSE(third.ok()) << "nobody has room: it is not acknowledged";
    EXPECT_EQ(third.failure->error.code, Code::overloaded) << third.value();
    // The hints of the two acknowledged writes reach the replica when it returns.
    cluster.bring_back(3);
    for (const char* key : {"a", "b"}) EXPECT_EQ(held(cluster, 3, key), Bytes(20, 'x')) << key;
    EXPECT_EQ(owed(cluster, 4, 3) + owed(cluster, 5, 3), 0u);
}

TEST(NodeCluster, RepeatedWritesOfAKeyUseTheSpaceOfOneHint) {
    port::Limits limits;
    limits.hint_bytes = 3'000;
    TestCluster cluster(ClusterOptions{5, 3, "dotted_version_vector", 1, limits});
    cluster.lose({3});
    for (int round = 0; round < 30; ++round) {
        const Answer put = cluster.call(1, overwriting(Bytes(900, 'x')));
        ASSERT_TRUE(put.ok()) << round << ": " << put.value();
    }
    EXPECT_EQ(owed(cluster, 4, 3), 1u);
    const auto account = cluster.at(4).node->facts().hints[NodeId{3}];
    EXPECT_EQ(account.missed_partitions, 0u);
    EXPECT_LT(account.bytes, 2'000u);
    cluster.bring_back(3);
    EXPECT_EQ(owed(cluster, 4, 3), 0u);
    EXPECT_EQ(held(cluster, 3, "key"), Bytes(900, 'x'));
}

TEST(NodeCluster, TheSpaceUsedByHintsIsTheSameAfterARestart) {
    port::Limits limits;
    limits.hint_bytes = 3'000;
    TestCluster cluster(ClusterOptions{3, 3, "dotted_version_vector", 1, limits});
    cluster.lose({3});
    for (int i = 0; i < 3; ++i) {
        ASSERT_TRUE(cluster.put(1, "first-" + std::to_string(i), Bytes(900, 'x')).ok());
        cluster.run(milliseconds(100));
    }
    const auto before = cluster.at(1).node->facts().hints[NodeId{3}];
    ASSERT_EQ(before.missed_partitions, 0u);
    cluster.at(1).restart();
    cluster.run(seconds(2));
    EXPECT_EQ(cluster.at(1).node->facts().hints[NodeId{3}].bytes, before.bytes);
    ASSERT_TRUE(cluster.put(1, "one more", Bytes(900, 'x')).ok());
    cluster.run(milliseconds(100));
    const auto after = cluster.at(1).node->facts().hints[NodeId{3}];
    EXPECT_EQ(after.entries, before.entries);
    EXPECT_EQ(after.missed_partitions, 1u) << "there was no room for it";
}

TEST(NodeCluster, AHintThatDoesNotFitIsDroppedAndItsPartitionIsRememberedUntilRepair) {
    port::Limits limits;
    limits.hint_bytes = 40;
    TestCluster cluster(ClusterOptions{3, 3, "dotted_version_vector", 1, limits});
    cluster.lose({3});
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(cluster.put(1, key, Bytes(30, 'x')).ok()) << "at two of three";
    cluster.run(milliseconds(100));
    auto account = cluster.at(1).node->facts().hints[NodeId{3}];
    EXPECT_EQ(account.entries, 0u);
    EXPECT_GE(account.missed_partitions, 1u);
    EXPECT_LE(account.missed_partitions, 3u);
    EXPECT_EQ(cluster.at(1).host->meter().value("hints_dropped"), 3);
    EXPECT_NE(cluster.at(1).node->facts().problem.find("has missed writes"), std::string::npos);
    cluster.at(1).restart();
    cluster.run(seconds(2));
    EXPECT_EQ(cluster.at(1).node->facts().hints[NodeId{3}].missed_partitions, account.missed_partitions);
    cluster.bring_back(3);
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(cluster.at(1).node->facts().hints[NodeId{3}].missed_partitions, 0u) << "they were compared";
}

TEST(NodeCluster, AStrictWriteDoesNotCountAFallbackNode) {
    TestCluster cluster(4);
    cluster.lose({3});
    port::Request request = TestNode::put_request("key", "value");
    request.consistency = all;
    request.strict = true;
    Answer put = cluster.call(1, request);
    ASSERT_FALSE(put.ok());
    EXPECT_EQ(put.failure->error.code, Code::unavailable);
    EXPECT_TRUE(put.failure->retry_safe) << "nothing was written";
    EXPECT_NE(put.value().find("3 required, 2 of 3 available"), std::string::npos) << put.value();
    EXPECT_EQ(cluster.get(1, "key").value(), "(none)");
}

TEST(NodeCluster, AWriteWithTooFewLiveReplicasIsRejectedBeforeAnythingIsWritten) {
    TestCluster cluster(3);
    cluster.lose({2, 3});
    Answer put = cluster.put(1, "key", "value");
    ASSERT_FALSE(put.ok());
    EXPECT_EQ(put.failure->error.code, Code::unavailable);
    EXPECT_EQ(put.failure->achieved.needed, 2u);
    EXPECT_EQ(held(cluster, 1, "key"), "(none)");
    EXPECT_EQ(cluster.get(1, "key").failure->error.code, Code::unavailable);
}

TEST(NodeCluster, ReadRepairUpdatesAStaleReplica) {
    TestCluster cluster(3);
    cluster.put(1, "key", "old", all);
    cluster.isolate(3);
    port::Request request = TestNode::put_request("key", "new");
    request.item.overwrite = true;
    ASSERT_TRUE(cluster.call(1, request).ok());
    cluster.isolate(3, false);
    ASSERT_EQ(held(cluster, 3, "key"), "old");
    Answer get = cluster.get(3, "key", all);
    EXPECT_EQ(get.value(), "new");
    EXPECT_TRUE(get.item.achieved.merged);
    cluster.run(milliseconds(100));
    EXPECT_EQ(held(cluster, 3, "key"), "new");
}

TEST(NodeCluster, BlindWritesAtTwoNodesCreateSiblingsThatAWriteWithTheContextReplaces) {
    TestCluster cluster(3);
    cluster.put(1, "key", "a");
    cluster.put(2, "key", "b");
    Answer both = cluster.get(3, "key", all);
    ASSERT_EQ(both.item.values.size(), 2u);
    port::Request request = TestNode::order_of(port::Call::put, "key", "c", both.item.context);
    ASSERT_TRUE(cluster.call(2, request).ok());
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(cluster.get(node, "key", all).value(), "c");
}

TEST(NodeCluster, AWriteAtANodeThatIsNotAReplicaIsForwarded) {
    TestCluster cluster(4);
    Answer put = cluster.put(4, "key", "value");
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.answered, 2u);
    EXPECT_EQ(cluster.said("forward_request"), 1u);
    EXPECT_EQ(cluster.get(4, "key").value(), "value");
    port::Request remove = TestNode::order_of(port::Call::remove, "key");
    Answer removed = cluster.call(4, remove);
    ASSERT_TRUE(removed.ok());
    EXPECT_TRUE(removed.found);
    EXPECT_EQ(cluster.get(2, "key", all).value(), "(none)");
    EXPECT_EQ(held(cluster, 4, "key"), "(none)");
}

TEST(NodeCluster, TheErrorOfAnotherReplicaNamesThatReplica) {
    TestCluster cluster(3);
    cluster.at(2).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    const Answer refused = cluster.put(1, "key", "value", all);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.failure->error.code, Code::no_space);
    EXPECT_EQ(refused.failure->error.detail.find("node 2 ("), 0u) << refused.value();
}

TEST(NodeCluster, ARetryWithTheSameRequestIdCreatesNoSibling) {
    TestCluster cluster(3);
    port::Request request = TestNode::put_request("key", "value");
    request.request.bytes[0] = 7;
    ASSERT_TRUE(cluster.call(1, request).ok());
    ASSERT_TRUE(cluster.call(1, request).ok());
    ASSERT_TRUE(cluster.call(2, request).ok()) << "through another coordinator equal ids collapse";
    EXPECT_EQ(cluster.get(3, "key", all).value(), "value");
}

TEST(NodeCluster, AScanReturnsKeysThatOnlyOtherReplicasHold) {
    TestCluster cluster(3);
    cluster.isolate(1);
    for (char c = 'a'; c < 'k'; ++c) ASSERT_TRUE(cluster.put(2, View(&c, 1), "value").ok());
    cluster.isolate(1, false);
    port::Request request;
    request.call = port::Call::scan;
    request.limit = 3;
    std::size_t met = 0;
    Bytes page;
    for (int pages = 0; pages < 20; ++pages) {
        request.page = page;
        request.has_page = !page.empty();
        Answer answer = cluster.call(1, request);
        ASSERT_TRUE(answer.ok()) << answer.value();
        EXPECT_LE(answer.items.size(), 3u);
        met += answer.items.size();
        if (!answer.has_page) break;
        page = answer.page;
    }
    EXPECT_EQ(met, 10u);
}

TEST(NodeCluster, AReadAsksAnotherReplicaIfOneDoesNotRespond) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    // Node 2 stops responding, but node 1 is not told that the connection is lost.
    cluster.silence(1, 2);
    Answer get = cluster.get(1, "key");
    EXPECT_EQ(get.value(), "value");
}

TEST(NodeCluster, ATableWithAnImpossibleQuorumOrAnUnknownDataCentreIsNotCreated) {
    ClusterOptions cast;
    cast.datacentres = 2;
    TestCluster cluster(cast);
    auto refused = [&cluster](const port::Table& table) {
        port::AdminRequest request{port::CreateTable{table}};
        request.deadline = cluster.at(1).now.steady + seconds(5);
        port::Ticket ticket = cluster.at(1).ask(request);
        cluster.run(seconds(1));
        auto answer = cluster.at(1).take(ticket);
        if (!answer || !answer->failure) return std::string("made");
        EXPECT_EQ(answer->failure->error.code, Code::invalid_request);
        return answer->failure->error.detail;
    };
    port::Table table;
    table.name = "extra";
    table.replication.replicas = 2;
    table.write = Consistency{Level::count, 5};
    EXPECT_NE(refused(table).find("5"), std::string::npos) << refused(table);
    table.write = {};
    table.replication.per_datacentre = {{"dc1", 2}, {"mars", 3}};
    EXPECT_NE(refused(table).find("mars"), std::string::npos) << refused(table);
    table.replication.per_datacentre.clear();
    EXPECT_EQ(refused(table), "made");
}

TEST(NodeCluster, ATableCreatedAtOneNodeIsServedByAll) {
    TestCluster cluster(3);
    port::AdminRequest request{new_table("extra")};
    request.deadline = cluster.at(2).now.steady + seconds(10);
    port::Ticket ticket = cluster.at(2).ask(request);
    cluster.run(seconds(3));
    auto made = cluster.at(2).take(ticket);
    ASSERT_TRUE(made && made->table);
    port::Request put = TestNode::put_request("key", "value");
    put.table = "extra";
    for (std::uint32_t node : {1u, 2u, 3u}) {
        ASSERT_EQ(cluster.at(node).node->ring().epoch.value, 2u) << node;
        EXPECT_TRUE(cluster.call(node, put).ok());
    }
}

TEST(NodeCluster, AStalledReplicaDoesNotUseUpTheRequestSlots) {
    ClusterOptions cast;
    cast.limits.requests_in_flight = 20;
    TestCluster cluster(cast);
    cluster.silence(1, 3);  // Messages to node 3 vanish without an error.
    for (int i = 0; i < 100; ++i) {
        Answer put = cluster.put(1, "key-" + std::to_string(i), "value");
        ASSERT_TRUE(put.ok()) << i << ": " << put.value();
    }
    EXPECT_EQ(cluster.get(1, "key-0").value(), "value");
    EXPECT_EQ(cluster.at(1).node->facts().requests_in_flight, 0u);
    EXPECT_GE(owed(cluster, 1, 3), 80u) << "what ended early is owed";
    cluster.run(seconds(6));
    EXPECT_EQ(owed(cluster, 1, 3), 100u);
}

TEST(NodeCluster, MembersFindEachOtherAgainWithoutTheirSeed) {
    TestCluster cluster(3);
    cluster.isolate(1);  // Node 1 is the only seed.
    for (std::uint32_t node : {2u, 3u}) cluster.at(node).restart();
    cluster.run(seconds(10));
    Answer put = cluster.put(2, "key", "value");
    EXPECT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(cluster.get(3, "key").value(), "value");
}

}  // namespace
}  // namespace ashlar::test
