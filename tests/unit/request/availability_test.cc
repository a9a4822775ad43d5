// The rule of docs/consistency.md: a write needs W reachable nodes, and a read needs R, one of which knows the key.
// Nodes 1 to 3 are the replicas of every key, and the others are fallback nodes.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

class Availability : public testing::Test {
protected:
    /// Starts six nodes, and stores "key" on all its replicas.
    void start(const std::string& resolver = "dotted_version_vector", View value = "old") {
        cluster.emplace(ClusterOptions{6, 3, resolver});
        ASSERT_TRUE(cluster->put(1, "key", value, all).ok());
    }
    /// Makes nodes stop responding, without the failure detector noticing.
    void hang(std::initializer_list<std::uint32_t> nodes) {
        for (const std::uint32_t node : nodes)
            for (std::uint32_t other = 1; other <= 6; ++other) cluster->silence(node, other);
    }
    static port::Request get() { return TestNode::order_of(port::Call::get, "key"); }
    static Bytes add(char element) { return Bytes("\315crdt\x01\x01\x00\x02\x01", 10) + element; }
    static Bytes remove(char element) { return Bytes("\315crdt\x01\x01\x00\x03\x01", 10) + element; }
    static Bytes increment() { return Bytes("\315crdt\x01\x01\x00\x01\x02", 10); }

    std::optional<TestCluster> cluster;
};

TEST_F(Availability, AReadIsDegradedOnlyIfItNeedsAFallbackNode) {
    start();
    cluster->lose({2});
    Answer read = cluster->get(6, "key");
    EXPECT_EQ(read.value(), "old");
    EXPECT_FALSE(read.item.achieved.degraded);
    cluster->lose({3});
    for (const std::uint32_t node : {1u, 4u, 6u}) {
        read = cluster->get(node, "key");
        EXPECT_EQ(read.value(), "old");
        EXPECT_TRUE(read.item.achieved.degraded);
        EXPECT_EQ(read.item.achieved.owners, 1u);
    }
    read = cluster->get(6, "missing");
    EXPECT_EQ(read.value(), "(none)") << "the remaining replica says so";
    EXPECT_TRUE(read.item.achieved.degraded);
    EXPECT_FALSE(cluster->get(6, "key", one).item.achieved.degraded);
}

TEST_F(Availability, AReadThatAnOverloadedReplicaCouldServeDoesNotFailAsUnavailable) {
    start();
    cluster->at(1).engine->needs_disk = true;
    cluster->at(1).engine->fail_reads = fail(Code::overloaded, "no memory for the entry");
    cluster->hold_back("read_request");
    port::Request strict = get();
    strict.strict = true;
    strict.consistency = one;
    const port::Ticket ticket = cluster->at(1).send(strict);
    cluster->run(milliseconds(200));
    cluster->isolate(1);
    cluster->run(milliseconds(20));
    const Answer read = cluster->at(1).take(ticket).value();
    ASSERT_FALSE(read.ok());
    EXPECT_EQ(read.failure->error.code, Code::overloaded) << read.value();
}

TEST_F(Availability, AWriteThatNeedsAHungReplicaDoesNotHoldUpOtherWritesOfItsKey) {
    for (const port::Call call : {port::Call::remove, port::Call::put_if}) {
        start();
        hang({3});
        port::Request demanding = TestNode::order_of(call, "key");
        demanding.consistency = all;
        demanding.strict = true;
        const port::Ticket first = cluster->at(1).send(demanding);
        // The second write arrives before or after the replica has been found silent.
        if (call == port::Call::put_if) cluster->run(milliseconds(700));
        const port::Ticket second = cluster->at(1).send(overwriting("new"));
        cluster->run(milliseconds(900));
        EXPECT_FALSE(cluster->at(1).take(first));
        const auto answer = cluster->at(1).take(second);
        EXPECT_TRUE(answer && answer->ok());
    }
}

TEST_F(Availability, StrictReadsAndOlderClientsDoNotCountEmptyFallbackNodes) {
    start();
    cluster->lose({2, 3});
    port::Request strict = get(), older = get();
    strict.strict = true;
    older.avoids_degraded = true;
    EXPECT_FALSE(cluster->call(1, strict).ok());
    EXPECT_FALSE(cluster->call(1, older).ok());
    ASSERT_TRUE(cluster->call(1, overwriting("new")).ok());
    EXPECT_FALSE(cluster->call(1, strict).ok());
    EXPECT_EQ(cluster->call(1, older).value(), "new");
}

