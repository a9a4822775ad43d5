// Tests which failed writes can be retried safely, and how retries are recognised by their request IDs.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::Request named(port::Request request) {
    request.request.bytes[0] = 7;
    return request;
}

/// Returns `retry_safe` for a write that was applied at one node and got no response from the others.
bool safe(const port::Request& request, const char* resolver = "dotted_version_vector") {
    TestCluster cluster(ClusterOptions{3, 3, resolver});
    cluster.put(1, "key", "value", all);
    cluster.hold_back("write_response");
    Answer refused = cluster.call(1, request);
    EXPECT_FALSE(refused.ok());
    EXPECT_TRUE(refused.failure->may_have_landed);
    EXPECT_NE(refused.value().find("may still land"), std::string::npos) << refused.value();
    return refused.failure->retry_safe;
}

TEST(Retries, AWriteThatMayHaveBeenAppliedIsSafeToRetryOnlyIfItIsARemoveWithAContext) {
    for (const char* resolver : {"dotted_version_vector", "last_write_wins"}) {
        SCOPED_TRACE(resolver);
        TestCluster cluster(ClusterOptions{3, 3, resolver});
        cluster.put(1, "key", "value", all);
        const Bytes context = cluster.get(1, "key").item.context;
        auto with_context = [&context](port::Call call) { return TestNode::order_of(call, "key", "new", context); };
        for (const port::Request& request :
             {TestNode::put_request("key", "new"), with_context(port::Call::put), with_context(port::Call::put_if),
              overwriting("new"), TestNode::order_of(port::Call::remove, "key")}) {
            EXPECT_FALSE(safe(request, resolver));
            EXPECT_FALSE(safe(named(request), resolver)) << "where nobody knows the name it is another write";
        }
        const bool by_stamp = View(resolver) == "last_write_wins";  // Here, a retried remove could delete later writes.
        EXPECT_EQ(safe(with_context(port::Call::remove), resolver), !by_stamp) << "it removes what was seen";
    }
}

TEST(Retries, AWriteThatWasRejectedBeforeItBeganIsSafeToRetry) {
    TestCluster cluster(3);
    cluster.lose({2, 3});
    Answer refused = cluster.put(1, "key", "value");
    ASSERT_FALSE(refused.ok());
    EXPECT_TRUE(refused.failure->retry_safe);
    EXPECT_FALSE(refused.failure->may_have_landed);
    EXPECT_EQ(refused.value().find("may still land"), std::string::npos) << refused.value();
}

/// The client retries a remove because it lost the response, and another client has written the key in between.
TEST(Retries, ARetriedRemoveDeletesALaterWriteOnlyAtANodeThatNeverSawItsId) {
    TestCluster cluster(3);
    cluster.put(1, "key", "old", all);
    const port::Request removal = named(TestNode::order_of(port::Call::remove, "key"));
    ASSERT_TRUE(cluster.call(1, removal).ok());
    ASSERT_TRUE(cluster.call(2, overwriting("new")).ok());
    ASSERT_TRUE(cluster.call(1, removal).ok()) << "the same node knows the name";
    ASSERT_TRUE(cluster.call(2, removal).ok()) << "so does another owner";
    EXPECT_EQ(cluster.get(2, "key", all).value(), "new");
    cluster.at(2).restart();
    cluster.lose({1});
    ASSERT_TRUE(cluster.call(2, removal).ok());
    EXPECT_EQ(cluster.get(2, "key").value(), "new") << "and the entry, after a restart";

    TestCluster parted(3);
    for (std::uint32_t other : {2u, 3u}) parted.silence(1, other);
    port::Request alone = removal;
    alone.consistency = one;
    ASSERT_TRUE(parted.call(1, alone).ok());
    ASSERT_TRUE(parted.call(2, overwriting("new")).ok());
    ASSERT_TRUE(parted.call(2, alone).ok());
    EXPECT_EQ(parted.get(2, "key").value(), "(none)") << "so no refusal may call it safe";
}

/// Applies a write only at node 1, which then loses the key in a damaged block.
port::Request made_and_lost(TestCluster& cluster, const port::Request& request) {
    for (std::uint32_t other : {2u, 3u}) cluster.silence(1, other);
    EXPECT_FALSE(cluster.call(1, request).ok());
    EXPECT_TRUE(cluster.at(1).engine->give_up(BadBlock{}));
    for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other, false);
    return request;
}

TEST(Retries, ARetryIsNotAcknowledgedIfTheNodeHasLostTheFirstAttempt) {
    TestCluster cluster(3);
    const port::Request put = made_and_lost(cluster, named(TestNode::put_request("key", "value")));
    Answer again = cluster.call(1, put);
    ASSERT_FALSE(again.ok());
    EXPECT_EQ(again.failure->error.code, Code::unavailable);
    EXPECT_NE(again.value().find("no longer stores it"), std::string::npos) << again.value();
    EXPECT_FALSE(again.failure->retry_safe);
    EXPECT_EQ(cluster.get(1, "key", all).value(), "(none)") << "and nothing was sent to the others";
    EXPECT_TRUE(cluster.call(2, put).ok()) << "another node knows nothing of it, and makes it";
    EXPECT_EQ(cluster.get(1, "key", all).value(), "value");
}

TEST(Retries, ALaterWriteIsNotMistakenForALostFirstAttempt) {
    for (const char* resolver : {"dotted_version_vector", "vector_clock", "crdt", "last_write_wins"}) {
        TestCluster cluster(ClusterOptions{3, 3, resolver});
        const port::Request put = made_and_lost(cluster, named(TestNode::put_request("key", "lost")));
        ASSERT_TRUE(cluster.put(2, "key", "other", all).ok());
        const bool replaced = View(resolver) == "last_write_wins";  // The other write has a later timestamp.
        EXPECT_EQ(cluster.call(1, put).ok(), replaced) << resolver;
    }
}

