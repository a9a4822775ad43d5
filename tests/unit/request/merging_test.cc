// CRDT tables: operations through several coordinators, retries, and when a retry is safe.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// Returns an encoded CRDT operation that increments a counter (docs/crdt.md). The amount must be below 64.
Bytes increment_by(char by) {
    return Bytes(
               "\xcd"
               "crdt\x01\x01\x00\x01",
               9) +
           static_cast<char>(by * 2);
}

/// Returns an encoded CRDT operation on one element of a set.
Bytes one_step(char verb, View element) {
    return Bytes(
               "\xcd"
               "crdt\x01\x01\x00",
               8) +
           verb + static_cast<char>(element.size()) + Bytes(element);
}
Bytes adding(View element) {
    return one_step(2, element);
}
Bytes removing(View element) {
    return one_step(3, element);
}

/// Sends a put_if with this context to node 1, and returns whether its value was stored.
bool stored_if(TestCluster& cluster, View context) {
    Answer answer = cluster.call(1, TestNode::order_of(port::Call::put_if, "key", "other", context));
    EXPECT_TRUE(answer.ok()) << answer.value();
    return answer.stored;
}

port::Request counting(const Bytes& operation, char id) {
    port::Request request = TestNode::put_request("key", operation);
    request.request.bytes[0] = static_cast<std::uint8_t>(id);
    return request;
}

TEST(Merging, IncrementsThroughDifferentCoordinatorsAddUp) {
    TestCluster cluster(ClusterOptions{4, 3, "crdt"});
    int sum = 0;
    for (int round = 0; round < 5; ++round) {
        for (std::uint32_t node = 1; node <= 4; ++node) {
            ASSERT_TRUE(cluster.put(node, "key", increment_by(static_cast<char>(node))).ok());
            sum += static_cast<int>(node);
        }
    }
    cluster.run(milliseconds(200));
    for (std::uint32_t node = 1; node <= 4; ++node)
        EXPECT_EQ(cluster.get(node, "key", one).value(), std::to_string(sum)) << node;
}

TEST(Merging, NoIncrementIsLostInANetworkPartition) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    ASSERT_TRUE(cluster.put(1, "key", increment_by(1), all).ok());
    cluster.isolate(3);
    for (int i = 0; i < 4; ++i) {
        ASSERT_TRUE(cluster.put(1, "key", increment_by(2), one).ok());
        ASSERT_TRUE(cluster.put(3, "key", increment_by(10), one).ok());
    }
    cluster.isolate(3, false);
    EXPECT_EQ(cluster.get(2, "key", all).value(), "49");
    cluster.run(seconds(8));
    for (std::uint32_t node = 1; node <= 3; ++node) EXPECT_EQ(cluster.get(node, "key", one).value(), "49") << node;
}

TEST(Merging, ARetriedIncrementCountsOnceEvenAfterLaterIncrements) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    const Bytes five = increment_by(5), two = increment_by(2);
    ASSERT_TRUE(cluster.call(1, counting(five, 1)).ok());
    ASSERT_TRUE(cluster.call(1, counting(five, 1)).ok());
    ASSERT_TRUE(cluster.call(1, counting(two, 2)).ok());
    ASSERT_TRUE(cluster.call(1, counting(five, 1)).ok()) << "its amount is part of a sum by now";
    EXPECT_EQ(cluster.get(2, "key", all).value(), "7");
    // Another coordinator recognises the retry as well, because the counter stores the request IDs.
    ASSERT_TRUE(cluster.call(2, counting(five, 1)).ok());
    EXPECT_EQ(cluster.get(3, "key", all).value(), "7");
}

TEST(Merging, AFailedIncrementIsSafeToRetryOnlyIfItWasCertainlyNotApplied) {
    TestCluster silent(ClusterOptions{3, 3, "crdt"});
    silent.silence(1, 2);
    silent.silence(1, 3);
    const Bytes operation = increment_by(1);
    Answer counted = silent.call(1, counting(operation, 1));
    ASSERT_FALSE(counted.ok());
    EXPECT_FALSE(counted.failure->retry_safe) << counted.value();
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    cluster.isolate(1);
    cluster.tell(2, PeerState::down);
    cluster.tell(3, PeerState::down);
    cluster.run(seconds(4));
    Answer refused = cluster.call(1, counting(operation, 1));
    ASSERT_FALSE(refused.ok());
    EXPECT_TRUE(refused.failure->retry_safe) << "nothing was done: " << refused.value();
}

TEST(Merging, ARemoveWithTheContextOfASetAdditionRemovesOnlyThatElement) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    // Nodes 1 and 2 add elements first, so that the set contains additions that the writer of "z" has not seen.
    ASSERT_TRUE(cluster.put(1, "key", adding("x"), all).ok());
    ASSERT_TRUE(cluster.put(2, "key", adding("y"), all).ok());
    Answer added = cluster.put(1, "key", adding("z"), all);
    ASSERT_TRUE(added.ok());
    ASSERT_EQ(cluster.get(3, "key", all).value(), R"(["x","y","z"])");
    ASSERT_TRUE(cluster.call(1, TestNode::order_of(port::Call::remove, "key", {}, added.item.context)).ok());
    EXPECT_EQ(cluster.get(3, "key", all).value(), R"(["x","y"])") << "who removed had seen z only";
}

TEST(Merging, AWriterThatNeverReadsKeepsAShortContext) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    Bytes context;
    std::size_t first = 0;
    for (int i = 0; i < 40; ++i) {
        const Bytes operation = increment_by(1);
        Answer counted = cluster.call(1, TestNode::order_of(port::Call::put, "key", operation, context));
        ASSERT_TRUE(counted.ok()) << counted.value();
        context = counted.item.context;
        if (i == 0) first = context.size();
    }
    EXPECT_LE(context.size(), first + 2);
}

TEST(Merging, APutIfFailsAfterAnotherNodeHasIncrementedTheCounter) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    ASSERT_TRUE(cluster.put(2, "key", increment_by(1), all).ok());
    const Answer read = cluster.get(3, "key", all);
    ASSERT_EQ(read.value(), "1");
    // A read shows the total under node 2's version, but put_if must still notice this increment by node 1.
    ASSERT_TRUE(cluster.put(1, "key", increment_by(1), all).ok());
    EXPECT_FALSE(stored_if(cluster, read.item.context));
    const Answer again = cluster.get(3, "key", all);
    ASSERT_EQ(again.value(), "2");
    EXPECT_TRUE(stored_if(cluster, again.item.context));
    EXPECT_EQ(cluster.get(3, "key", all).value(), "other");
}

TEST(Merging, APutIfFailsAfterAnElementWasRemovedFromTheSet) {
    for (std::uint32_t remover : {1u, 2u, 3u}) {
        TestCluster cluster(ClusterOptions{3, 3, "crdt"});
        ASSERT_TRUE(cluster.put(2, "key", adding("x"), all).ok());
        ASSERT_TRUE(cluster.put(2, "key", adding("y"), all).ok());
        const Answer read = cluster.get(3, "key", all);
        ASSERT_EQ(read.value(), R"(["x","y"])");
        ASSERT_TRUE(cluster.put(remover, "key", removing("x"), all).ok());
        EXPECT_FALSE(stored_if(cluster, read.item.context)) << remover;
        EXPECT_EQ(cluster.get(3, "key", all).value(), R"(["y"])") << remover;
    }
}

}  // namespace
}  // namespace ashlar::test
