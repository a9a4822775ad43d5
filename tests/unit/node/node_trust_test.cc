// Tests what a node must not take on trust: contexts that claim unknown versions, requests that were queued during a
// pause, its incomplete view of the members after a start, and hints for a node that has left the ring.
#include <gtest/gtest.h>

#include "kit/context.h"
#include "kit/entry.h"
#include "ledger/agreed.h"
#include "request/versions/client_context.h"
#include "tables/catalogue.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

Bytes claiming(NodeId node, std::uint64_t counter, View key = "key") {
    kit::CausalContext context;
    context.add(Dot{Actor{node, 1, 0}, counter});
    const Bytes causal = context.encoded();
    Bytes wrapped;
    request::wrap_context({TableId{1}, kit::resolver_tag("dotted_version_vector"), key}, request::Given{causal},
                          wrapped);
    return wrapped;
}

Answer put_with(TestCluster& cluster, std::uint32_t node, View value, View context) {
    return cluster.call(node, TestNode::order_of(port::Call::put, "key", value, context));
}

TEST(NodeTrust, AContextWithCountersThatWereNeverIssuedIsRejected) {
    TestCluster cluster(3);
    Answer own = put_with(cluster, 1, "bad", claiming(NodeId{1}, 1'000));
    ASSERT_FALSE(own.ok()) << "leased, and not given yet";
    EXPECT_EQ(own.failure->error.code, Code::invalid_request);
    Answer other = put_with(cluster, 1, "bad", claiming(NodeId{2}, std::uint64_t{1} << 40));
    ASSERT_FALSE(other.ok());
    EXPECT_EQ(other.failure->error.code, Code::unavailable);
    EXPECT_TRUE(other.failure->retry_safe);
    // A context from a real read is accepted, even if it covers versions that other nodes have created.
    ASSERT_TRUE(cluster.put(1, "key", "a", all).ok());
    ASSERT_TRUE(cluster.put(2, "key", "b", all).ok());
    Answer read = cluster.get(3, "key", all);
    ASSERT_EQ(read.item.values.size(), 2u);
    ASSERT_TRUE(put_with(cluster, 3, "c", read.item.context).ok());
    EXPECT_EQ(cluster.get(1, "key", all).value(), "c");
}

/// Stores at all replicas a version from node 2, with a counter that gossip has not announced yet.
void write_ahead_of_gossip(TestCluster& cluster, View key) {
    Change change;
    change.value = "ahead";
    change.dot = Dot{Actor{NodeId{2}, 1, 0}, std::uint64_t{1} << 40};
    TestNode& writer = cluster.at(2);
    const Bytes entry = *writer.resolver->update({}, change);
    const EntryKey place{writer.partitioner.token(key), TableId{1}, key};
    const wire::Message ask = wire::WriteRequest{wire::Ref{1}, Epoch{1}, place, entry, Sync::always, {}, seconds(5)};
    for (std::uint32_t owner : {1u, 2u, 3u})
        cluster.at(owner).step(
            port::Heard{wire::Sender{NodeId{2}, writer.ledger->state().life()}, port::Channel::link, &ask});
    cluster.run(milliseconds(100));
}

TEST(NodeTrust, AContextWithVersionsUnknownToGossipIsAcceptedIfTheReplicasHoldThem) {
    TestCluster cluster(4);
    write_ahead_of_gossip(cluster, "key");
    const Answer read = cluster.get(1, "key");
    ASSERT_EQ(read.value(), "ahead");
    // The same claim is rejected for another key, because no replica holds such a version of that key.
    const Bytes claim = claiming(NodeId{2}, std::uint64_t{1} << 40, "other");
    const Answer other = cluster.call(1, TestNode::order_of(port::Call::put, "other", "bad", claim));
    ASSERT_FALSE(other.ok());
    EXPECT_EQ(other.failure->error.code, Code::unavailable);
    EXPECT_TRUE(other.failure->retry_safe);
    EXPECT_EQ(cluster.get(1, "other").value(), "(none)");
    // The context is accepted by replicas 1 and 3, and by node 4, which is not a replica and forwards the write.
    for (std::uint32_t node : {1u, 3u, 4u}) {
        const Answer put = put_with(cluster, node, "next", read.item.context);
        EXPECT_TRUE(put.ok()) << node << ": " << put.value();
    }
    const Answer siblings = cluster.get(3, "key", all);
    const port::Request matched = TestNode::order_of(port::Call::put_if, "key", "last", siblings.item.context);
    EXPECT_TRUE(cluster.call(3, matched).stored);
    EXPECT_EQ(cluster.get(1, "key").value(), "last");
}

TEST(NodeTrust, ANodeThatWasPausedDeclinesAWriteThatWasForwardedMeanwhile) {
    TestCluster cluster(4);
    ASSERT_TRUE(cluster.put(4, "key", "before").ok());
    ASSERT_EQ(cluster.said("forward_request"), 1u);
    cluster.at(1).pass(seconds(15));
    for (std::uint32_t awake : {2u, 3u, 4u}) cluster.at(awake).now.wall.us += seconds(15).us;
    ASSERT_TRUE(cluster.put(4, "key", "value").ok()) << "another owner coordinates it";
    EXPECT_EQ(cluster.said("forward_request"), 3u);
    cluster.run(seconds(1));
    ASSERT_TRUE(cluster.put(4, "key", "after").ok());
    EXPECT_EQ(cluster.said("forward_request"), 4u) << "now it is awake";
}

TEST(NodeTrust, RightAfterAStartRequestsWaitForTheFirstGossip) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(2, "key", "value", all).ok());
    cluster.at(1).restart();
    Answer get = cluster.get(1, "key");
    EXPECT_EQ(get.value(), "value");
    cluster.at(2).restart();
    EXPECT_TRUE(cluster.put(2, "other", "value").ok());
    cluster.at(3).restart();
    port::Request scan;
    scan.call = port::Call::scan;
    EXPECT_TRUE(cluster.call(3, scan).ok());
}

