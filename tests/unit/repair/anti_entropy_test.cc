// Anti-entropy between nodes that reach each other: only what differs is sent.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr TableId table{1};

/// Returns options with which replicas are compared every second.
ClusterOptions quick(std::uint32_t nodes = 3) {
    ClusterOptions cast{nodes};
    cast.limits.convergence_target = seconds(3);
    return cast;
}

Token token_of(View key) {
    return kit::hash64(key);
}

/// Returns an entry that holds a value as write number `counter` of node `by`.
Bytes entry_of(TestNode& stage, View value, std::uint32_t by, std::uint64_t counter, View context = {}) {
    Change change;
    change.value = value;
    change.context = context;
    change.dot = Dot{Actor{NodeId{by}, 9, 0}, counter};
    change.wall = stage.now.wall;
    return *stage.resolver->update({}, change);
}

Bytes key_of(int i) {
    return "key " + std::to_string(i);
}

/// Stores an entry on this node only.
void plant(TestCluster& cluster, std::uint32_t node, View key, View entry) {
    TestNode& stage = cluster.at(node);
    const std::uint32_t other = node == 1 ? 2 : 1;
    const wire::Message hint = wire::PushHint{wire::Ref{1}, EntryKey{token_of(key), table, key}, entry};
    stage.step(port::Heard{wire::Sender{NodeId{other}, 1}, port::Channel::background, &hint});
}

/// Stores many keys on this node only, and returns their total size.
std::uint64_t plant_many(TestCluster& cluster, std::uint32_t node, int keys, View value) {
    std::uint64_t bytes = 0;
    for (int i = 0; i < keys;) {
        std::vector<std::pair<Bytes, Bytes>> owned;
        for (; i < keys && owned.size() < 500; ++i)
            owned.emplace_back(key_of(i), entry_of(cluster.at(1), value, 1, 100 + static_cast<std::uint64_t>(i)));
        wire::PushEntries give;
        give.epoch = cluster.at(node).node->ring().epoch;
        give.table = table;
        for (const auto& [key, entry] : owned) {
            give.lines.push_back(wire::ScanLine{token_of(key), key, entry});
            bytes += key.size() + entry.size();
        }
        const wire::Message message = give;
        cluster.at(node).step(
            port::Heard{wire::Sender{NodeId{node == 1 ? 2u : 1u}, 1}, port::Channel::background, &message});
        cluster.at(node).settle();
    }
    return bytes;
}

/// All entries of a node, read from its engine.
std::map<Bytes, Bytes> held(TestCluster& cluster, std::uint32_t node) {
    std::map<Bytes, Bytes> out;
    ScanRange range;
    range.table = table;
    auto snapshot = cluster.at(node).engine->snapshot();
    auto scanned = snapshot->scan(range);
    Cursor* cursor = scanned->get();
    while (*cursor->next()) out[Bytes(cursor->key().key)] = Bytes(cursor->entry());
    return out;
}

void expect_equal(TestCluster& cluster, std::size_t keys, std::uint32_t nodes = 3) {
    const auto first = held(cluster, 1);
    EXPECT_EQ(first.size(), keys);
    for (std::uint32_t node = 2; node <= nodes; ++node) EXPECT_TRUE(held(cluster, node) == first) << "node " << node;
}

/// Returns the longest time for which any of the node's partitions has not been verified in sync.
Duration age(TestCluster& cluster, std::uint32_t node) {
    for (const member::MemberStatus& standing : cluster.at(node).node->facts().standings)
        if (standing.entry->node == NodeId{node}) return standing.entry->convergence_age;
    return Duration{-1};
}

TEST(AntiEntropy, EntriesStoredOnOnlyOneReplicaReachAllReplicas) {
    TestCluster cluster(quick());
    for (int i = 0; i < 30; ++i) {
        const auto node = static_cast<std::uint32_t>(i % 3 + 1);
        plant(cluster, node, key_of(i), entry_of(cluster.at(node), "value", node, 100 + static_cast<std::uint64_t>(i)));
    }
    cluster.run(seconds(4));
    expect_equal(cluster, 30);
}

