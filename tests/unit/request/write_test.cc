// Quorum writes through a coordinator: fallback nodes when replicas are down, and what happens after the reply.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

TEST(Writing, AtLevelAnyAHintIsEnoughWhenEveryReplicaIsDown) {
    ClusterOptions cast;
    cast.nodes = 4;
    cast.datacentres = 2;  // This selects datacentre_aware, which supports the level `any`.
    TestCluster cluster(cast);
    std::vector<std::uint32_t> owners, others;
    for (const server::ExplainedReplica& replica : cluster.explain(1, "key").replicas)
        (replica.owner ? owners : others).push_back(static_cast<std::uint32_t>(replica.node.value));
    ASSERT_EQ(owners.size(), 6u);
    ASSERT_EQ(others.size(), 2u);
    for (std::uint32_t owner : owners) cluster.lose({owner});
    port::Request request = TestNode::put_request("key", "value");
    request.strict = true;
    request.consistency = Consistency{Level::one, 0};
    Answer strict = cluster.call(others[0], request);
    ASSERT_FALSE(strict.ok()) << "only owners count";
    EXPECT_EQ(strict.failure->error.code, Code::unavailable);
    request.deadline = Instant{};
    request.consistency = Consistency{Level::any, 0};
    Answer put = cluster.call(others[0], request);
    ASSERT_TRUE(put.ok()) << put.value();
    EXPECT_EQ(put.item.achieved.owners, 0u);
    EXPECT_GE(put.item.achieved.hints, 1u);
    // An overwrite and a remove cannot read the old value from any replica, but succeed at level `any`.
    for (bool strictly : {true, false}) {
        port::Request overwrite = TestNode::put_request("replaced", strictly ? "first" : "second");
        overwrite.item.overwrite = true;
        port::Request remove = TestNode::order_of(port::Call::remove, "removed");
        for (port::Request* entries_to_read : {&overwrite, &remove}) {
            entries_to_read->consistency = any;
            entries_to_read->strict = strictly;
            Answer done = cluster.call(others[0], *entries_to_read);
            EXPECT_TRUE(done.ok()) << strictly << ": " << done.value();
        }
    }
    for (std::uint32_t owner : owners) cluster.bring_back(owner);
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.get(1, "key").value(), "value");
    EXPECT_EQ(cluster.get(1, "replaced").value(), "second") << "the first was found at the stand-in";
    EXPECT_EQ(cluster.get(1, "removed").value(), "(none)");
    for (std::uint32_t owner : owners)
        EXPECT_EQ(owed(cluster, others[0], owner) + owed(cluster, others[1], owner), 0u) << owner;
}

TEST(Writing, AReplicaGetsAHintOnlyIfItsAcknowledgementMissesTheDeadline) {
    for (bool in_time : {true, false}) {
        TestCluster cluster(3);
        cluster.silence(1, 3);
        cluster.hold_back("write_response");
        port::Ticket ticket = cluster.at(1).send(TestNode::put_request("key", "value"));
        cluster.run(milliseconds(50));
        EXPECT_FALSE(cluster.at(1).take(ticket)) << "nobody else has answered";
        if (in_time)
            cluster.let_go();
        else
            cluster.hold_back("hint_ack");  // Otherwise the hint would be delivered at once.
        cluster.run(seconds(6));
        auto put = cluster.at(1).take(ticket);
        ASSERT_TRUE(put);
        EXPECT_EQ(put->ok(), in_time);
        EXPECT_EQ(owed(cluster, 1, 2), in_time ? 0u : 1u) << "it has the write, and is owed it until it has said so";
        EXPECT_EQ(owed(cluster, 1, 3), 1u);
    }
}

TEST(Writing, OverwritesAndRemovesSucceedWheneverABlindWriteWould) {
    for (const char* resolver : {"dotted_version_vector", "crdt", "last_write_wins"}) {
        TestCluster cluster(ClusterOptions{5, 3, resolver});
        cluster.lose({2, 3});
        for (port::Request request : {overwriting("value"), TestNode::order_of(port::Call::remove, "other")}) {
            Answer done = cluster.call(1, request);
            EXPECT_TRUE(done.ok()) << resolver << ": " << done.value();
            EXPECT_GE(done.item.achieved.answered, 2u) << resolver;
            EXPECT_FALSE(done.found);
        }
        EXPECT_TRUE(cluster.get(1, "third").item.achieved.degraded);
        Answer again = cluster.call(1, overwriting("new"));
        ASSERT_TRUE(again.ok()) << resolver << ": " << again.value();
        cluster.bring_back(2);
        cluster.bring_back(3);
        EXPECT_EQ(cluster.get(2, "key", all).value(), "new") << resolver;
        EXPECT_EQ(cluster.get(2, "other", all).value(), "(none)") << resolver;
    }
}

