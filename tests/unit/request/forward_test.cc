// Tests which replica coordinates a write that arrives at a non-replica, and what happens when that replica fails.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr Duration soon = seconds(1);

/// An encoded CRDT operation that increments a counter by 1 (docs/crdt.md).
const Bytes increment(
    "\xcd"
    "crdt\x01\x01\x00\x01\x02",
    10);

/// Sends the request to node 5, which is not a replica, and cuts its link to node 1, the coordinator, while a message
/// of the type `message` is in flight.
Answer lose_first(TestCluster& cluster, const port::Request& request, const char* message) {
    cluster.hold_back(message);
    port::Ticket ticket = cluster.at(5).send(request);
    cluster.run(milliseconds(20));
    cluster.cut(5, 1);
    cluster.run(milliseconds(20));
    cluster.let_go();
    cluster.run(milliseconds(200));
    cluster.cut(5, 1, false);
    auto answer = cluster.at(5).take(ticket);
    EXPECT_TRUE(answer);
    return answer ? *answer : Answer{};
}

/// Counts the stored versions of a key. A client's read could not tell two versions of one write apart.
std::size_t versions(TestCluster& cluster, View key) {
    return cluster.explain(3, key).joined.versions.size();
}

TEST(Forwarding, AnotherReplicaTakesOverIfTheFirstIsLostBeforeTheWriteStarts) {
    for (const char* message : {"forward_request", "forward_ready"}) {
        for (const port::Request& request :
             {TestNode::put_request("key", "value"), overwriting("value"), TestNode::put_request("key", increment)}) {
            SCOPED_TRACE(message);
            const bool counts = request.item.value == View(increment);
            TestCluster cluster(ClusterOptions{5, 3, counts ? "crdt" : "dotted_version_vector"});
            Answer put = lose_first(cluster, request, message);
            ASSERT_TRUE(put.ok()) << put.value();
            EXPECT_EQ(cluster.get(3, "key", all).value(), counts ? "1" : "value");
            EXPECT_EQ(versions(cluster, "key"), 1u);
            EXPECT_EQ(cluster.said("forward_request"), 2u);
            EXPECT_EQ(cluster.said("forward_start"), 1u);
        }
    }
}

TEST(Forwarding, IfTheCoordinatorIsLostAnotherReplicaCompletesTheWriteWithoutADuplicate) {
    for (const port::Request& request : {TestNode::put_request("key", "value"), overwriting("value")}) {
        TestCluster cluster(5);
        Answer put = lose_first(cluster, request, "forward_response");
        ASSERT_TRUE(put.ok()) << put.value();
        EXPECT_EQ(versions(cluster, "key"), 1u);
        EXPECT_EQ(cluster.at(2).host->meter().value("request_retries_recognised"), 1);
        // The returned context must cover the write, so a remove with that context leaves no value behind.
        ASSERT_TRUE(cluster.call(2, TestNode::order_of(port::Call::remove, "key", {}, put.item.context)).ok());
        cluster.run(seconds(1));
        EXPECT_EQ(cluster.get(3, "key", all).value(), "(none)");
    }
}

TEST(Forwarding, AStartedWriteThatNoOtherReplicaHoldsFailsAndIsNotAppliedAgain) {
    for (const char* message : {"forward_start", "write_request"}) {
        TestCluster cluster(5);
        Answer put = lose_first(cluster, TestNode::put_request("key", "value"), message);
        ASSERT_FALSE(put.ok());
        EXPECT_TRUE(put.failure->may_have_landed);
        EXPECT_FALSE(put.failure->retry_safe);
        EXPECT_NE(put.value().find("may still land"), std::string::npos) << put.value();
        cluster.run(seconds(1));
        EXPECT_LE(versions(cluster, "key"), 1u) << message;
    }
}