TEST(AntiEntropy, ConcurrentVersionsOfOneKeyBecomeSiblingsOnAllReplicas) {
    TestCluster cluster(quick());
    for (std::uint32_t node : {1u, 2u, 3u})
        plant(cluster, node, "key", entry_of(cluster.at(node), "of each", node, 100));
    cluster.run(seconds(4));
    expect_equal(cluster, 1);
    EXPECT_EQ(cluster.get(1, "key", one).value(), "(3 siblings)");
}

TEST(AntiEntropy, ReplicasAreVerifiedInSyncWithinTheConvergenceTarget) {
    TestCluster cluster(quick());
    for (int i = 0; i < 20; ++i) cluster.put(1, key_of(i), "value");
    cluster.run(seconds(20));
    for (std::uint32_t node : {1u, 2u, 3u}) {
        EXPECT_LT(age(cluster, node), seconds(4)) << node;
        EXPECT_GT(age(cluster, node), seconds(0)) << node;
    }
}

TEST(AntiEntropy, EqualReplicasExchangeHashesAndWriteNothing) {
    TestCluster cluster(quick());
    for (int i = 0; i < 200; ++i) cluster.put(1, key_of(i), Bytes(500, 'x'));
    cluster.run(seconds(5));
    const auto fetched = cluster.said("fetch_request"), given = cluster.said("push_entries"),
               bytes = cluster.repair_bytes();
    const auto asked = cluster.said("group_request"), rounds = cluster.said("hash_request");
    std::vector<Sequence> applied;
    for (std::uint32_t node : {1u, 2u, 3u}) applied.push_back(cluster.at(node).engine->stats().applied);
    cluster.run(seconds(30));
    EXPECT_EQ(cluster.said("fetch_request"), fetched);
    EXPECT_EQ(cluster.said("push_entries"), given);
    EXPECT_GT(cluster.said("group_request"), asked);
    EXPECT_EQ(cluster.said("hash_request"), rounds) << "no partition is compared by itself";
    // The limit allows 150 bytes for each comparison with each of the two other nodes, once a second for 30 seconds.
    EXPECT_LT(cluster.repair_bytes() - bytes, 30u * 2 * 150);
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(cluster.at(node).engine->stats().applied, applied[node - 1]);
}

/// Creates another table with the same replicas.
TableId add_table(TestCluster& cluster, const std::string& name) {
    port::AdminRequest request{new_table(name)};
    request.deadline = cluster.at(1).now.steady + seconds(10);
    const port::Ticket ticket = cluster.at(1).ask(request);
    cluster.run(seconds(2));
    return cluster.at(1).take(ticket).value().table.value().id;
}

TEST(AntiEntropy, AnIdleClusterSendsNoMoreMessagesWithManyTablesThanWithOne) {
    TestCluster cluster(quick());
    const auto idle = [&cluster] {
        cluster.run(seconds(5));
        const std::uint64_t before = cluster.said("group_request") + cluster.said("hash_request");
        cluster.run(seconds(20));
        return cluster.said("group_request") + cluster.said("hash_request") - before;
    };
    cluster.put(1, "key", "value");
    const std::uint64_t one_table = idle();
    for (int i = 0; i < 40; ++i) {
        const std::string name = "table" + std::to_string(i);
        add_table(cluster, name);
        port::Request put = TestNode::put_request("key", "value");
        put.table = name;
        ASSERT_TRUE(cluster.call(1, put).ok());
    }
    EXPECT_EQ(idle(), one_table);
}

/// The hash of an entry does not depend on its table, so a combined hash of all tables could miss this difference.
TEST(AntiEntropy, ReplicasThatHoldTheSameEntryInDifferentTablesAreRepaired) {
    TestCluster cluster(quick());
    const TableId other = add_table(cluster, "other");
    const Bytes entry = entry_of(cluster.at(1), "value", 1, 100);
    const auto plant_in = [&](std::uint32_t node, TableId id) {
        const wire::Message hint = wire::PushHint{wire::Ref{1}, EntryKey{token_of("key"), id, "key"}, entry};
        cluster.at(node).step(
            port::Heard{wire::Sender{NodeId{node == 1 ? 2u : 1u}, 1}, port::Channel::background, &hint});
    };
    plant_in(1, table);
    for (const std::uint32_t node : {2u, 3u}) plant_in(node, other);
    cluster.run(seconds(4));
    for (const std::uint32_t node : {1u, 2u, 3u})
        for (const TableId id : {table, other})
            EXPECT_EQ(cluster.at(node).engine->get(EntryKey{token_of("key"), id, "key"})->state, Found::State::present)
                << "node " << node << ", table " << id.value;
}