TEST_F(Availability, WithoutAReplicaAKeyIsNeverReportedAsMissing) {
    start();
    cluster->lose({1, 2, 3});
    const auto code = [&] { return cluster->get(4, "key").failure.value().error.code; };
    EXPECT_EQ(code(), Code::unavailable);
    ASSERT_TRUE(cluster->call(4, overwriting("new")).ok());
    const Answer read = cluster->get(5, "key");
    EXPECT_EQ(read.value(), "new");
    EXPECT_TRUE(read.item.achieved.degraded);
    // The removal has not seen the replicas' value, which therefore still exists.
    ASSERT_TRUE(cluster->call(4, TestNode::order_of(port::Call::remove, "key")).ok());
    EXPECT_EQ(code(), Code::unavailable);
    EXPECT_TRUE(cluster->call(5, TestNode::order_of(port::Call::remove, "key")).found);
}

TEST_F(Availability, PartOfACounterNeverPassesForTheWhole) {
    start("crdt", increment());
    cluster->lose({2, 3});
    EXPECT_EQ(cluster->put(1, "key", increment()).sum, 2);
    EXPECT_EQ(cluster->get(4, "key").value(), "2");
    cluster->lose({1});
    const Answer added = cluster->put(4, "key", increment());
    ASSERT_TRUE(added.ok()) << added.value();
    EXPECT_FALSE(added.sum);
    port::Request older = get();
    older.avoids_degraded = true;
    for (const port::Request& request : {get(), older}) EXPECT_FALSE(cluster->call(4, request).ok());
    for (const std::uint32_t node : {1u, 2u, 3u}) cluster->bring_back(node);
    EXPECT_EQ(cluster->get(4, "key", all).value(), "3");
}

TEST_F(Availability, AReplicaThatAwaitsItsHintsReportsNoSum) {
    start("crdt", increment());
    cluster->lose({1});
    ASSERT_EQ(cluster->put(2, "key", increment()).sum, 2);
    cluster->hold_back("push_hint");
    cluster->hold_back_comparisons();
    cluster->at(1).restart();
    cluster->bring_back(1);
    const Answer added = cluster->put(1, "key", increment());
    ASSERT_TRUE(added.ok()) << added.value();
    EXPECT_FALSE(added.sum) << *added.sum;
    EXPECT_EQ(cluster->get(1, "key").value(), "3");
}

TEST_F(Availability, AReplicaRemovesAnElementThatItMissedWithoutNoticing) {
    start("crdt", add('a'));
    cluster->hold_back("push_hint");
    cluster->hold_back_comparisons();
    cluster->cut(1, 2);
    ASSERT_TRUE(cluster->put(2, "key", add('t')).ok());
    cluster->cut(1, 2, false);
    ASSERT_TRUE(cluster->put(1, "key", remove('t')).ok());
    cluster->let_go();
    EXPECT_EQ(cluster->get(2, "key", all).value(), R"(["a"])");
}

class ReturnedReplica : public Availability {
protected:
    /// Node 1 has missed the addition of "t" to a set, and waits for its hints.
    void SetUp() override {
        start("crdt", add('a'));
        cluster->lose({1});
        ASSERT_TRUE(cluster->put(2, "key", add('t')).ok());
        cluster->hold_back("push_hint");
        cluster->hold_back_comparisons();
        cluster->at(1).restart();
        cluster->bring_back(1);
    }
};

TEST_F(ReturnedReplica, RemovesAnElementThatItHasMissed) {
    ASSERT_TRUE(cluster->put(1, "key", remove('t')).ok());
    cluster->let_go();
    EXPECT_EQ(cluster->get(2, "key", all).value(), R"(["a"])");
}

TEST_F(ReturnedReplica, AddsAnElementWithoutReading) {
    const std::uint64_t reads = cluster->said("read_request");
    ASSERT_TRUE(cluster->put(1, "key", add('b')).ok());
    EXPECT_EQ(cluster->said("read_request"), reads);
}

