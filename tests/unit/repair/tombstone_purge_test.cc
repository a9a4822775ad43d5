// A tombstone may be purged only once all replicas are verified to hold it and no member can supply an older version.
#include <gtest/gtest.h>

#include "tables/hybrid_clock.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr TableId first_table{1};

/// Returns options with which replicas are compared every second, and a tombstone may be purged two grace periods after
/// its delete.
ClusterOptions prompt(std::uint32_t nodes = 3) {
    ClusterOptions cast{nodes};
    cast.limits.convergence_target = seconds(3);
    cast.limits.tombstone_grace = seconds(2);
    return cast;
}

Answer remove(TestCluster& cluster, std::uint32_t node, View key) {
    Answer read = cluster.get(node, key);
    return cluster.call(node, TestNode::order_of(port::Call::remove, key, {}, read.item.context));
}

/// Whether the node was permitted to purge tombstones of the key that were written at that time.
bool may_forget(TestCluster& cluster, std::uint32_t node, View key, WallTime written) {
    for (const Retirement& retirement : cluster.at(node).engine->retirements)
        if (retirement.table == first_table && !retirement.whole && retirement.tokens.holds(kit::hash64(key)) &&
            written < retirement.forget_before)
            return true;
    return false;
}

bool holds_anything(TestCluster& cluster, std::uint32_t node, View key) {
    return cluster.at(node).engine->get(EntryKey{kit::hash64(key), first_table, key})->state == Found::State::present;
}

TEST(SafeDeletes, ATombstoneMayBePurgedOnceAllReplicasAreVerifiedToHoldIt) {
    TestCluster cluster(prompt());
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    cluster.run(seconds(3));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
    cluster.run(seconds(6));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
    // A replica that still holds the tombstone and one that has purged it count as equal: nothing is sent.
    const auto given = cluster.said("push_entries"), fetched = cluster.said("fetch_request");
    Retirement whole;
    whole.table = first_table;
    whole.whole = true;
    ASSERT_TRUE(cluster.at(2).engine->retire(whole));
    cluster.at(2).engine->retirements.pop_back();
    ASSERT_FALSE(holds_anything(cluster, 2, "key"));
    cluster.put(2, "key of the same table", "value");
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.said("push_entries"), given);
    EXPECT_EQ(cluster.said("fetch_request"), fetched);
    EXPECT_FALSE(holds_anything(cluster, 2, "key"));
}