/// A partition that is written constantly is compared on its own, and the other partitions stay in their group.
TEST(AntiEntropy, OnlyThePartitionOfAHotKeyIsComparedIndividually) {
    TestCluster cluster(quick());
    for (int i = 0; i < 50; ++i) cluster.put(1, key_of(i), "value");
    cluster.run(seconds(5));
    const std::uint64_t before = cluster.said("hash_request");
    for (int i = 0; i < 200; ++i) {
        ASSERT_TRUE(cluster.call(1, overwriting("again")).ok());
        cluster.run(milliseconds(50));
    }
    EXPECT_LE(cluster.said("hash_request") - before, 2u * 2 * 12) << "of one partition, each second, with two others";
    cluster.run(seconds(5));
    const std::uint64_t quiet = cluster.said("hash_request");
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.said("hash_request"), quiet) << "it has returned to its group";
}

TEST(AntiEntropy, TrafficIsProportionalToTheDifferenceAndNotToTheData) {
    TestCluster cluster(quick());
    constexpr int keys = 40'000;
    const Bytes value(200, 'x');
    for (std::uint32_t node : {1u, 2u, 3u}) plant_many(cluster, node, keys, value);
    cluster.run(seconds(6));
    const auto before = cluster.repair_bytes();
    cluster.run(seconds(5));
    const auto idle = cluster.repair_bytes() - before;
    plant(cluster, 3, "one more", entry_of(cluster.at(3), value, 3, 1));
    cluster.run(seconds(5));
    expect_equal(cluster, keys + 1);
    const auto differing = cluster.repair_bytes() - before - idle;
    // The repair may transfer the hashes of one Merkle leaf and the entry, each of them twice. That is far less than
    // the table's 10 MB.
    EXPECT_LT(differing, idle + 2 * (24u * 2000 + 1000));
}

TEST(AntiEntropy, AnEmptyReplicaReceivesItsDataOnlyOnce) {
    TestCluster cluster(quick());
    constexpr int keys = 10'000;
    const Bytes value(200, 'x');
    const std::uint64_t share = plant_many(cluster, 1, keys, value);
    plant_many(cluster, 2, keys, value);
    const auto before = cluster.repair_bytes();
    cluster.run(seconds(10));
    expect_equal(cluster, keys);
    EXPECT_LT(cluster.repair_bytes() - before, share * 12 / 10);
}

/// Data fetched from one replica is not compared again with replicas that had the same hash.
TEST(AntiEntropy, AnEmptyReplicaAsksTheOthersForHashesOnlyOnce) {
    TestCluster cluster(3);
    for (int i = 0; i < 1000; ++i) ASSERT_TRUE(cluster.put(1, key_of(i), "value").ok());
    cluster.run(seconds(1));
    const auto asked = cluster.said("hash_request");
    const std::uint32_t back = cluster.come_home_empty(3);
    cluster.run(seconds(3));
    EXPECT_EQ(held(cluster, back).size(), 1000u);
    // Allow four requests per partition: it is compared with both other nodes, and again by its new first replica.
    EXPECT_LE(cluster.said("hash_request") - asked, 4 * cluster.at(1).node->ring().claims.size());
}