TEST(NodeTrust, RequestsStopWaitingForMembersThatAreNeverHeardFrom) {
    TestCluster cluster(3);
    cluster.isolate(1);
    cluster.at(1).restart();
    Answer get = cluster.get(1, "key");
    ASSERT_FALSE(get.ok());
    EXPECT_EQ(get.failure->error.code, Code::unavailable);
    const Instant before = cluster.at(1).now.steady;
    EXPECT_FALSE(cluster.get(1, "key").ok());
    EXPECT_LT(cluster.at(1).now.steady - before, milliseconds(100));
}

TEST(NodeTrust, HintsForARemovedMemberGoToTheCurrentReplicas) {
    TestCluster cluster(4);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    ASSERT_EQ(cluster.at(4).node->facts().hints.count(NodeId{3}), 1u);
    // Installs a ring without node 3 as epoch 2, so that the other three nodes are the key's replicas.
    ledger::Agreed agreed = cluster.at(1).ledger->state().agreed;
    std::vector<Member> members{agreed.ring.members[0], agreed.ring.members[1], agreed.ring.members[3]};
    PlanRequest request;
    request.members = members;
    request.current = &agreed.ring;
    agreed.ring = *EightClaims().plan(request);
    const Bytes state = ledger::encode_agreed(agreed);
    const wire::Message give = wire::PushState{agreed.ring.epoch, state};
    for (std::uint32_t node : {1u, 2u, 4u}) {
        const std::uint32_t from = node == 1 ? 2 : 1;
        cluster.at(node).step(port::Heard{wire::Sender{NodeId{from}, cluster.at(from).ledger->state().life()},
                                          port::Channel::background, &give});
    }
    cluster.run(seconds(4));
    ASSERT_EQ(cluster.at(4).node->ring().epoch.value, 2u);
    EXPECT_EQ(cluster.at(4).host->meter().value("hints_rerouted"), 1);
    EXPECT_TRUE(cluster.at(4).node->facts().hints.empty()) << "and was paid there";
}

}  // namespace
}  // namespace ashlar::test