TEST(SafeDeletes, ATombstoneWrittenWithAClockHoursBehindIsNotPurgeableAtOnce) {
    TestCluster cluster(prompt());
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    cluster.run(seconds(9));
    cluster.at(1).now.wall = cluster.at(1).now.wall + seconds(-7'200);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const Bytes entry(cluster.at(1).engine->get(EntryKey{kit::hash64("key"), first_table, "key"})->entry());
    Reading reading;
    ASSERT_TRUE(cluster.at(1).resolver->read(kit::without_records(entry), WallTime{0}, reading));
    EXPECT_TRUE(may_forget(cluster, 2, "key", cluster.at(1).now.wall));
    EXPECT_FALSE(may_forget(cluster, 2, "key", tables::latest_of(reading)));
}

TEST(SafeDeletes, CreatingTablesDoesNotDelayAPurge) {
    TestCluster cluster(prompt());
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    for (int i = 0; i < 12; ++i) {
        port::AdminRequest request{new_table("extra-" + std::to_string(i))};
        request.deadline = cluster.at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster.at(1).ask(request);
        cluster.run(milliseconds(1'500));  // Tables are created more often than once per grace period.
        ASSERT_TRUE(cluster.at(1).take(ticket)->table);
    }
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
}

TEST(SafeDeletes, EveryReplicaReportsTheTombstonesThatAwaitPurging) {
    TestCluster cluster(prompt());
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    cluster.run(seconds(3));
    for (std::uint32_t node : {1u, 2u, 3u})
        EXPECT_EQ(cluster.at(node).node->facts().convergence.waiting_tombstones, 1u) << node;
    cluster.run(seconds(6));
    for (std::uint32_t node : {1u, 2u, 3u})
        EXPECT_EQ(cluster.at(node).node->facts().convergence.waiting_tombstones, 0u) << node;
}

/// Node 2 ran the comparisons while node 1 was down, and reported that the purge waits for node 1. Once node 1 is back,
/// no node may report that any more.
TEST(SafeDeletes, AReplicaThatIsBackIsNoLongerReportedAsDelayingThePurge) {
    ClusterOptions cast = prompt();
    cast.limits.tombstone_grace = seconds(600);
    TestCluster cluster(cast);
    for (int i = 0; i < 20; ++i) cluster.put(1, "key " + std::to_string(i), "value", Consistency{Level::all, 0});
    cluster.lose({1});
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(remove(cluster, 2, "key " + std::to_string(i)).ok());
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.at(2).node->facts().convergence.waiting_for, (std::vector<NodeId>{NodeId{1}, NodeId{2}}));
    cluster.bring_back(1);
    cluster.run(seconds(5));
    for (std::uint32_t node : {1u, 2u, 3u}) {
        const repair::Convergence told = cluster.at(node).node->facts().convergence;
        EXPECT_EQ(told.waiting_tombstones, 20u) << node;
        EXPECT_TRUE(told.waiting_for.empty()) << node << " waits for " << told.waiting_for.size();
    }
}

TEST(SafeDeletes, APurgeCutoffFromANodeThatIsNotAReplicaIsIgnored) {
    for (const std::uint32_t liar : {4u, 2u}) {
        ClusterOptions cast = prompt(4);
        cast.limits.convergence_target = seconds(3600);  // The nodes start no comparisons themselves.
        TestCluster cluster(cast);
        cluster.put(1, "key", "value", Consistency{Level::all, 0});
        ASSERT_TRUE(remove(cluster, 1, "key").ok());
        const WallTime written = cluster.at(1).now.wall;
        cluster.run(seconds(5));
        const TokenRange tokens = cluster.explain(1, "key").partition;
        wire::Message end = wire::SyncResult{Epoch{1}, first_table, tokens, Duration{0}, WallTime{written.us + 1}};
        cluster.at(1).step(port::Heard{wire::Sender{NodeId{liar}, cluster.at(liar).ledger->state().life()},
                                       port::Channel::background, &end});
        cluster.at(1).settle();
        EXPECT_EQ(may_forget(cluster, 1, "key", written), liar == 2) << liar;
    }
}

/// The other replicas must keep the tombstone while an unreachable replica still holds the deleted value.
TEST(SafeDeletes, ADeletedValueDoesNotReappearAfterALongOutageOfAReplica) {
    ClusterOptions cast = prompt();
    cast.limits.hint_bytes = 0;
    TestCluster cluster(cast);
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    cluster.lose({3});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    cluster.run(seconds(60));
    for (std::uint32_t node : {1u, 2u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
    cluster.bring_back(3);
    cluster.run(seconds(10));
    EXPECT_EQ(held(cluster, 3, "key"), "(none)");
    EXPECT_EQ(cluster.get(2, "key").value(), "(none)");
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
}

/// A member that is not a replica may have served as a fallback node, and so may hold an older copy.
TEST(SafeDeletes, ADownMemberBlocksThePurgeEvenIfItIsNotAReplica) {
    TestCluster cluster(prompt(4));
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    cluster.lose({4});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    cluster.run(seconds(30));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
    cluster.bring_back(4);
    cluster.run(seconds(10));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
}

TEST(SafeDeletes, ARepairJobAllowsNoPurgeWhileAMemberThatIsNotAReplicaIsDown) {
    TestCluster cluster(prompt(4));
    cluster.put(1, "key", "value", all);
    cluster.lose({4});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    // Run repair jobs for more than two grace periods, after which a successful comparison would allow the purge.
    for (int job = 0; job < 3; ++job) {
        cluster.run(seconds(3));
        (void)cluster.at(1).ask(port::AdminRequest{server::Repair{"default"}, cluster.at(1).now.steady + seconds(10)});
    }
    cluster.run(seconds(3));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
}

TEST(SafeDeletes, AnyUndeliveredHintBlocksThePurge) {
    TestCluster cluster(prompt(5));
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value", Consistency{Level::all, 0}).ok());
    std::uint32_t keeper = 0;
    for (std::uint32_t node : {4u, 5u})
        if (!cluster.at(node).node->facts().hints.empty()) keeper = node;
    ASSERT_NE(keeper, 0u) << "a stand-in keeps the write for node 3";
    // Node 3 comes back, but the fallback node cannot reach it.
    cluster.isolate(3, false);
    cluster.silence(3, keeper);
    cluster.tell(3, PeerState::alive);
    cluster.run(seconds(8));
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    cluster.run(seconds(20));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
    cluster.isolate(3, false);
    cluster.run(seconds(30));
    EXPECT_EQ(held(cluster, 3, "key"), "(none)");
    // The fallback node has dropped its copy too, because it has no hints left to deliver.
    EXPECT_FALSE(holds_anything(cluster, keeper, "key"));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
}

TEST(SafeDeletes, AKeyThatIsWrittenAgainAfterItsDeleteSurvivesThePurge) {
    ClusterOptions cast = prompt();
    cast.limits.hint_bytes = 0;
    TestCluster cluster(cast);
    cluster.put(1, "key", "old", Consistency{Level::all, 0});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    cluster.run(seconds(4));
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(2, "key", "new").ok());
    cluster.run(seconds(20));
    cluster.bring_back(3);
    cluster.run(seconds(10));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(held(cluster, node, "key"), "new") << node;
}

/// The nodes agree on a purge cutoff, and then their clocks are set back. Later writes must not be older than that
/// cutoff.
TEST(SafeDeletes, NewWritesAreNotDatedBeforeThePurgeCutoffAfterTheClocksAreSetBack) {
    TestCluster cluster(prompt());
    cluster.put(1, "key", "value", Consistency{Level::all, 0});
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    cluster.run(seconds(10));
    WallTime permit{0};
    for (const Retirement& retirement : cluster.at(1).engine->retirements)
        permit = std::max(permit, retirement.forget_before);
    ASSERT_GT(permit.us, 0);
    for (std::uint32_t node : {1u, 2u, 3u}) cluster.at(node).now.wall.us -= 50'000'000;
    cluster.put(2, "another", "value");
    Answer read = cluster.get(2, "another");
    ASSERT_EQ(read.item.versions.size(), 1u);
    EXPECT_GE(read.item.versions.front().wall, permit);
}

/// Returns options for five nodes, of which 1 to 3 are the replicas of all keys. Nodes 4 and 5 are checked for old data
/// by a cluster-wide survey, instead of in each comparison.
ClusterOptions surveyed() {
    ClusterOptions options = prompt(5);
    options.limits.survey_from = 2;
    return options;
}

/// Writes and removes "key", and returns the time of the tombstone.
WallTime put_and_remove(TestCluster& cluster) {
    cluster.put(1, "key", "value", all);
    EXPECT_TRUE(remove(cluster, 1, "key").ok());
    return cluster.at(1).now.wall;
}

TEST(SurveyedDeletes, TombstonesArePurgedWithFewerRequestsThanIfEachComparisonAskedAllMembers) {
    std::uint64_t requests[2] = {};
    for (const bool surveys : {false, true}) {
        TestCluster cluster(surveys ? surveyed() : prompt(5));
        for (int i = 0; i < 20; ++i) ASSERT_TRUE(remove(cluster, 1, "key " + std::to_string(i)).ok());
        const WallTime written = put_and_remove(cluster);
        cluster.run(seconds(3));
        requests[surveys] = cluster.said("hash_request") + cluster.said("clear_request");
        EXPECT_EQ(cluster.said("clear_request") != 0, surveys);
        EXPECT_FALSE(may_forget(cluster, 1, "key", written));
        cluster.run(seconds(10));
        for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
    }
    EXPECT_LT(requests[true], requests[false]);
}

TEST(SurveyedDeletes, MembersAreNotSurveyedWhileThereAreNoTombstones) {
    TestCluster cluster(surveyed());
    cluster.put(1, "key", "value", all);
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.said("clear_request"), 0u);
}

/// Node 5's clock is ahead, so its last response to a survey appears to be later than the tombstone.
TEST(SurveyedDeletes, ADownMemberBlocksThePurgeEvenIfItsClockWasAhead) {
    TestCluster cluster(surveyed());
    cluster.at(5).now.wall = cluster.at(5).now.wall + seconds(50);
    ASSERT_TRUE(remove(cluster, 1, "earlier key").ok());
    cluster.run(seconds(3));
    cluster.lose({5});
    const WallTime written = put_and_remove(cluster);
    cluster.run(seconds(20));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_FALSE(may_forget(cluster, node, "key", written)) << node;
    EXPECT_EQ(cluster.at(1).node->facts().convergence.waiting_for, std::vector<NodeId>{NodeId{5}});
    cluster.bring_back(5);
    cluster.run(seconds(12));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_TRUE(may_forget(cluster, node, "key", written)) << node;
}

TEST(SurveyedDeletes, AMemberWithHintsBlocksThePurge) {
    TestCluster cluster(surveyed());
    cluster.lose({3});
    cluster.put(1, "other key", "value");
    cluster.hold_back("push_hint");
    cluster.bring_back(3);
    ASSERT_NE(owed(cluster, 4, 3), 0u);
    const WallTime written = put_and_remove(cluster);
    cluster.run(seconds(15));
    EXPECT_FALSE(may_forget(cluster, 1, "key", written));
    EXPECT_EQ(cluster.at(1).node->facts().convergence.waiting_for, std::vector<NodeId>{NodeId{4}});
    cluster.let_go();
    cluster.run(seconds(20));
    EXPECT_TRUE(may_forget(cluster, 1, "key", written));
}

TEST(SurveyedDeletes, ACopyOnANodeThatIsNotAReplicaIsDroppedBeforeThePurge) {
    TestCluster cluster(surveyed());
    cluster.run(seconds(5));
    cluster.put(1, "key", "value", all);
    const EntryKey key{kit::hash64("key"), first_table, "key"};
    const Bytes entry(cluster.at(1).engine->get(key)->entry());
    ASSERT_TRUE(cluster.at(5).engine->apply(std::vector{Write{key, entry}}));
    bool was_withheld = false;
    cluster.change([&](std::uint32_t from, wire::Message& message) {
        if (const auto* response = std::get_if<wire::ClearResponse>(&message); response != nullptr && from == 5)
            was_withheld = was_withheld || !response->withheld_by.empty();
    });
    ASSERT_TRUE(remove(cluster, 1, "key").ok());
    const WallTime written = cluster.at(1).now.wall;
    cluster.run(seconds(14));
    EXPECT_TRUE(was_withheld);
    EXPECT_FALSE(holds_anything(cluster, 5, "key"));
    EXPECT_TRUE(may_forget(cluster, 1, "key", written));
}

TEST(SurveyedDeletes, AMemberWithASlowClockDelaysThePurge) {
    TestCluster cluster(surveyed());
    cluster.at(5).now.wall = cluster.at(5).now.wall + seconds(-20);
    const WallTime written = put_and_remove(cluster);
    cluster.run(seconds(18));
    EXPECT_FALSE(may_forget(cluster, 1, "key", written));
    cluster.at(5).now.wall = cluster.at(1).now.wall;
    cluster.run(seconds(10));
    EXPECT_TRUE(may_forget(cluster, 1, "key", written));
}

TEST(SurveyedDeletes, AMemberAtAnotherEpochBlocksThePurge) {
    TestCluster cluster(surveyed());
    cluster.change([](std::uint32_t, wire::Message& message) {
        if (auto* request = std::get_if<wire::ClearRequest>(&message)) --request->epoch.value;
    });
    const WallTime written = put_and_remove(cluster);
    cluster.run(seconds(14));
    EXPECT_NE(cluster.said("clear_response"), 0u);
    EXPECT_FALSE(may_forget(cluster, 1, "key", written));
}

}  // namespace
}  // namespace ashlar::test