TEST(AntiEntropy, WritesSucceedAndReplicasConvergeWhileComparisonsRun) {
    TestCluster cluster(quick());
    for (int i = 0; i < 300; ++i) {
        const auto node = static_cast<std::uint32_t>(i % 3 + 1);
        plant(cluster, node, key_of(i % 100),
              entry_of(cluster.at(node), "planted", node, 100 + static_cast<std::uint64_t>(i)));
        ASSERT_TRUE(cluster.put(node, "other " + std::to_string(i), "value").ok());
        cluster.run(milliseconds(20));
    }
    cluster.run(seconds(5));
    expect_equal(cluster, 400);
    EXPECT_LT(age(cluster, 1), seconds(4));
}

TEST(AntiEntropy, ADownReplicaIsReportedAsUnverifiedAndIsRepairedWhenItReturns) {
    ClusterOptions cast = quick();
    cast.limits.hint_bytes = 0;  // All hints are dropped.
    TestCluster cluster(cast);
    cluster.lose({3});
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, key_of(i), "value").ok());
    plant(cluster, 2, "planted", entry_of(cluster.at(2), "value", 2, 100));
    cluster.run(seconds(10));
    EXPECT_TRUE(held(cluster, 1) == held(cluster, 2));
    EXPECT_GT(age(cluster, 1), seconds(10));
    EXPECT_NE(cluster.at(1).node->facts().problem, "");
    EXPECT_NE(cluster.at(1).node->facts().hints.size(), 0u);
    cluster.bring_back(3);
    expect_equal(cluster, 21);
    EXPECT_LT(age(cluster, 1), seconds(4));
    // After the repair, the node no longer reports the writes that node 3 had missed.
    EXPECT_EQ(cluster.at(1).node->facts().problem, "");
    EXPECT_EQ(cluster.at(1).node->facts().hints.size(), 0u);
}

/// Returns options with which replicas are compared only every 8 hours, a third of the convergence target.
ClusterOptions rare() {
    ClusterOptions cast;
    cast.limits.convergence_target = seconds(24 * 3600);
    cast.limits.hint_bytes = 0;  // All hints are dropped.
    cast.limits.background_backoff_p99 = milliseconds(1);
    return cast;
}

/// Makes a put that exceeds the latency limit, so that background work is throttled.
void put_slowly(TestCluster& cluster, View key) {
    const port::Ticket ticket = cluster.at(1).send(TestNode::put_request(key, "value"));
    cluster.at(1).pass(milliseconds(10));
    cluster.run(milliseconds(10));
    ASSERT_TRUE(cluster.at(1).take(ticket)->ok());
}

TEST(AntiEntropy, MissedWritesAreRepairedAsSoonAsTheReplicaReturnsEvenOnABusyNode) {
    TestCluster cluster(rare());
    cluster.lose({3});
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, key_of(i), "value").ok());
    cluster.run(seconds(30));
    const std::uint64_t asked = cluster.said("hash_request");
    cluster.run(seconds(60));
    EXPECT_EQ(cluster.said("hash_request"), asked) << "nothing is proven without it";
    cluster.isolate(3, false);
    cluster.tell(3, PeerState::alive);
    for (int i = 0; i < 300; ++i) {
        put_slowly(cluster, "other " + std::to_string(i));
        cluster.run(milliseconds(90));
    }
    EXPECT_GT(cluster.at(1).node->facts().standings.front().entry->load_milli, 500u);
    expect_equal(cluster, 320);
    EXPECT_EQ(cluster.at(1).node->facts().hints.size(), 0u);
}

/// Here the unreachable replica is considered alive, so no failure detector event signals that it responds again.
TEST(AntiEntropy, MissedWritesAreRepairedSoonAfterAnUnresponsiveReplicaRespondsAgain) {
    TestCluster cluster(rare());
    cluster.lose({3});
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, key_of(i), "value").ok());
    cluster.tell(3, PeerState::alive);
    cluster.run(seconds(60));
    cluster.isolate(3, false);
    cluster.run(seconds(60));
    expect_equal(cluster, 20);
}