TEST_F(ReturnedReplica, LetsTheRemovalsThatWaitForOneKeyShareARead) {
    const std::uint64_t reads = cluster->said("read_request");
    const Bytes operation = remove('t');
    port::Request request = TestNode::order_of(port::Call::put, "key");
    request.item.value = operation;
    cluster->hold_back("read_response");
    std::vector<port::Ticket> tickets;
    for (int i = 0; i < 20; ++i) {
        tickets.push_back(cluster->at(1).send(request));
        cluster->run(milliseconds(1));
    }
    cluster->let_go();
    cluster->run(milliseconds(100));
    for (const port::Ticket ticket : tickets) EXPECT_TRUE(cluster->at(1).take(ticket).value().ok());
    // There are two reads, each of which asks two replicas for at most a hash and an entry.
    EXPECT_LE(cluster->said("read_request") - reads, 8u);
}

TEST_F(ReturnedReplica, AcceptsAStrictOperationAlthoughItCannotCatchUp) {
    hang({2, 3});
    const Bytes operation = remove('a');
    port::Request request = TestNode::order_of(port::Call::put, "key");
    request.item.value = operation;
    request.strict = true;
    request.consistency = Consistency{Level::any};
    EXPECT_TRUE(cluster->call(1, request).ok());
    request.consistency = one;
    EXPECT_TRUE(cluster->call(1, request).ok());
}

TEST_F(Availability, AnEmptyFallbackNodeDoesNotDisplaceASlowReplica) {
    start();
    cluster->lose({3});
    hang({2});
    const port::Ticket ticket = cluster->at(1).send(get());
    cluster->run(milliseconds(400));
    EXPECT_FALSE(cluster->at(1).take(ticket));
    cluster->run(milliseconds(200));
    const Answer read = cluster->at(1).take(ticket).value();
    EXPECT_EQ(read.value(), "old");
    EXPECT_TRUE(read.item.achieved.degraded);
}

TEST_F(Availability, RequestsSucceedBeforeTheFailureDetectorHasNoticed) {
    start();
    hang({1, 2, 4});
    EXPECT_EQ(cluster->get(6, "key").value(), "old");
    const Answer written = cluster->call(3, overwriting("new"));
    ASSERT_TRUE(written.ok()) << written.value();
    EXPECT_EQ(written.item.achieved.owners, 1u);
    EXPECT_TRUE(cluster->call(6, overwriting("newer")).ok());
}

TEST_F(Availability, OnlyTheFirstRequestWaitsForSilentReplicas) {
    start();
    hang({2, 3});
    const auto is_served = [&](port::Request request) {
        request.deadline = cluster->at(1).now.steady + milliseconds(450);
        return cluster->call(1, request).ok();
    };
    cluster->run(seconds(2));
    EXPECT_FALSE(is_served(get()));
    EXPECT_TRUE(is_served(get()));
    EXPECT_TRUE(is_served(overwriting("new")));
}

TEST_F(Availability, ReplicasWithFullDisksDoNotHideARemovalFromAStrictRead) {
    start();
    for (const std::uint32_t node : {2u, 3u}) cluster->at(node).engine->refuse_writes = fail(Code::no_space, "full");
    cluster->run(seconds(4));
    ASSERT_TRUE(cluster->call(1, TestNode::order_of(port::Call::remove, "key")).ok());
    for (const std::uint32_t node : {2u, 3u, 4u}) EXPECT_EQ(cluster->strict_get(node, "key").value(), "(none)") << node;
    cluster->hold_back("push_hint");
    cluster->hold_back_comparisons();
    for (const std::uint32_t node : {2u, 3u}) cluster->at(node).engine->refuse_writes.reset();
    cluster->run(seconds(4));
    EXPECT_EQ(cluster->strict_get(2, "key").value(), "(none)") << "the hints have yet to arrive";
}

TEST_F(Availability, TheStatusKnowsThatAWriteFailsIfEveryReplicaIsFull) {
    start();
    for (const std::uint32_t node : {1u, 2u, 3u})
        cluster->at(node).engine->refuse_writes = fail(Code::no_space, "full");
    cluster->run(seconds(4));
    for (const std::uint32_t node : {1u, 4u}) EXPECT_FALSE(cluster->call(node, overwriting("new")).ok()) << node;
    EXPECT_EQ(cluster->at(4).refused().tables, std::vector<std::string>{"default"});
}

TEST_F(Availability, AWriteIsForwardedToAFallbackNodeIfAllReplicasAreSilent) {
    start();
    hang({1, 2, 3});
    const Answer written = cluster->put(6, "key", "new");
    EXPECT_TRUE(written.ok()) << written.value();
}

