// Quorum reads through a coordinator: read repair, late responses, consistency levels.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// Reads the key from this node alone.
Answer alone(TestCluster& cluster, std::uint32_t node, View key) {
    port::Request request = TestNode::order_of(port::Call::get, key);
    request.consistency = one;
    request.strict = true;
    return cluster.call(node, request);
}

TEST(Reading, AReplicaThatMissedARemoveGetsTheTombstone) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    cluster.isolate(3);
    ASSERT_TRUE(cluster.call(1, TestNode::order_of(port::Call::remove, "key")).ok());
    cluster.isolate(3, false);
    ASSERT_EQ(alone(cluster, 3, "key").value(), "value");
    EXPECT_EQ(cluster.get(1, "key", all).value(), "(none)");
    cluster.run(milliseconds(100));
    Answer repaired = alone(cluster, 3, "key");
    EXPECT_EQ(repaired.value(), "(none)");
    EXPECT_FALSE(repaired.item.context.empty()) << "a removal was seen, not nothing";
}

TEST(Reading, AReplicaThatHasPurgedATombstoneIsNotSentItAgain) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    port::Request remove = TestNode::order_of(port::Call::remove, "key");
    remove.consistency = all;
    ASSERT_TRUE(cluster.call(1, remove).ok());
    Retirement forgets;
    forgets.whole = true;
    ASSERT_TRUE(cluster.at(3).engine->retire(forgets));
    for (int round = 0; round < 3; ++round) EXPECT_EQ(cluster.get(1, "key", all).value(), "(none)");
    cluster.run(milliseconds(100));
    EXPECT_EQ(held(cluster, 3, "key"), "(none)");
    EXPECT_EQ(cluster.at(1).host->meter().value("request_read_repairs"), 0);
    for (const server::ExplainedReplica& replica : cluster.explain(1, "key").replicas) EXPECT_FALSE(replica.repaired);
}

TEST(Reading, AReplicaResponseThatArrivesAfterTheReplyIsIgnored) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    cluster.hold_back("read_response");
    port::Ticket ticket = cluster.at(1).send(TestNode::order_of(port::Call::get, "key"));
    cluster.run(milliseconds(200));  // A speculative read was sent, so two responses are pending.
    EXPECT_FALSE(cluster.at(1).take(ticket));
    EXPECT_EQ(cluster.said("read_request"), 2u);
    cluster.let_go();
    cluster.run(milliseconds(100));
    auto answer = cluster.at(1).take(ticket);
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->value(), "value");
    EXPECT_EQ(answer->item.achieved.answered, 2u) << "the one that came later is not counted";
    EXPECT_FALSE(cluster.at(1).take(ticket)) << "answered once";
    EXPECT_EQ(cluster.at(1).node->facts().requests_in_flight, 0u);
}

TEST(Reading, AHungReplicaDoesNotIncreaseTheDelayOfSpeculativeReads) {
    TestCluster cluster(3);
    cluster.put(1, "key", "value", all);
    for (int i = 0; i < 200; ++i) {  // Makes the node measure a p99 latency of 10 ms.
        cluster.hold_back("read_response");
        const port::Ticket ticket = cluster.at(1).send(TestNode::order_of(port::Call::get, "key"));
        cluster.run(milliseconds(10));
        cluster.let_go();
        cluster.run(milliseconds(10));
        ASSERT_TRUE(cluster.at(1).take(ticket));
    }
    const server::ExplainedReplica asked = cluster.explain(1, "key").replicas.at(1);
    // Cuts the replica off from both other nodes. If its heartbeats still arrived by gossip, it would count as slow and
    // not as hung.
    const auto hung = static_cast<std::uint32_t>(asked.node.value);
    for (const std::uint32_t other : {1u, hung == 2 ? 3u : 2u}) cluster.silence(other, hung);
    for (int i = 0; i < 200; ++i) cluster.get(1, "key");
    const Instant before = cluster.at(1).now.steady;
    EXPECT_EQ(cluster.get(1, "key").value(), "value");
    EXPECT_LE((cluster.at(1).now.steady - before).us, milliseconds(20).us);
    EXPECT_GE(cluster.at(1).host->meter().value("request_speculative_reads"), 200);
}