/// Node 1 considers node 3 down, so it cannot verify the repair of the missed write itself. It depends on node 2 to
/// report a comparison with node 3.
TEST(AntiEntropy, AnotherReplicasComparisonClearsOnlyWritesMissedBeforeItBegan) {
    TestCluster cluster(rare());
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.run(seconds(10));
    TestNode& stage = cluster.at(1);
    const auto hear = [&](const wire::Message& message) {
        stage.step(port::Heard{wire::Sender{NodeId{2}, cluster.at(2).ledger->state().life()}, port::Channel::background,
                               &message});
        stage.settle();
    };
    wire::HashRequest ask;
    ask.epoch = stage.node->ring().epoch;
    ask.table = table;
    ask.pieces = {cluster.explain(1, "key").partition};
    ask.proof = true;
    const auto round = [&](Duration took) {
        ask.as_of = stage.now.wall;
        hear(ask);
        stage.pass(seconds(1));
        hear(wire::SyncResult{ask.epoch, table, ask.pieces.front(), took, {}});
        return stage.node->facts().hints.size();
    };
    EXPECT_EQ(round(seconds(60)), 1u) << "it began before the mark was made";
    EXPECT_EQ(round(seconds(1)), 0u);
}

TEST(AntiEntropy, ANodeThatIsNotAReplicaForgetsMissedWritesAfterTheConvergenceTarget) {
    ClusterOptions cast = quick(4);
    cast.limits.hint_bytes = 100;  // This leaves room for one hint.
    TestCluster cluster(cast);
    std::vector<std::uint32_t> owners;
    const auto explained = cluster.explain(1, "key");
    for (std::uint32_t i = 0; i < explained.owners; ++i)
        owners.push_back(static_cast<std::uint32_t>(explained.replicas[i].node.value));
    ASSERT_EQ(owners.size(), 3u);
    const std::uint32_t stranger = 10 - owners[0] - owners[1] - owners[2];
    cluster.lose({owners[0], owners[1], owners[2]});
    const Answer put = cluster.put(stranger, "key", Bytes(20, 'x'), one);
    ASSERT_TRUE(put.ok()) << put.value();
    cluster.run(seconds(1));
    EXPECT_NE(cluster.at(stranger).node->facts().problem.find("has missed writes"), std::string::npos);
    for (std::uint32_t owner : owners) cluster.bring_back(owner);
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.at(stranger).node->facts().hints.size(), 0u);
    EXPECT_EQ(cluster.at(stranger).node->facts().problem, "");
    for (std::uint32_t owner : owners) EXPECT_TRUE(held(cluster, owner).contains("key")) << owner;
}

TEST(AntiEntropy, AnInterruptedRepairFetchesNoEntryTwice) {
    TestCluster cluster(quick());
    for (int i = 0; i < 500; ++i)
        plant(cluster, 3, key_of(i), entry_of(cluster.at(3), Bytes(100, 'x'), 3, 100 + static_cast<std::uint64_t>(i)));
    cluster.hold_back("entries_ack");
    cluster.run(seconds(2));
    cluster.lose({2});
    cluster.let_go();
    cluster.run(seconds(3));
    EXPECT_EQ(held(cluster, 1).size(), 500u);
    const auto fetched = [&cluster] { return cluster.at(1).node->facts().convergence.entries_fetched; };
    const std::uint64_t before = fetched();
    cluster.bring_back(2);
    expect_equal(cluster, 500);
    EXPECT_EQ(fetched(), before) << "nothing is fetched twice";
}

/// The first replica compares with the second, then receives a new version as a hint, and then compares with the third,
/// which has that version too. The second replica must still get the version in this comparison.
TEST(AntiEntropy, AHintThatArrivesDuringAComparisonReachesAllReplicasInThatComparison) {
    TestCluster cluster(quick());
    ASSERT_TRUE(cluster.put(1, "key", "of all", all).ok());
    cluster.run(seconds(3));
    std::vector<std::uint32_t> owners;
    for (const server::ExplainedReplica& replica : cluster.explain(1, "key").replicas)
        owners.push_back(static_cast<std::uint32_t>(replica.node.value));
    ASSERT_EQ(owners.size(), 3u);
    std::vector<Bytes> of;
    for (std::uint32_t owner : owners) of.push_back(entry_of(cluster.at(owner), "of one", owner, 100));
    for (const Bytes& entry : of) plant(cluster, owners[2], "key", entry);
    plant(cluster, owners[1], "key", of[1]);
    plant(cluster, owners[0], "key", of[0]);
    const std::uint64_t before = cluster.said("push_entries");
    cluster.hold_back("entries_ack");
    for (int i = 0; i < 200 && cluster.said("push_entries") == before; ++i) cluster.run(milliseconds(10));
    plant(cluster, owners[0], "key", of[2]);
    cluster.let_go();
    cluster.run(milliseconds(300));
    expect_equal(cluster, 1);
}