TEST(Retries, ARetriedRemoveIsAppliedAgainIfTheNodeHasLostTheFirstAttempt) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    const Bytes context = cluster.get(1, "key").item.context;
    const port::Request removal =
        made_and_lost(cluster, named(TestNode::order_of(port::Call::remove, "key", {}, context)));
    EXPECT_EQ(cluster.get(2, "key").value(), "value");
    EXPECT_TRUE(cluster.call(1, removal).ok());
    EXPECT_EQ(cluster.get(2, "key", all).value(), "(none)");
}

TEST(Retries, ALostRemoveIsNotAppliedAgainUnderLastWriteWins) {
    TestCluster cluster(ClusterOptions{3, 3, "last_write_wins"});
    cluster.put(1, "key", "value", all);
    const Bytes context = cluster.get(1, "key").item.context;
    const port::Request removal =
        made_and_lost(cluster, named(TestNode::order_of(port::Call::remove, "key", {}, context)));
    cluster.isolate(1);
    cluster.hold_back("push_hint");
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(2, "key", "later").ok());
    cluster.isolate(1, false);
    cluster.run(milliseconds(100));
    EXPECT_FALSE(cluster.call(1, removal).ok());
    EXPECT_EQ(cluster.get(2, "key", all).value(), "later");
}

TEST(Retries, AreRecognisedByAllReplicasEvenAfterTheValueWasReplacedOrRemoved) {
    for (const char* resolver : {"dotted_version_vector", "last_write_wins"}) {
        for (const bool removed : {false, true}) {
            SCOPED_TRACE(kit::text(resolver, removed ? ", removed" : ", replaced"));
            TestCluster cluster(ClusterOptions{3, 3, resolver});
            const port::Request put = named(TestNode::put_request("key", "mine"));
            ASSERT_TRUE(cluster.call(1, put).ok());
            const Bytes context = cluster.get(3, "key", all).item.context;
            const port::Call call = removed ? port::Call::remove : port::Call::put;
            Answer between = cluster.call(3, TestNode::order_of(call, "key", removed ? "" : "theirs", context));
            ASSERT_TRUE(between.ok()) << between.value();
            EXPECT_TRUE(cluster.call(2, put).ok());
            EXPECT_EQ(cluster.get(1, "key", all).value(), removed ? "(none)" : "theirs");
        }
    }
}

TEST(Retries, AreRecognisedByAReplicaThatReceivedTheWriteAsAHint) {
    TestCluster cluster(3);
    cluster.lose({2});
    const port::Request put = named(TestNode::put_request("key", "mine"));
    ASSERT_TRUE(cluster.call(1, put).ok());
    cluster.bring_back(2);
    const Bytes context = cluster.get(3, "key", all).item.context;
    ASSERT_TRUE(cluster.call(3, TestNode::order_of(port::Call::put, "key", "theirs", context)).ok());
    EXPECT_TRUE(cluster.call(2, put).ok());
    EXPECT_EQ(cluster.get(1, "key", all).value(), "theirs");
}

TEST(Retries, ADifferentWriteWithTheSameRequestIdIsRejected) {
    for (const std::uint32_t node : {1u, 2u}) {
        TestCluster cluster(3);
        ASSERT_TRUE(cluster.call(1, named(TestNode::put_request("key", "value"))).ok());
        for (const port::Request& request :
             {TestNode::put_request("key", "other"), TestNode::order_of(port::Call::remove, "key")}) {
            Answer refused = cluster.call(node, named(request));
            ASSERT_FALSE(refused.ok()) << "asked through " << node;
            EXPECT_EQ(refused.failure->error.code, Code::invalid_request);
        }
        EXPECT_TRUE(cluster.call(node, named(TestNode::put_request("key", "value"))).ok());
        EXPECT_EQ(cluster.get(1, "key", all).value(), "value");
    }
}

TEST(Retries, EachItemOfABatchReportsWhetherItsRetryIsSafe) {
    TestCluster cluster(3);
    cluster.hold_back("write_response");
    std::vector<port::Item> items(3);
    items[0].key = "a";
    items[1].key = "b";
    items[1].overwrite = true;
    items[2].key = "";
    port::Request request;
    request.call = port::Call::multi_put;
    request.items = items;
    Answer put = cluster.call(1, named(request));
    ASSERT_EQ(put.items.size(), 3u);
    for (const auto& item : put.items) ASSERT_TRUE(item.error);
    EXPECT_FALSE(put.items[0].retry_safe);
    EXPECT_FALSE(put.items[1].retry_safe);
    EXPECT_TRUE(put.items[2].retry_safe) << "nothing was done";
    EXPECT_EQ(put.items[0].retry_after.us, 0);
}

TEST(Retries, AnItemRejectedForOverloadSaysWhenToRetry) {
    TestNode stage;
    stage.engine->refuse_writes = fail(Code::overloaded, "full");
    std::vector<port::Item> items(1);
    items[0].key = "a";
    port::Request request;
    request.call = port::Call::multi_put;
    request.items = items;
    Answer put = stage.call(request);
    ASSERT_EQ(put.items.size(), 1u);
    ASSERT_TRUE(put.items[0].error);
    EXPECT_TRUE(put.items[0].retry_safe);
    EXPECT_GT(put.items[0].retry_after.us, 0);
}

}  // namespace
}  // namespace ashlar::test