TEST(Forwarding, IfTheCoordinatorIsLostAReplicaWithTheTombstoneCompletesTheRemove) {
    TestCluster cluster(5);
    cluster.put(1, "key", "value", all);
    Bytes context = cluster.get(5, "key").item.context;
    Answer removed =
        lose_first(cluster, TestNode::order_of(port::Call::remove, "key", {}, context), "forward_response");
    ASSERT_TRUE(removed.ok()) << removed.value();
    EXPECT_EQ(cluster.get(3, "key", all).value(), "(none)");
}

TEST(Forwarding, ACrdtOperationIsNeverAppliedTwice) {
    for (bool named : {false, true}) {
        TestCluster cluster(ClusterOptions{5, 3, "crdt"});
        port::Request request = TestNode::put_request("key", increment);
        if (named) request.request.bytes[0] = 7;
        Answer put = lose_first(cluster, request, "write_request");  // No other replica has the write.
        ASSERT_FALSE(put.ok());
        EXPECT_FALSE(put.failure->retry_safe);
        cluster.run(seconds(1));
        EXPECT_EQ(cluster.get(3, "key", all).value(), "1") << named;
    }
}

TEST(Forwarding, ANodeCoordinatesAWriteItselfIfNoOtherNodeResponds) {
    for (const bool is_silent : {false, true}) {
        TestCluster cluster(4);
        for (std::uint32_t replica : {1u, 2u, 3u}) is_silent ? cluster.silence(4, replica) : cluster.cut(4, replica);
        const Answer put = cluster.put(4, "key", "value", one);
        ASSERT_TRUE(put.ok()) << put.value();
        EXPECT_EQ(put.item.achieved.hints, 1u);
        cluster.isolate(4, false);
        cluster.run(seconds(8));
        EXPECT_EQ(held(cluster, 1, "key"), "value");
    }
}

TEST(Forwarding, AStrictWriteThatReachesNoReplicaHasNoEffect) {
    TestCluster cluster(4);
    cluster.isolate(4);
    port::Request request = TestNode::put_request("key", "value");
    request.consistency = one;
    request.strict = true;
    const Answer put = cluster.call(4, request);
    ASSERT_FALSE(put.ok());
    EXPECT_FALSE(put.failure->may_have_landed);
}

TEST(Forwarding, TheNextReplicaIsAskedIfOneIsSilentAndAnotherIsLost) {
    TestCluster cluster(4);
    cluster.silence(4, 1);
    cluster.silence(4, 2);
    port::Request request = TestNode::put_request("key", "value");
    request.consistency = one;
    const port::Ticket ticket = cluster.at(4).send(request);
    cluster.run(milliseconds(700));
    cluster.cut(4, 2);
    cluster.run(milliseconds(200));
    const auto put = cluster.at(4).take(ticket);
    ASSERT_TRUE(put);
    EXPECT_TRUE(put->ok()) << put->value();
}

TEST(Forwarding, AWriteGoesOnWithoutAReplicaThatSeemsAliveButNeverResponds) {
    TestCluster cluster(2, 1);
    cluster.hold_back("forward_request");
    cluster.hold_back("write_request");
    const port::Ticket ticket = cluster.at(2).send(TestNode::put_request("key", "value"));
    for (int round = 0; round < 25; ++round) {
        ASSERT_TRUE(cluster.get(2, "other").ok());  // The replica's response is a sign of life.
        cluster.run(milliseconds(100));
    }
    const auto put = cluster.at(2).take(ticket);
    ASSERT_TRUE(put);
    ASSERT_TRUE(put->ok()) << put->value();
    EXPECT_EQ(put->item.achieved.hints, 1u);
}

TEST(Forwarding, AVectorClockWriteIsNotOfferedToAFallbackNode) {
    TestCluster cluster(ClusterOptions{5, 3, "vector_clock"});
    cluster.lose({1, 2, 3});
    const Answer put = cluster.put(5, "key", "value", one);
    ASSERT_FALSE(put.ok());
    EXPECT_EQ(put.failure->error.code, Code::unavailable);
    EXPECT_FALSE(put.failure->may_have_landed);
    EXPECT_EQ(cluster.said("forward_request"), 0u);
}