TEST(Writing, TheReadBeforeAnOverwriteUsesTheWritesConsistencyLevel) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "old", all).ok());
    cluster.lose({2, 3});
    for (Consistency level : {one, any}) {
        port::Request put = overwriting("new");
        port::Request remove = TestNode::order_of(port::Call::remove, "key");
        port::Request put_if = TestNode::order_of(port::Call::put_if, "key", "value");
        for (port::Request* request : {&put, &remove, &put_if}) request->consistency = level;
        Answer written = cluster.call(1, put);
        ASSERT_TRUE(written.ok()) << written.value();
        EXPECT_EQ(cluster.get(1, "key", one).value(), "new") << "and replaces what it finds";
        Answer removed = cluster.call(1, remove);
        ASSERT_TRUE(removed.ok()) << removed.value();
        EXPECT_TRUE(removed.found);
        EXPECT_TRUE(cluster.call(1, put_if).stored);
    }
    EXPECT_FALSE(cluster.call(1, overwriting("more")).ok()) << "at the table's level there are too few to write";
    EXPECT_FALSE(cluster.call(1, TestNode::order_of(port::Call::remove, "unknown")).ok()) << "nor to find nothing";
}

TEST(Writing, ASloppyOverwriteContinuesIfTooFewReplicasAnswerItsRead) {
    TestCluster cluster(5);
    ASSERT_TRUE(cluster.put(1, "key", "old", all).ok());
    port::Request strict = overwriting("new");
    strict.strict = true;
    port::Request put_if = TestNode::order_of(port::Call::put_if, "key", "value");
    for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other);  // Nodes 2 and 3 are not marked as down.
    for (const port::Request& request : {strict, put_if}) {
        port::Ticket ticket = cluster.at(1).send(request);
        cluster.run(milliseconds(200));
        for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other);
        cluster.run(milliseconds(20));  // The fallback nodes respond, but do not have the key.
        auto answer = cluster.at(1).take(ticket);
        ASSERT_TRUE(answer);
        EXPECT_FALSE(answer->ok());
    }
    port::Ticket ticket = cluster.at(1).send(overwriting("new"));
    cluster.run(milliseconds(200));
    for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other);  // Fails the overwrite's read requests.
    cluster.run(milliseconds(20));
    for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other);  // Fails its write requests.
    cluster.run(milliseconds(20));
    auto put = cluster.at(1).take(ticket);
    ASSERT_TRUE(put);
    EXPECT_TRUE(put->ok()) << put->value();
    EXPECT_EQ(held(cluster, 1, "key"), "new");
}

TEST(Writing, AnOverwriteDoesNotWaitForSilentReplicas) {
    TestCluster cluster(3);
    port::CreateTable wanted = new_table("eager");
    wanted.table.read = all;
    wanted.table.write = one;
    port::AdminRequest create{wanted};
    create.deadline = cluster.at(1).now.steady + seconds(10);
    port::Ticket made = cluster.at(1).ask(create);
    cluster.run(seconds(3));
    ASSERT_TRUE(cluster.at(1).take(made)->table);
    for (std::uint32_t other : {2u, 3u}) cluster.silence(1, other);
    port::Request request = overwriting("value");
    request.table = "eager";
    port::Ticket ticket = cluster.at(1).send(request);
    cluster.run(seconds(1));
    auto put = cluster.at(1).take(ticket);
    ASSERT_TRUE(put) << "a hung replica is no reason to refuse";
    EXPECT_TRUE(put->ok()) << put->value();
    EXPECT_EQ(cluster.at(1).detector.unanswered[NodeId{2}], 1u);
}