TEST(Reading, RequestsUseTheTablesConsistencyLevelsUnlessTheyGiveTheirOwn) {
    TestCluster cluster(3);
    port::CreateTable wanted = new_table("fast");
    wanted.table.read = Consistency{Level::one, 0};
    wanted.table.write = Consistency{Level::all, 0};
    port::AdminRequest create{wanted};
    create.deadline = cluster.at(1).now.steady + seconds(10);
    port::Ticket ticket = cluster.at(1).ask(create);
    cluster.run(seconds(3));
    ASSERT_TRUE(cluster.at(1).take(ticket)->table);
    port::Request put = TestNode::put_request("key", "value");
    put.table = "fast";
    Answer written = cluster.call(1, put);
    ASSERT_TRUE(written.ok()) << written.value();
    EXPECT_EQ(written.item.achieved.needed, 3u);
    EXPECT_EQ(written.item.achieved.answered, 3u);
    const auto asked = cluster.said("read_request");
    port::Request get = TestNode::order_of(port::Call::get, "key");
    get.table = "fast";
    Answer read = cluster.call(2, get);
    EXPECT_EQ(read.value(), "value");
    EXPECT_EQ(read.item.achieved.needed, 1u);
    EXPECT_EQ(cluster.said("read_request"), asked) << "its own copy is enough";
    // With one replica down, a write fails at the table's level and succeeds at a lower one.
    cluster.isolate(3);
    put.strict = true;
    EXPECT_FALSE(cluster.call(1, put).ok());
    put.consistency = one;
    EXPECT_TRUE(cluster.call(1, put).ok());
}

/// Creates a table at node 1, with a strict quorum if `owners_only` is set.
Answer create_table(TestCluster& cluster, const char* name, bool owners_only) {
    port::CreateTable make = new_table(name);
    make.table.read = make.table.write = Consistency{};
    make.table.owners_only = owners_only;
    const port::Ticket ticket = cluster.at(1).ask({make, cluster.at(1).now.steady + seconds(10)});
    cluster.run(seconds(3));
    return cluster.at(1).take(ticket).value();
}

TEST(Reading, FallbackNodesDoNotCountInATableWithAStrictQuorum) {
    TestCluster cluster(5);
    ASSERT_TRUE(create_table(cluster, "owned", true).table);
    EXPECT_TRUE(cluster.at(2).node->tables()[1].owners_only);
    cluster.lose({2, 3});
    const auto ask = [&](port::Call call, View table, std::optional<bool> strict) {
        port::Request request = TestNode::order_of(call, "key", "value");
        request.table = table;
        request.strict = strict;
        return cluster.call(1, request);
    };
    EXPECT_TRUE(ask(port::Call::put, "default", {}).ok());
    EXPECT_EQ(ask(port::Call::get, "default", {}).value(), "value");
    EXPECT_FALSE(ask(port::Call::put, "owned", {}).ok());
    EXPECT_FALSE(ask(port::Call::get, "owned", {}).ok());
    port::Request page;
    page.call = port::Call::scan;
    page.table = "owned";
    EXPECT_FALSE(cluster.call(1, page).ok());
    // A request can override the table's setting.
    EXPECT_TRUE(ask(port::Call::put, "owned", false).ok());
    EXPECT_EQ(ask(port::Call::get, "owned", false).value(), "value");
}

TEST(Reading, TheErrorSaysWhetherReplicasAreDownOrIncomplete) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    const std::uint32_t back = cluster.come_home_empty(3);  // The new node has no data yet.
    const std::uint32_t here = 1;
    cluster.lose({2});
    Answer get = cluster.strict_get(here, "key");
    EXPECT_EQ(get.value(),
              "refused: too few replicas of the key have complete data for its range: 2 required, 1 of 3 available");
    cluster.lose({back});
    get = cluster.get(here, "key");
    EXPECT_EQ(get.value(), "refused: too few replicas of the key are up: 2 required, 1 of 3 available");
}

TEST(Reading, TheErrorForALostConnectionSaysHowManyReplicasAreAvailable) {
    TestCluster cluster(3);
    cluster.hold_back("read_response");
    port::Ticket ticket = cluster.at(1).send(TestNode::order_of(port::Call::get, "key"));
    cluster.run(milliseconds(200));
    for (std::uint32_t other : {2u, 3u}) cluster.cut(1, other);
    auto get = cluster.at(1).take(ticket);
    ASSERT_TRUE(get);
    EXPECT_EQ(get->value(), "refused: the connection to a replica of the key was lost: 2 required, 1 of 3 available");
}

/// Sends a request to node 1, and breaks its connections to `others` while it is served. No node is marked as down.
Answer with_broken_links(TestCluster& cluster, const port::Request& request,
                         std::initializer_list<std::uint32_t> others) {
    port::Ticket ticket = cluster.at(1).send(request);
    for (std::uint32_t other : others) cluster.cut(1, other);
    // The links break again, which also fails the requests that were sent in the meantime.
    cluster.run(milliseconds(20));
    for (std::uint32_t other : others) cluster.cut(1, other);
    cluster.run(milliseconds(20));
    return cluster.at(1).take(ticket).value_or(Answer{});
}