TEST(Forwarding, AnExactExpiryTimeIsPreserved) {
    for (const bool older : {false, true}) {
        TestCluster cluster(
            ClusterOptions{.nodes = 5, .older = older ? std::set<std::uint32_t>{1} : std::set<std::uint32_t>{}});
        port::Request request = TestNode::put_request("key", "value");
        const WallTime expires = cluster.at(5).now.wall + seconds(100) + Duration{7};
        request.item.expires = expires;
        ASSERT_TRUE(cluster.call(5, request).ok());
        EXPECT_EQ(cluster.said("forward_request"), 1u);
        const Answer got = cluster.get(3, "key", all);
        ASSERT_EQ(got.value(), "value");
        EXPECT_EQ(got.item.versions[0].expires, expires);
    }
}

TEST(Forwarding, ARestoredValueNeverReplacesALaterOne) {
    for (const std::uint32_t through : {2u, 5u}) {  // Node 2 is a replica, and node 5 forwards.
        TestCluster cluster(ClusterOptions{5, 3, "last_write_wins"});
        const WallTime before = cluster.at(through).now.wall;
        cluster.run(seconds(1));
        ASSERT_TRUE(cluster.call(3, TestNode::put_request("key", "new")).ok());
        port::Request old = TestNode::put_request("key", "old");
        old.item.written = before;
        ASSERT_TRUE(cluster.call(through, old).ok());
        EXPECT_EQ(cluster.get(3, "key", all).value(), "new") << through;
        old.item.key = "gap";
        ASSERT_TRUE(cluster.call(through, old).ok());
        const Answer got = cluster.get(3, "gap", all);
        ASSERT_EQ(got.value(), "old");
        EXPECT_EQ(got.item.versions[0].wall, before);
        old.item.written = cluster.at(through).now.wall + seconds(86'400);
        old.item.value = "from a fast clock";
        ASSERT_TRUE(cluster.call(through, old).ok());
        EXPECT_EQ(cluster.get(3, "gap", all).value(), "old") << "it replaces nothing";
        old.item.key = "another gap";
        ASSERT_TRUE(cluster.call(through, old).ok());
        EXPECT_EQ(cluster.get(3, "another gap", all).value(), "from a fast clock");
    }
}

TEST(Forwarding, ARestoredValueDoesNotUndoARemoveEvenWhileAllReplicasAreDown) {
    for (const std::string resolver : {"dotted_version_vector", "last_write_wins"}) {
        TestCluster cluster(ClusterOptions{.nodes = 5, .resolver = resolver});
        const WallTime before = cluster.at(5).now.wall;
        cluster.run(seconds(1));
        ASSERT_TRUE(cluster.call(5, TestNode::order_of(port::Call::remove, "key")).ok());
        port::Request old = TestNode::put_request("key", "old");
        old.item.written = before;
        // Only fallback nodes are left, and they have not seen the remove. They must refuse the restored value, except
        // under last-write-wins, where the newer timestamp of the remove defeats it later.
        cluster.lose({1, 2, 3});
        EXPECT_EQ(cluster.call(5, old).ok(), resolver == "last_write_wins");
        for (const std::uint32_t owner : {1u, 2u, 3u}) cluster.bring_back(owner);
        EXPECT_EQ(cluster.get(3, "key", all).value(), "(none)") << resolver;
    }
}

TEST(Forwarding, AReplicaThatIsAskedToCompleteAWriteDoesNotApplyItIfItHasNoCopy) {
    TestCluster cluster(5);
    wire::ForwardRequest ask;
    ask.ref.value = 1;
    ask.epoch = cluster.at(2).node->ring().epoch;
    ask.call = static_cast<std::uint8_t>(port::Call::put);
    ask.key = EntryKey{cluster.at(2).partitioner.token("key"), TableId{1}, "key"};
    ask.value = "value";
    ask.again = true;
    ask.request.bytes[0] = 9;
    ask.write = ask.read = Consistency{Level::quorum, 0};
    ask.left = seconds(5);
    const wire::Message message = ask;
    cluster.at(2).step(
        port::Heard{wire::Sender{NodeId{5}, cluster.at(5).ledger->state().life()}, port::Channel::link, &message});
    cluster.run(soon);
    EXPECT_EQ(cluster.get(3, "key", all).value(), "(none)");
}

TEST(Forwarding, AHungCoordinatorIsSkippedAndReportedToTheFailureDetector) {
    for (std::uint32_t hang = 1; hang <= 2; ++hang) {
        TestCluster cluster(5);
        for (std::uint32_t node = 1; node <= hang; ++node) cluster.silence(5, node);
        port::Ticket ticket = cluster.at(5).send(TestNode::put_request("key", "value"));
        cluster.run(milliseconds(500 * hang + 100));
        auto put = cluster.at(5).take(ticket);
        ASSERT_TRUE(put) << hang << " hang, and no link was lost";
        EXPECT_TRUE(put->ok()) << put->value();
        for (std::uint32_t node = 1; node <= 3; ++node)
            EXPECT_EQ(cluster.at(5).detector.unanswered[NodeId{node}], node <= hang ? 1u : 0u) << node;
    }
}

TEST(Forwarding, AWriteThatWasOfferedToAllReplicasYieldsOneReplyAndOneVersion) {
    TestCluster cluster(5);
    cluster.hold_back("forward_response");
    port::Ticket ticket = cluster.at(5).send(TestNode::put_request("key", "value"));
    cluster.run(soon);
    EXPECT_FALSE(cluster.at(5).take(ticket));
    EXPECT_EQ(cluster.said("forward_request"), 3u) << "each owner, and nobody who would only stand in";
    cluster.let_go();
    cluster.run(milliseconds(20));
    auto put = cluster.at(5).take(ticket);
    ASSERT_TRUE(put);
    EXPECT_TRUE(put->ok()) << put->value();
    EXPECT_FALSE(cluster.at(5).take(ticket)) << "answered once";
    EXPECT_EQ(cluster.get(3, "key", all).item.versions.size(), 1u);
}

TEST(Forwarding, AWriteIsAppliedOnceIfTheFirstForwardIsDelayedAndASecondIsSent) {
    TestCluster cluster(5);
    cluster.hold_back("forward_request");
    port::Ticket ticket = cluster.at(5).send(TestNode::put_request("key", "value"));
    cluster.run(milliseconds(600));
    cluster.let_go();
    cluster.run(milliseconds(20));
    EXPECT_EQ(cluster.said("forward_request"), 2u);
    auto put = cluster.at(5).take(ticket);
    ASSERT_TRUE(put);
    EXPECT_TRUE(put->ok()) << put->value();
    EXPECT_EQ(versions(cluster, "key"), 1u) << "what replaced the one would meet the other";
}

TEST(Forwarding, AStartedWriteIsNotRoutedAgainBecauseAnotherCandidateReportedANewEpoch) {
    TestCluster cluster(ClusterOptions{5, 3, "crdt"});
    cluster.hold_back("forward_request");
    const port::Ticket ticket = cluster.at(5).send(TestNode::put_request("key", increment));
    cluster.run(milliseconds(600));
    int offers = 0;
    cluster.change([&offers](std::uint32_t, wire::Message& message) {
        if (auto* offer = std::get_if<wire::ForwardRequest>(&message); offer != nullptr && ++offers == 1)
            ++offer->epoch.value;
    });
    cluster.let_go();
    cluster.hold_back("write_response");
    cluster.run(milliseconds(100));
    cluster.let_go();
    cluster.run(milliseconds(200));
    const auto answer = cluster.at(5).take(ticket);
    ASSERT_TRUE(answer && answer->ok());
    EXPECT_EQ(offers, 2);
    EXPECT_EQ(cluster.get(3, "key", all).value(), "1");
}

TEST(Forwarding, AReplicaWithAFullDiskLetsAnotherOneCoordinate) {
    for (const port::Request& request : {TestNode::put_request("key", "value"), overwriting("value")}) {
        TestCluster cluster(3);
        cluster.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
        Answer put = cluster.call(1, request);
        ASSERT_TRUE(put.ok()) << put.value();
        EXPECT_EQ(put.item.achieved.answered, 2u);
        EXPECT_EQ(cluster.get(2, "key").value(), "value");
        for (std::uint32_t node : {2u, 3u}) cluster.at(node).engine->refuse_writes = fail(Code::no_space, "full too");
        put = cluster.call(1, request);
        ASSERT_FALSE(put.ok());
        EXPECT_EQ(put.failure->error.code, Code::no_space) << put.value();
    }
}

TEST(Forwarding, AReplicaWithAFullDiskDoesNotForwardAnIncrementThatItHasApplied) {
    for (const bool restarts : {false, true}) {
        TestCluster cluster(ClusterOptions{3, 3, "crdt"});
        port::Request first = TestNode::put_request("key", increment), second = first;
        first.request.bytes[0] = 1;
        second.request.bytes[0] = 2;
        const Error full = fail(Code::no_space, "the disk is full");
        for (std::uint32_t node : {2u, 3u}) cluster.at(node).engine->refuse_writes = full;
        for (const port::Request& request : {first, second}) ASSERT_FALSE(cluster.call(1, request).ok());
        if (restarts) {
            cluster.at(1).restart();
            cluster.run(seconds(3));
        }
        for (std::uint32_t node : {2u, 3u}) cluster.at(node).engine->refuse_writes.reset();
        cluster.at(1).engine->refuse_writes = full;
        const Answer retry = cluster.call(1, first);
        ASSERT_FALSE(retry.ok()) << restarts;
        EXPECT_EQ(retry.failure->error.code, Code::no_space);
        EXPECT_TRUE(retry.failure->may_have_landed);
        cluster.at(1).engine->refuse_writes.reset();
        EXPECT_TRUE(cluster.call(1, first).ok());
        EXPECT_EQ(cluster.get(1, "key", all).value(), "2");
    }
}

TEST(Forwarding, TheWriteSucceedsEvenIfTheCoordinatorRespondsAfterItWasReportedAsSilent) {
    port::Request counted = TestNode::put_request("key", increment);
    for (const port::Request& request :
         {overwriting("value"), TestNode::order_of(port::Call::remove, "key"), counted}) {
        TestCluster cluster(ClusterOptions{5, 3, "crdt"});
        cluster.hold_back("forward_response");
        port::Ticket ticket = cluster.at(5).send(request);
        cluster.run(soon);
        EXPECT_EQ(cluster.said("forward_start"), 1u);
        EXPECT_EQ(cluster.at(5).detector.unanswered[NodeId{1}], 1u) << "it is told of all the same";
        cluster.let_go();
        cluster.run(milliseconds(20));
        auto answer = cluster.at(5).take(ticket);
        ASSERT_TRUE(answer);
        EXPECT_TRUE(answer->ok()) << answer->value();
    }
}

TEST(Forwarding, ATimedOutWriteIsNotSafeToRetryAlthoughANodeGaveItARequestId) {
    TestCluster cluster(5);
    cluster.hold_back("write_request");
    port::Request request = TestNode::put_request("key", "value");
    request.deadline = cluster.at(5).now.steady + seconds(1);
    port::Ticket ticket = cluster.at(5).send(request);
    cluster.run(milliseconds(1200));
    auto put = cluster.at(5).take(ticket);
    ASSERT_TRUE(put);
    ASSERT_FALSE(put->ok());
    EXPECT_FALSE(put->failure->retry_safe) << "its own second try would be another write";
}

}  // namespace
}  // namespace ashlar::test
