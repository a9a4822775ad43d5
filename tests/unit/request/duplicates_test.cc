// A write counts once even if its client retries it at another node while the first node is partitioned away.
#include <gtest/gtest.h>

#include <algorithm>

#include "kit/entry.h"
#include "tables/request_records.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::Request numbered(port::Request request, std::uint32_t number) {
    request.request.bytes = {1, static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8)};
    return request;
}

/// Replaces the value as the libraries do, with the context of a read at that node. Returns whether that succeeded.
bool replace_at(TestCluster& cluster, std::uint32_t node, View value, std::uint32_t number) {
    const Bytes context = cluster.get(node, "key").item.context;
    const port::Call call = value.empty() ? port::Call::remove : port::Call::put;
    return cluster.call(node, numbered(TestNode::order_of(call, "key", value, context), number)).ok();
}

/// Applies one write twice: at node 1, which is partitioned from the others, and then as a retry at node 2.
void make_twice(TestCluster& cluster) {
    for (const std::uint32_t other : {2u, 3u}) cluster.silence(1, other);
    const port::Request put = numbered(TestNode::put_request("key", "twice"), 0);
    ASSERT_TRUE(cluster.call(1, put).failure->may_have_landed);
    ASSERT_TRUE(cluster.call(2, put).ok());
    ASSERT_EQ(held(cluster, 1, "key"), "twice");
}

Bytes stored_at(TestCluster& cluster, std::uint32_t node) {
    const Token token = cluster.at(node).partitioner.token("key");
    return Bytes(cluster.at(node).engine->get(EntryKey{token, TableId{1}, "key"})->entry());
}

std::size_t records_at(TestCluster& cluster, std::uint32_t node) {
    return tables::RequestRecords(stored_at(cluster, node)).size();
}

TEST(WriteAppliedTwice, DoesNotComeBackAfterItWasRemovedOrReplaced) {
    for (const char* resolver : {"dotted_version_vector", "crdt", "last_write_wins"}) {
        for (const View next : {"", "newer"}) {
            SCOPED_TRACE(kit::text(resolver, ", then '", next, "'"));
            TestCluster cluster(ClusterOptions{3, 3, resolver});
            make_twice(cluster);
            ASSERT_TRUE(replace_at(cluster, 2, next, 1));
            for (const std::uint32_t node : {2u, 3u}) cluster.at(node).restart();
            cluster.bring_back(1);
            cluster.run(seconds(60));
            const View expected = next.empty() ? "(none)" : next;
            for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(held(cluster, node, "key"), expected) << node;
            EXPECT_EQ(cluster.get(1, "key", all).value(), expected);
        }
    }
}

TEST(WriteAppliedTwice, IsKeptAsASiblingOfAWriteByAClientThatNeverReadIt) {
    // Reads return only one of the two copies. Run the test through both nodes, so that it covers the hidden copy too.
    for (const std::uint32_t node : {1u, 2u}) {
        TestCluster cluster(3);
        make_twice(cluster);
        cluster.bring_back(1);
        cluster.run(seconds(60));
        const Answer blind = cluster.put(node, "key", "beside", all);
        ASSERT_TRUE(blind.ok());
        ASSERT_TRUE(cluster.call(node, TestNode::order_of(port::Call::put, "key", "next", blind.item.context)).ok());
        std::vector<Bytes> values = cluster.get(3, "key", all).item.values;
        std::ranges::sort(values);
        EXPECT_EQ(values, (std::vector<Bytes>{"next", "twice"})) << node;
    }
}

TEST(WriteAppliedTwice, DoesNotReappearAfterManyOverwritesDuringALongNetworkPartition) {
    TestCluster cluster(3);
    make_twice(cluster);
    // Creates three more duplicates at the partitioned node, before it has marked the others as down.
    for (std::uint32_t number = 1001; number <= 1003; ++number) {
        const Bytes context = cluster.get(2, "key").item.context;
        const port::Request put = numbered(TestNode::order_of(port::Call::put, "key", "twice, too", context), number);
        ASSERT_TRUE(cluster.call(1, put).failure->may_have_landed);
        ASSERT_TRUE(cluster.call(2, put).ok());
    }
    cluster.lose({1});
    for (std::uint32_t number = 1; number <= 200; ++number) {
        ASSERT_TRUE(replace_at(cluster, 2, "newer", number));
        if (number % 50 == 0) cluster.run(seconds(100));
    }
    cluster.bring_back(1);
    EXPECT_EQ(cluster.get(1, "key", all).value(), "newer");
}