TEST(AntiEntropy, LostRequestsAreRetried) {
    TestCluster cluster(quick());
    plant(cluster, 3, "key", entry_of(cluster.at(3), "value", 3, 100));
    cluster.silence(1, 3);
    cluster.run(seconds(2));
    EXPECT_EQ(held(cluster, 1).size(), 0u);
    cluster.isolate(3, false);
    cluster.run(seconds(20));
    expect_equal(cluster, 1);
}

/// In this test, node 3 can send, but receives nothing over the background transport.
TEST(AntiEntropy, AnUnresponsiveReplicaDoesNotDelayTheOthers) {
    TestCluster cluster(quick());
    for (std::uint32_t other : {1u, 2u}) cluster.silence(other, 3);
    cluster.run(seconds(60));
    for (int i = 0; i < 50; ++i)
        plant(cluster, 2, key_of(i), entry_of(cluster.at(2), "value", 2, 100 + static_cast<std::uint64_t>(i)));
    cluster.run(seconds(20));
    EXPECT_TRUE(held(cluster, 1) == held(cluster, 2));
    EXPECT_NE(cluster.at(1).node->facts().problem.find("not been verified in sync"), std::string::npos);
    cluster.isolate(3, false);
    cluster.run(seconds(60));
    expect_equal(cluster, 50);
    EXPECT_EQ(cluster.at(1).node->facts().problem, "");
}

/// In this test all nodes are up. The first replica cannot reach the third, but the second reaches both.
TEST(AntiEntropy, AnotherReplicaTakesOverIfTheComparisonsOfTheFirstKeepFailing) {
    TestCluster cluster(quick());
    cluster.silence(1, 3);
    cluster.run(seconds(90));
    EXPECT_LT(age(cluster, 2), seconds(10));
}

TEST(AntiEntropy, ComparisonsStayAsFrequentWhileTheFirstReplicaIsDown) {
    TestCluster cluster(quick());
    const auto rounds = [&cluster] {
        return cluster.at(2).node->facts().convergence.rounds + cluster.at(3).node->facts().convergence.rounds;
    };
    cluster.run(seconds(10));
    cluster.lose({1});
    cluster.run(seconds(3));
    const std::uint64_t before = rounds();
    cluster.run(seconds(10));
    EXPECT_GE(rounds() - before, 9u) << "all partitions once a second";
}

TEST(AntiEntropy, TheStatusNamesAClosedRepairWindowAsTheCauseOfADelay) {
    ClusterOptions cast = quick();
    cast.limits.repair_window = port::DayWindow{65, 120};
    TestCluster cluster(cast);
    ASSERT_FALSE(cast.limits.repair_window.covers(cluster.at(1).now.wall));
    cluster.run(seconds(10));
    const std::string problem = cluster.at(1).node->facts().problem;
    EXPECT_NE(problem.find("repair.window is closed until 01:05 UTC"), std::string::npos) << problem;
    for (auto node : {1u, 2u, 3u}) cluster.at(node).now.wall.us += 4 * 3'600'000'000;  // It is now 02:13.
    cluster.run(seconds(2));
    EXPECT_NE(cluster.at(1).node->facts().problem, "");
    for (auto node : {1u, 2u, 3u}) cluster.at(node).now.wall.us += 23 * 3'600'000'000;  // It is now 01:13.
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.at(1).node->facts().problem, "");
}