TEST(Writing, UnderLastWriteWinsARemoveDeletesAValueThatItDidNotSee) {
    TestCluster cluster(ClusterOptions{3, 3, "last_write_wins"});
    cluster.isolate(3);
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    port::Request remove = TestNode::order_of(port::Call::remove, "key");
    remove.consistency = one;
    Answer removed = cluster.call(3, remove);
    ASSERT_TRUE(removed.ok()) << removed.value();
    EXPECT_FALSE(removed.found);
    cluster.isolate(3, false);
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.get(1, "key", all).value(), "(none)");
}

TEST(Writing, TheReplyCountsHintsThatAreStillToBeWritten) {
    TestCluster cluster(3);
    EXPECT_EQ(cluster.put(1, "key", "value").item.achieved.hints, 0u) << "the third is waited for";
    cluster.lose({3});
    Answer put = cluster.put(1, "key", "value");
    EXPECT_EQ(put.item.achieved.hints, 1u);
    EXPECT_EQ(put.item.achieved.answered, 2u);
    cluster.run(milliseconds(100));
    EXPECT_EQ(owed(cluster, 1, 3), 1u);
}

TEST(Writing, AnAnsweredWriteIsNotRepeatedForAReplicaInAnotherEpoch) {
    TestCluster cluster(3);
    // Makes node 1 report another epoch, which schedules a retry. Node 2 completes the quorum before the retry is due.
    cluster.change([](std::uint32_t from, wire::Message& message) {
        auto* response = std::get_if<wire::WriteResponse>(&message);
        if (response != nullptr && from == 1)
            response->fault = wire::Fault{static_cast<std::uint8_t>(Code::conflict), "epoch 2"};
    });
    const auto before = cluster.said("write_request");
    const port::Ticket ticket = cluster.at(3).send(TestNode::put_request("key", "value"));
    cluster.run(milliseconds(10));
    const auto answer = cluster.at(3).take(ticket);
    ASSERT_TRUE(answer);
    EXPECT_TRUE(answer->ok()) << answer->value();
    cluster.run(milliseconds(500));
    EXPECT_EQ(cluster.said("write_request"), before + 2);
    cluster.run(seconds(10));
    EXPECT_FALSE(cluster.at(3).take(ticket)) << "answered once";
    EXPECT_EQ(cluster.at(3).node->facts().requests_in_flight, 0u);
    EXPECT_EQ(cluster.put(3, "key", "second").ok(), true) << "it holds the key no longer";
}

TEST(Writing, TwoBlindWritesThroughAFallbackNodeRemainSiblings) {
    TestCluster cluster(5);
    cluster.lose({1, 2, 3});
    // Node 4 creates both versions but holds them only as hints, so the second must not replace the first.
    ASSERT_TRUE(cluster.put(4, "key", "first").ok());
    ASSERT_TRUE(cluster.put(4, "key", "second").ok());
    for (std::uint32_t owner : {1u, 2u, 3u}) cluster.bring_back(owner);
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.get(1, "key", all).value(), "(2 siblings)");
}

TEST(Writing, ALateLocalReadDoesNotMakeARemoveDiscardAConcurrentWrite) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(1, "key", "old", all).ok());
    TestNode& coordinator = cluster.at(1);
    coordinator.engine->needs_disk = true;
    // The coordinator's own read takes its snapshot and then stalls, so the other two replicas form the quorum.
    const port::Ticket ticket = coordinator.send(TestNode::order_of(port::Call::remove, "key"));
    ASSERT_EQ(coordinator.works.size(), 1u);
    std::deque<TestNode::Waiting> stalled = std::exchange(coordinator.works, {});
    cluster.hold_back("read_response");
    cluster.run(milliseconds(200));
    ASSERT_TRUE(cluster.put(2, "key", "concurrent", all).ok());
    // Lets the stalled read finish while the coordinator is looking up its own entry for the write.
    cluster.change([&](std::uint32_t, wire::Message& message) {
        if (std::holds_alternative<wire::ReadResponse>(message) && !stalled.empty()) coordinator.works.swap(stalled);
    });
    cluster.let_go();
    cluster.run(milliseconds(20));
    const std::optional<Answer> removed = coordinator.take(ticket);
    ASSERT_TRUE(removed && removed->ok());
    // An engine may store the written entry without merging it, so the entry must contain the concurrent write.
    EXPECT_NE(coordinator.engine->last_entry.find("concurrent"), Bytes::npos);
    EXPECT_EQ(coordinator.engine->last_entry.find("old"), Bytes::npos);
}

}  // namespace
}  // namespace ashlar::test