TEST(WriteAppliedTwice, LeavesNothingBehindOnceTheKeysTombstoneIsPurged) {
    ClusterOptions options;
    options.limits.tombstone_grace = seconds(20);
    TestCluster cluster(options);
    make_twice(cluster);
    ASSERT_TRUE(replace_at(cluster, 2, "", 1));
    cluster.bring_back(1);
    cluster.run(seconds(200));
    for (const std::uint32_t node : {1u, 2u, 3u}) {
        TestNode& at = cluster.at(node);
        Keep keep{at.now.wall, WallTime{0}};
        for (const Retirement& permit : at.engine->retirements)
            if (permit.tokens.holds(at.partitioner.token("key"))) keep.forget_before = permit.forget_before;
        EXPECT_EQ(*at.joiner->settle(TableId{1}, stored_at(cluster, node), keep), "") << node;
    }
}

TEST(WriteAppliedTwice, ARetryIsRecognisedAfterARestartEvenIfItsValueWasOverwritten) {
    const Bytes none;
    for (const port::Request& request :
         {TestNode::put_request("key", "mine"), overwriting("mine"),
          TestNode::order_of(port::Call::put_if, "key", "mine", none), TestNode::order_of(port::Call::remove, "key")}) {
        TestCluster cluster(3);
        ASSERT_TRUE(cluster.call(1, numbered(request, 0)).ok());
        ASSERT_TRUE(replace_at(cluster, 3, "theirs", 1));
        cluster.at(2).restart();
        const Answer again = cluster.call(2, numbered(request, 0));
        ASSERT_TRUE(again.ok() && again.stored) << again.value();
        EXPECT_EQ(cluster.get(1, "key", all).value(), "theirs");
        ASSERT_TRUE(cluster.call(2, TestNode::order_of(port::Call::put, "key", "next", again.item.context)).ok());
        EXPECT_EQ(cluster.get(1, "key", all).value(), "(2 siblings)") << "its client has not seen theirs";
    }
}

TEST(WriteAppliedTwice, ARetriedOverwriteDoesNotReplaceItsOwnFirstAttempt) {
    TestCluster cluster(3);
    cluster.hold_back("push_hint");
    cluster.hold_back_comparisons();
    cluster.silence(1, 2);
    ASSERT_TRUE(cluster.call(1, numbered(overwriting("mine"), 0)).ok());
    ASSERT_EQ(held(cluster, 2, "key"), "(none)");
    ASSERT_TRUE(cluster.call(2, numbered(overwriting("mine"), 0)).ok());
    ASSERT_TRUE(cluster.put(3, "key", "beside").ok());
    EXPECT_EQ(cluster.get(3, "key", all).value(), "(2 siblings)");
}

TEST(StoredRequestIds, AreDroppedAFewMinutesAfterAllReplicasWereInSync) {
    TestCluster cluster(3);
    for (std::uint32_t number = 1; number <= 5; ++number) ASSERT_TRUE(replace_at(cluster, 1, "value", number));
    EXPECT_EQ(records_at(cluster, 2), 5u);
    cluster.run(seconds(180));
    ASSERT_TRUE(replace_at(cluster, 1, "value", 6));
    EXPECT_EQ(records_at(cluster, 2), 1u);
}

TEST(StoredRequestIds, AreNotWrittenIfANodeGeneratedTheIdOrTheClusterHasOnlyOneNode) {
    TestCluster forwarding(4);
    ASSERT_TRUE(forwarding.put(4, "key", "value", all).ok());
    EXPECT_TRUE(kit::is_entry(stored_at(forwarding, 1))) << "a node drew the id";
    TestCluster alone(1, 1);
    ASSERT_TRUE(replace_at(alone, 1, "value", 1));
    EXPECT_TRUE(kit::is_entry(stored_at(alone, 1)));
    EXPECT_FALSE(alone.at(1).ledger->state().keeps_request_records);
}

}  // namespace
}  // namespace ashlar::test