TEST(Reading, AFallbackNodeServesReadsOfItsHintsBeforeTheReplicasAreMarkedDown) {
    TestCluster cluster(4);
    ASSERT_TRUE(cluster.put(1, "old", "value", all).ok());
    Answer put = with_broken_links(cluster, TestNode::put_request("key", "value"), {2, 3});
    ASSERT_TRUE(put.ok()) << put.value();
    ASSERT_EQ(put.item.achieved.hints, 2u) << "one at the stand-in, and one that is still to be written here";
    port::Request get = TestNode::order_of(port::Call::get, "key");
    Answer read = with_broken_links(cluster, get, {2, 3});
    EXPECT_EQ(read.value(), "value") << "through the same stand-in";
    EXPECT_EQ(read.item.achieved.answered, 2u);
    EXPECT_EQ(read.item.achieved.owners, 1u);
    get.strict = true;
    EXPECT_FALSE(with_broken_links(cluster, get, {2, 3}).ok()) << "only owners count";
    // For an older client, a fallback node that lacks the key does not count, whether or not the key exists.
    for (const char* key : {"old", "unknown"}) {
        port::Request older = TestNode::order_of(port::Call::get, key);
        older.avoids_degraded = true;
        Answer other = with_broken_links(cluster, older, {2, 3});
        EXPECT_EQ(other.value(),
                  "refused: the connection to a replica of the key was lost: 2 required, 1 of 3 available")
            << key;
    }
}

TEST(Reading, AReadAsksAFallbackNodeIfTheReplicasDoNotRespond) {
    TestCluster cluster(4);
    ASSERT_TRUE(with_broken_links(cluster, TestNode::put_request("key", "value"), {2, 3}).ok());
    const Instant asked = cluster.at(1).now.steady;
    EXPECT_EQ(cluster.get(1, "key").value(), "value");
    EXPECT_LT(cluster.at(1).now.steady - asked, seconds(1)) << "of the five that the client gives";
    port::Request strict = TestNode::order_of(port::Call::get, "key");
    strict.strict = true;
    EXPECT_FALSE(cluster.call(1, strict).ok());
    EXPECT_TRUE(cluster.get(1, "unknown").item.achieved.degraded);
}

TEST(Reading, NoFallbackNodeIsAskedOnceTheTableIsDropped) {
    TestCluster cluster(5);
    for (std::uint32_t other : {2u, 3u}) cluster.silence(1, other);
    port::Ticket ticket = cluster.at(1).send(TestNode::order_of(port::Call::get, "key"));
    cluster.run(milliseconds(200));  // By now all replicas have been asked.
    port::AdminRequest drop{port::DropTable{"default"}};
    drop.deadline = cluster.at(4).now.steady + seconds(5);
    (void)cluster.at(4).ask(drop);
    cluster.run(seconds(1));
    auto get = cluster.at(1).take(ticket);
    ASSERT_TRUE(get);
    EXPECT_EQ(get->value(), "refused: the table has been dropped");
}

TEST(Reading, NoMoreFallbackNodesAreAskedThanThereAreReplicas) {
    TestCluster cluster(12);
    for (std::uint32_t other : {2u, 3u}) cluster.silence(1, other);
    const auto asked = cluster.said("read_request");
    EXPECT_EQ(cluster.get(1, "unknown").value(), "(none)");
    EXPECT_LE(cluster.said("read_request"), asked + 3);
}

TEST(Reading, ConsistencyLevelAnyIsRejectedForReads) {
    TestNode stage;
    std::vector<port::Item> items(1);
    items[0].key = "key";
    for (port::Call call : {port::Call::get, port::Call::exists, port::Call::multi_get, port::Call::scan}) {
        port::Request request = TestNode::order_of(call, "key");
        if (call == port::Call::multi_get) request.items = items;
        request.consistency = any;
        Answer answer = stage.call(request);
        ASSERT_FALSE(answer.ok()) << static_cast<int>(call);
        EXPECT_EQ(answer.failure->error.code, Code::invalid_request);
        EXPECT_NE(answer.value().find("quorum"), std::string::npos) << "it says what is possible: " << answer.value();
    }
    port::CreateTable create = new_table("extra");
    create.table.read = any;
    Answer made = stage.administer({create, stage.now.steady + seconds(5)});
    ASSERT_FALSE(made.ok());
    EXPECT_EQ(made.failure->error.code, Code::invalid_request);
    create.table.read = {};
    create.table.write = any;
    EXPECT_TRUE(stage.administer({create, stage.now.steady + seconds(5)}).ok());
}

TEST(Reading, EachSlowReplicaCausesOneSpeculativeRead) {
    TestCluster cluster(ClusterOptions{5, 5});
    cluster.put(1, "key", "value", all);
    cluster.hold_back("read_response");
    port::Request get = TestNode::order_of(port::Call::get, "key");
    get.consistency = Consistency{Level::count, 2};
    const port::Ticket ticket = cluster.at(1).send(get);
    std::set<std::uint64_t> asked;
    for (int i = 0; i < 100; ++i) {
        cluster.run(milliseconds(10));
        asked.insert(cluster.said("read_request"));
    }
    EXPECT_EQ(asked, (std::set<std::uint64_t>{1, 2, 3, 4}))
        << "one after the other, each when the last one is slow, too";
    cluster.let_go();
    cluster.run(milliseconds(10));
    EXPECT_EQ(cluster.at(1).take(ticket).value().value(), "value");
}