TEST(AntiEntropy, LargeEntriesAreRepairedAndOversizedOnesPreventConvergence) {
    TestCluster cluster(quick());
    plant(cluster, 3, "large", entry_of(cluster.at(3), Bytes(2 << 20, 'x'), 3, 100));
    cluster.run(seconds(4));
    expect_equal(cluster, 1);
    EXPECT_LT(age(cluster, 1), seconds(4));
    plant(cluster, 3, "too large", entry_of(cluster.at(3), Bytes(9 << 20, 'x'), 3, 101));
    plant(cluster, 3, "small", entry_of(cluster.at(3), "value", 3, 102));
    cluster.run(seconds(10));
    EXPECT_EQ(held(cluster, 1).size(), 2u);
    EXPECT_EQ(held(cluster, 2).size(), 2u);
    EXPECT_GT(age(cluster, 1), seconds(9));
}

TEST(AntiEntropy, AHashRequestWithAnotherEpochOrAnUnknownTableIsRefused) {
    TestCluster cluster(3);
    TestNode& stage = cluster.at(1);
    const auto answer_to = [&](Epoch epoch, TableId id) {
        wire::HashRequest ask;
        ask.ref = wire::Ref{7};
        ask.epoch = epoch;
        ask.table = id;
        ask.pieces = {TokenRange{}};
        const wire::Message message = ask;
        stage.said.clear();
        stage.step(port::Heard{wire::Sender{NodeId{2}, 1}, port::Channel::background, &message});
        stage.settle();
        for (const TestNode::Said& said : stage.said) {
            wire::Message back;
            EXPECT_TRUE(wire::decode(said.message, back));
            if (const auto* sums = std::get_if<wire::HashResponse>(&back)) return static_cast<int>(sums->fault.code);
        }
        return -1;
    };
    EXPECT_EQ(answer_to(Epoch{0}, table), static_cast<int>(Code::conflict));
    EXPECT_EQ(answer_to(Epoch{99}, table), static_cast<int>(Code::conflict));
    EXPECT_EQ(answer_to(stage.node->ring().epoch, TableId{77}), static_cast<int>(Code::not_found));
    EXPECT_EQ(answer_to(stage.node->ring().epoch, table), 0);
}

TEST(AntiEntropy, APageWithAMalformedEntryIsRejected) {
    TestCluster cluster(3);
    TestNode& stage = cluster.at(1);
    const Bytes good = entry_of(stage, "value", 2, 100);
    wire::PushEntries give;
    give.epoch = stage.node->ring().epoch;
    give.table = table;
    give.lines = {wire::ScanLine{token_of("a"), "a", good}, wire::ScanLine{token_of("b"), "b", "no entry"}};
    const wire::Message message = give;
    stage.step(port::Heard{wire::Sender{NodeId{2}, 1}, port::Channel::background, &message});
    cluster.run(milliseconds(100));
    EXPECT_EQ(held(cluster, 1).size(), 0u);
}

TEST(KeyExplanation, ReplicasThatDifferOnlyInAHiddenDuplicateAreInSync) {
    TestCluster cluster(3);
    cluster.run(seconds(5));
    for (const std::uint32_t node : {1u, 2u, 3u}) cluster.isolate(node);
    port::Request write = overwriting("first");
    write.consistency = one;
    write.request.bytes.fill(7);
    ASSERT_TRUE(cluster.call(1, write).ok());
    ASSERT_TRUE(cluster.call(2, write).ok());
    port::Request later = overwriting("second");
    later.consistency = one;
    ASSERT_TRUE(cluster.call(1, later).ok());
    cluster.hold_back_comparisons();
    for (const std::uint32_t node : {1u, 2u, 3u}) cluster.isolate(node, false);
    ASSERT_EQ(cluster.get(1, "key", all).value(), "second");
    cluster.run(seconds(5));
    cluster.let_go();
    // A node that is rebuilt receives the entry without the duplicate.
    cluster.come_home_empty(3);
    cluster.run(seconds(60));

    std::set<std::uint64_t> hashes;
    for (const auto& replica : cluster.explain(1, "key").replicas) {
        hashes.insert(replica.entry.hash);
        EXPECT_FALSE(replica.repaired);
    }
    EXPECT_GT(hashes.size(), 1u) << "the test needs entries that are stored differently";
}

}  // namespace
}  // namespace ashlar::test