TEST_F(Availability, AStrictWriteIgnoresFallbackNodesThatCouldReplaceSilentReplicas) {
    start();
    hang({2, 3});
    port::Request put = TestNode::put_request("key", "new");
    put.strict = true;
    EXPECT_FALSE(cluster->call(1, put).ok());
}

TEST_F(Availability, AStrictOverwriteNeedsOnlyAsManyReplicasAsItsWrite) {
    start();
    port::CreateTable wanted = new_table("fast");
    wanted.table.read = all;
    wanted.table.write = one;
    wanted.table.owners_only = true;
    cluster->at(1).ask({wanted, cluster->at(1).now.steady + seconds(10)});
    cluster->run(seconds(3));
    port::Request put = overwriting("new"), read = get();
    put.table = read.table = "fast";
    hang({2});
    EXPECT_TRUE(cluster->call(1, put).ok());
    cluster->lose({2, 3});
    EXPECT_TRUE(cluster->call(1, put).ok());
    EXPECT_FALSE(cluster->call(1, read).ok());
}

TEST_F(Availability, AStrictOverwriteReadsInAnotherDataCentreIfItsWriteCountsThere) {
    for (const bool is_detected : {true, false}) {
        cluster.emplace(ClusterOptions{2, 2, "dotted_version_vector", 2});
        port::CreateTable wanted = new_table("near");
        wanted.table.read = Consistency{Level::local_quorum, 0};
        wanted.table.write = Consistency{Level::quorum, 0};
        wanted.table.owners_only = true;
        cluster->at(1).ask({wanted, cluster->at(1).now.steady + seconds(10)});
        cluster->run(seconds(3));
        port::Request old_put = overwriting("old"), new_put = overwriting("new"), read = get();
        old_put.table = new_put.table = read.table = "near";
        ASSERT_TRUE(cluster->call(3, old_put).ok());
        if (is_detected)
            cluster->lose({2});
        else
            hang({2});
        EXPECT_TRUE(cluster->call(1, new_put).ok()) << is_detected;
        EXPECT_FALSE(cluster->call(1, read).ok());
        EXPECT_EQ(cluster->call(3, read).value(), "new");
    }
}

TEST_F(Availability, AStrictReadExtendsATtlWithTheQuorumOfTheTable) {
    start();
    port::CreateTable wanted = new_table("sessions");
    wanted.table.read = one;
    wanted.table.write = all;
    wanted.table.ttl = seconds(100);
    cluster->at(1).ask({wanted, cluster->at(1).now.steady + seconds(10)});
    cluster->run(seconds(3));
    port::Request put = overwriting("new"), touch = get();
    put.table = touch.table = "sessions";
    ASSERT_TRUE(cluster->call(1, put).ok());
    cluster->lose({2});
    touch.strict = true;
    touch.item.touch = seconds(1000);
    EXPECT_GT(cluster->call(1, touch).item.versions.at(0).expires, cluster->at(1).now.wall + seconds(1000));
}

TEST_F(Availability, ALocalReadDoesNotWaitForSilentReplicasBecauseRemoteOnesAreLeft) {
    cluster.emplace(ClusterOptions{5, 3, "dotted_version_vector", 2});
    ASSERT_TRUE(cluster->put(1, "key", "old", all).ok());
    std::vector<std::uint32_t> local;
    for (const server::ExplainedReplica& replica : cluster->explain(1, "key").replicas)
        if (replica.owner && replica.datacentre == "dc1")
            local.push_back(static_cast<std::uint32_t>(replica.node.value));
    ASSERT_EQ(local.size(), 3u);
    hang({local[1], local[2]});
    const Answer read = cluster->get(local[0], "key", Consistency{Level::local_quorum, 0});
    EXPECT_EQ(read.value(), "old");
    EXPECT_TRUE(read.item.achieved.degraded);
}

TEST_F(Availability, AReplicaThatIsBeingRebuiltCountsLikeAFallbackNode) {
    cluster.emplace(3);
    cluster->hold_back_comparisons();
    ASSERT_TRUE(cluster->put(1, "key", "old", all).ok());
    const std::uint32_t empty = cluster->come_home_empty(3);
    cluster->lose({2});
    const Answer read = cluster->get(empty, "key");
    EXPECT_EQ(read.value(), "old");
    EXPECT_TRUE(read.item.achieved.degraded);
    cluster->lose({1});
    EXPECT_FALSE(cluster->get(empty, "key", one).ok());
}

}  // namespace
}  // namespace ashlar::test