TEST(Reading, AReadInFlightFailsWhenItsTableIsDropped) {
    TestCluster cluster(3);
    ASSERT_TRUE(create_table(cluster, "short", false).table);
    cluster.hold_back("read_response");
    port::Request get = TestNode::order_of(port::Call::get, "key");
    get.table = "short";
    get.deadline = cluster.at(1).now.steady + seconds(30);
    const port::Ticket ticket = cluster.at(1).send(get);
    port::AdminRequest drop{port::DropTable{"short"}};
    drop.deadline = cluster.at(1).now.steady + seconds(10);
    cluster.at(1).ask(drop);
    cluster.run(seconds(5));
    const auto answer = cluster.at(1).take(ticket);
    ASSERT_TRUE(answer) << "before its deadline";
    EXPECT_FALSE(answer->ok());
    EXPECT_EQ(cluster.at(1).node->facts().requests_in_flight, 0u);
}

TEST(BatchMemory, ValuesThatWaitForTheRestOfTheirBatchCountAsRequestsInFlight) {
    port::Limits limits;
    limits.requests_in_flight = 16;
    TestNode node(limits);
    ASSERT_TRUE(node.put("key", "value").ok());
    node.engine->needs_disk = true;
    port::Request batch = TestNode::order_of(port::Call::multi_get, {});
    const std::vector items(10, TestNode::order_of(port::Call::get, "key").item);
    batch.items = items;
    const port::Ticket first = node.send(batch);
    for (int i = 0; i < 9; ++i) ASSERT_TRUE(node.run_one(port::WorkQueue::read));
    EXPECT_EQ(node.call(batch).failure.value().error.code, Code::overloaded);
    EXPECT_TRUE(node.take(first).value().ok());
    EXPECT_TRUE(node.call(batch).ok());
}

TEST(BatchMemory, ALargeResultThatWaitsForItsBatchLeavesRoomForOtherKeys) {
    port::Limits limits;
    limits.requests_in_flight = 16;
    limits.large_bytes = 80'000;
    TestNode node(limits);
    port::Request large = TestNode::order_of(port::Call::multi_get, {}), small = large;
    const std::vector large_items(2, TestNode::order_of(port::Call::get, "key").item);
    const std::vector small_items(10, TestNode::order_of(port::Call::get, "other").item);
    large.items = large_items;
    small.items = small_items;
    for (char sibling = 'a'; sibling < 'a' + 20; ++sibling) {
        node.engine->needs_disk = false;
        ASSERT_TRUE(node.put("key", Bytes(9'000, sibling)).ok());
        node.engine->needs_disk = true;
        const port::Ticket waiting = node.send(large);
        ASSERT_TRUE(node.run_one(port::WorkQueue::read));
        EXPECT_TRUE(node.call(small).ok()) << sibling;
        EXPECT_TRUE(node.take(waiting).value().ok()) << sibling;
    }
}

TEST(BatchMemory, BatchesThatExceedTheBudgetAreAnsweredInPartAndTheirRetriesSucceed) {
    port::Limits limits;
    limits.requests_in_flight = 16;
    limits.large_bytes = 80'000;
    TestNode node(limits);
    for (char sibling = 'a'; sibling < 'a' + 20; ++sibling) ASSERT_TRUE(node.put("key", Bytes(9'000, sibling)).ok());
    node.engine->needs_disk = true;
    port::Request batch = TestNode::order_of(port::Call::multi_get, {});
    const std::vector items(3, TestNode::order_of(port::Call::get, "key").item);
    batch.items = items;
    const port::Ticket first = node.send(batch), second = node.send(batch);
    // A key of the second batch is read before the last key of the first.
    ASSERT_EQ(node.works.size(), 6u);
    std::swap(node.works[2], node.works[3]);
    for (int i = 0; i < 6; ++i) ASSERT_TRUE(node.run_one(port::WorkQueue::read));
    const Answer one = node.take(first).value(), other = node.take(second).value();
    EXPECT_EQ(one.items.at(1).values.size(), 20u);
    EXPECT_EQ(one.items.at(2).error.value().code, Code::overloaded) << "because three results are waiting";
    EXPECT_EQ(other.items.at(2).values.size(), 20u) << "because the first batch has ended";
    EXPECT_EQ(node.call(batch).items.at(2).values.size(), 20u) << "the retry of the first batch";
    EXPECT_EQ(node.node->facts().reserved_bytes, 0u);
}

}  // namespace
}  // namespace ashlar::test
