// Tests serial tables with held-back messages, to force orders of events that the simulator rarely produces. Nodes 1 to
// 3 are the replicas of all keys, and node 1 is the leader.
#include <gtest/gtest.h>

#include "kit/serial_entry.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

ClusterOptions serial_cast(std::uint32_t nodes = 3) {
    return ClusterOptions{nodes, 3, "serial"};
}

port::Request creating(View value) {
    port::Request out = TestNode::order_of(port::Call::put_if, "seat", value);
    out.item.has_context = true;
    return out;
}

EntryKey seat_key() {
    return EntryKey{kit::hash64("seat"), TableId{1}, "seat"};
}

Bytes seat_at(TestCluster& cluster, std::uint32_t node) {
    return Bytes(cluster.at(node).engine->get(seat_key())->entry());
}

/// Copies an entry straight into a node's engine, bypassing Paxos as anti-entropy does.
void copy_seat(TestCluster& cluster, View entry, std::uint32_t to) {
    const Write write{seat_key(), entry};
    ASSERT_TRUE(cluster.at(to).engine->apply(std::span(&write, 1)));
}

/// Returns the entry of a write that an earlier leader began, but that never reached a majority.
Bytes unfinished(View value, std::uint64_t term, std::uint64_t round) {
    return kit::write_serial({{Epoch{term}, round, NodeId{9}}, 1, true, value, WallTime{1'000}, {}, 7, {}, {}, {}});
}

TEST(SerialTable, FiveConcurrentCreatesOfOneKeyAreBatchedAndExactlyOneSucceeds) {
    TestCluster cluster(serial_cast(5));
    EXPECT_EQ(cluster.get(1, "seat").value(), "(none)");
    const std::string names[] = {"a", "b", "c", "d", "e"};
    std::vector<port::Ticket> tickets;
    for (std::uint32_t node = 1; node <= 5; ++node) tickets.push_back(cluster.at(node).send(creating(names[node - 1])));
    cluster.run(milliseconds(100));
    std::string winners;
    for (std::uint32_t node = 1; node <= 5; ++node)
        if (cluster.at(node).take(tickets[node - 1]).value().stored) winners += names[node - 1];
    EXPECT_EQ(winners.size(), 1u);
    EXPECT_EQ(cluster.get(4, "seat").value(), winners);
    EXPECT_EQ(cluster.said("serial_write"), 2u);
}

TEST(SerialTable, ALeaderThatHasAKeyCachedWritesWithoutReadingAndAsksOneReplicaPerRead) {
    TestCluster cluster(serial_cast());
    const Answer first = cluster.put(1, "seat", "ann");
    const auto reads = cluster.said("serial_read");
    const Answer second = cluster.call(1, TestNode::order_of(port::Call::put, "seat", "bob", first.item.context));
    EXPECT_EQ(second.item.achieved.synced, 2u);
    EXPECT_EQ(cluster.said("serial_read"), reads);
    EXPECT_EQ(cluster.get(1, "seat").value(), "bob");
    EXPECT_EQ(cluster.said("serial_read"), reads + 1);
    const Answer stale = cluster.call(2, TestNode::order_of(port::Call::put, "seat", "cat", first.item.context));
    ASSERT_TRUE(stale.failure);
    EXPECT_EQ(stale.failure->error.code, Code::conflict);
    EXPECT_FALSE(stale.failure->may_have_landed);
}

TEST(SerialTable, APartitionedLeaderReturnsNoStaleValue) {
    TestCluster cluster(serial_cast());
    ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
    cluster.silence(1, 2);
    cluster.silence(1, 3);
    const Instant began = cluster.at(2).now.steady;
    ASSERT_TRUE(cluster.put(3, "seat", "bob").ok());
    EXPECT_LT(cluster.at(2).now.steady - began, seconds(1)) << "of the cluster's own clock";
    port::Request get = TestNode::order_of(port::Call::get, "seat");
    get.deadline = cluster.at(1).now.steady + seconds(1);
    EXPECT_FALSE(cluster.call(1, get).ok());
    cluster.isolate(1, false);
    EXPECT_EQ(cluster.get(1, "seat").value(), "bob");
}

/// Sends a read to node 2 and delays the leader's responses for `tenths` of a second, during which the leader keeps
/// replicating another key.
port::Ticket read_from_busy_leader(TestCluster& cluster, int tenths, Duration timeout = seconds(5)) {
    EXPECT_TRUE(cluster.put(1, "seat", "ann").ok());
    cluster.hold_back("serial_response");
    port::Request get = TestNode::order_of(port::Call::get, "seat");
    get.deadline = cluster.at(2).now.steady + timeout;
    const port::Ticket ticket = cluster.at(2).send(get);
    for (int i = 0; i < tenths; ++i) {
        cluster.at(1).send(TestNode::order_of(port::Call::put, "another seat", "bob"));
        cluster.run(milliseconds(100));
    }
    return ticket;
}

TEST(SerialTable, ALeaderThatRespondsLateIsNotReplacedWhileItsOtherMessagesArrive) {
    TestCluster cluster(serial_cast());
    const port::Ticket ticket = read_from_busy_leader(cluster, 9);
    ASSERT_FALSE(cluster.at(2).take(ticket)) << "another replica has taken over";
    cluster.let_go();
    cluster.run(milliseconds(50));
    EXPECT_EQ(cluster.at(2).take(ticket).value().value(), "ann");
}

TEST(SerialTable, ALeaderThatNeverRespondsIsReplacedAlthoughItsOtherMessagesArrive) {
    TestCluster cluster(serial_cast());
    const port::Ticket ticket = read_from_busy_leader(cluster, 15);
    EXPECT_EQ(cluster.at(2).take(ticket).value().value(), "ann");
}

TEST(SerialTable, AShortTimeoutLeavesTimeToReplaceALeaderThatSeemsBusy) {
    TestCluster cluster(serial_cast());
    const port::Ticket ticket = read_from_busy_leader(cluster, 9, seconds(1));
    EXPECT_EQ(cluster.at(2).take(ticket).value().value(), "ann");
}

/// Sends a request through node 4, which is not a replica.
Answer call_within(TestCluster& cluster, Duration timeout, port::Request request) {
    request.deadline = cluster.at(4).now.steady + timeout;
    return cluster.call(4, request);
}

TEST(SerialTable, ALeaderThatRespondsButReachesNoMajorityIsReplaced) {
    TestCluster cluster(serial_cast(4));
    ASSERT_TRUE(cluster.get(4, "seat").ok());
    cluster.silence(1, 2);
    cluster.silence(1, 3);
    // The first leader stores this write too. If the second applied it twice, its condition would fail.
    const Answer created = call_within(cluster, milliseconds(1400), creating("ann"));
    ASSERT_TRUE(created.ok()) << created.value();
    EXPECT_TRUE(created.stored);
    EXPECT_NE(seat_at(cluster, 1), "");
    const port::Request get = TestNode::order_of(port::Call::get, "seat");
    for (int second = 0; second < 8; ++second) {
        cluster.run(seconds(1));
        EXPECT_EQ(call_within(cluster, milliseconds(100), get).value(), "ann") << "later requests do not wait for it";
    }

    cluster.isolate(1, false);
    cluster.run(seconds(1));
    EXPECT_EQ(call_within(cluster, milliseconds(100), get).value(), "ann");
    cluster.silence(2, 3);
    cluster.silence(2, 1);
    EXPECT_EQ(call_within(cluster, milliseconds(600), get).value(), "ann") << "it leads again";
}

TEST(SerialTable, ALeaderWhoseReplicasAreSlowToStoreAWriteIsNotReplaced) {
    TestCluster cluster(serial_cast(4));
    ASSERT_TRUE(cluster.put(4, "seat", "ann").ok());
    const auto requests = cluster.said("serial_request");
    cluster.hold_back("serial_write");
    port::Request put = TestNode::put_request("seat", "bob");
    put.deadline = cluster.at(4).now.steady + milliseconds(1400);
    const port::Ticket ticket = cluster.at(4).send(put);
    cluster.run(milliseconds(1100));
    cluster.let_go();
    cluster.run(milliseconds(50));
    EXPECT_TRUE(cluster.at(4).take(ticket).value().ok());
    EXPECT_EQ(cluster.said("serial_request"), requests + 1);
}

TEST(SerialTable, ALeaderThatDoesNotLearnOfANewEpochIsReplaced) {
    TestCluster cluster(serial_cast(4));
    ASSERT_TRUE(cluster.put(4, "seat", "ann").ok());
    cluster.isolate(1);
    port::AdminRequest create{new_table("extra")};
    create.deadline = cluster.at(2).now.steady + seconds(10);
    cluster.at(2).ask(create);
    cluster.run(seconds(3));
    cluster.hold_back("push_state");
    cluster.hold_back("decided");
    cluster.isolate(1, false);
    cluster.run(seconds(3));
    EXPECT_EQ(call_within(cluster, seconds(2), TestNode::order_of(port::Call::get, "seat")).value(), "ann");
    EXPECT_LT(cluster.at(1).node->ring().epoch.value, cluster.at(4).node->ring().epoch.value);
}

TEST(SerialTable, AReplicaRejectsAnOldBallotEvenAfterARestart) {
    TestCluster cluster(serial_cast());
    ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
    // Makes node 2 the leader with the promise of node 3, without node 1 learning of it.
    cluster.cut(1, 2);
    ASSERT_TRUE(cluster.get(2, "seat").ok());
    cluster.at(3).restart();
    cluster.run(seconds(3));
    std::optional<std::uint64_t> refused_for;
    cluster.change([&refused_for](std::uint32_t from, wire::Message& message) {
        if (const auto* vote = wire::get_if<serial::SerialVote>(message); vote != nullptr && from == 3 && !refused_for)
            refused_for = vote->promised;
    });
    EXPECT_TRUE(cluster.put(1, "seat", "cat").ok());
    EXPECT_GT(refused_for.value_or(0), 0u) << "its first try had the old ballot";
    EXPECT_EQ(cluster.get(2, "seat").value(), "cat");
}

TEST(SerialTable, ANewLeaderReturnsAnEntryWithoutRewritingItIfAllReplicasHoldIt) {
    TestCluster cluster(serial_cast());
    ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
    cluster.at(1).restart();
    cluster.run(seconds(3));
    const auto writes = cluster.said("serial_write");
    EXPECT_EQ(cluster.get(1, "seat").value(), "ann");
    EXPECT_EQ(cluster.said("serial_write"), writes);
    cluster.lose({3});
    EXPECT_EQ(cluster.get(1, "seat").value(), "ann");
    EXPECT_EQ(cluster.get(1, "no such seat").value(), "(none)");
    EXPECT_EQ(cluster.said("serial_write"), writes);
}

TEST(SerialTable, AnEntryThatReachedAMajorityOnlyByAntiEntropyIsRewrittenBeforeAReadReturnsIt) {
    TestCluster cluster(serial_cast());
    cluster.hold_back_comparisons();
    for (std::uint32_t node : {1u, 2u}) copy_seat(cluster, unfinished("ann", 0, 1), node);
    copy_seat(cluster, unfinished("bob", 0, 2), 3);
    cluster.lose({3});
    EXPECT_EQ(cluster.get(1, "seat").value(), "ann");
    cluster.bring_back(3);
    cluster.lose({1});
    EXPECT_EQ(cluster.get(3, "seat").value(), "ann");
}

TEST(SerialTable, AnEntryWrittenBeforeTheReplicasChangedIsRewrittenBeforeAReadReturnsIt) {
    TestCluster cluster(serial_cast());
    for (std::uint32_t node : {1u, 2u, 3u}) copy_seat(cluster, unfinished("ann", 1, 1), node);
    const std::uint32_t fresh = cluster.come_home_empty(3);
    cluster.run(seconds(30));
    ASSERT_EQ(seat_at(cluster, fresh), seat_at(cluster, 1));
    EXPECT_EQ(cluster.get(1, "seat").value(), "ann");
    // A former replica now spreads an unfinished write, "bob", whose leader came after the one that wrote "ann".
    for (std::uint32_t node : {1u, 2u, fresh}) copy_seat(cluster, unfinished("bob", 1, 2), node);
    EXPECT_EQ(cluster.get(1, "seat").value(), "ann");
}

TEST(SerialTable, WithoutAMajorityAWriteFailsAndStoresNothing) {
    TestCluster cluster(serial_cast(5));
    cluster.lose({2, 3});
    const Answer put = cluster.put(4, "seat", "ann");
    ASSERT_TRUE(put.failure);
    EXPECT_EQ(put.failure->error.code, Code::unavailable);
    EXPECT_EQ(put.failure->error.detail, "a serial table needs a majority of the key's 3 replicas: 2 unavailable");
    EXPECT_FALSE(put.failure->may_have_landed);
    EXPECT_EQ(seat_at(cluster, 1), "");
    EXPECT_EQ(cluster.at(4).refused().tables, std::vector<std::string>{"default"});
}

TEST(SerialTable, RequestsBeyondTheQueueLimitOfAKeyAreRejected) {
    TestCluster cluster(serial_cast());
    ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
    port::Ticket last;
    for (int i = 0; i < 1 + 1024; ++i) last = cluster.at(1).send(TestNode::put_request("seat", "bob"));
    const port::Ticket over = cluster.at(1).send(TestNode::put_request("seat", "cat"));
    EXPECT_EQ(cluster.at(1).take(over).value().failure.value().error.code, Code::overloaded);
    cluster.run(milliseconds(100));
    EXPECT_TRUE(cluster.at(1).take(last).value().ok());
}

TEST(SerialTable, TombstonesAndExpiredValuesArePurgedOnlyUpToTheCutoffInTheClusterMetadata) {
    for (const std::uint32_t nodes : {1u, 3u}) {
        for (const bool expires : {false, true}) {
            ClusterOptions cast = serial_cast(nodes);
            cast.limits.convergence_target = seconds(3);
            cast.limits.tombstone_grace = seconds(2);
            TestCluster cluster(cast);
            port::Request put = TestNode::put_request("seat", "ann");
            put.item.has_ttl = expires;
            put.item.ttl = seconds(1);
            ASSERT_TRUE(cluster.call(1, put).ok());
            ASSERT_TRUE(expires || cluster.call(1, TestNode::order_of(port::Call::remove, "seat")).found);
            const WallTime last = kit::open_serial(seat_at(cluster, 1))->last_time();
            cluster.run(seconds(20));
            for (std::uint32_t node = 1; node <= nodes; ++node) {
                WallTime purged{0};
                for (const Retirement& one : cluster.at(node).engine->retirements)
                    if (one.tokens.holds(seat_key().token)) purged = std::max(purged, one.forget_before);
                EXPECT_GT(purged, last) << nodes << " nodes, expires " << expires;
                EXPECT_LE(purged, cluster.at(node).ledger->state().agreed.purged_before);
            }
            if (nodes == 1) continue;
            const Epoch epoch = cluster.at(1).ledger->state().agreed.epoch();
            cluster.run(seconds(20));
            EXPECT_EQ(cluster.at(1).ledger->state().agreed.epoch(), epoch) << "nothing waits any more";
        }
    }
}

TEST(SerialTable, ALeadersFirstReadOfAKeyWaitsBrieflyForAReplicaThatIsNotReady) {
    for (const int refusals : {3, 1'000'000}) {
        TestCluster cluster(serial_cast());
        cluster.hold_back_comparisons();
        copy_seat(cluster, unfinished("sold", 0, 1), 3);
        int left = refusals;
        cluster.change([&left](std::uint32_t from, wire::Message& message) {
            auto* vote = wire::get_if<serial::SerialVote>(message);
            if (vote != nullptr && from == 3 && vote->fault.none() && left-- > 0)
                vote->fault = wire::Fault{static_cast<std::uint8_t>(Code::conflict), "not yet"};
        });
        EXPECT_EQ(cluster.get(1, "seat").value(), refusals == 3 ? "sold" : "(none)") << "it does not wait for ever";
    }
}

void shift_clocks(TestCluster& cluster, std::uint32_t nodes, Duration by) {
    for (std::uint32_t node = 1; node <= nodes; ++node) cluster.at(node).now.wall = cluster.at(node).now.wall + by;
}

port::Request locking(View holder) {
    port::Request out = creating(holder);
    out.item.has_ttl = true;
    out.item.ttl = seconds(5);
    return out;
}

TEST(SerialTable, AClockThatIsBrieflyFastDoesNotAdvanceThePurgeCutoff) {
    TestCluster cluster(serial_cast(1));
    ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
    shift_clocks(cluster, 1, seconds(7'200));
    cluster.at(1).restart();
    cluster.run(seconds(3));
    shift_clocks(cluster, 1, seconds(-7'200));
    cluster.run(seconds(1));
    EXPECT_LT(cluster.at(1).ledger->state().agreed.purged_before, cluster.at(1).now.wall);
    EXPECT_NE(cluster.at(1).node->facts().problem.find("clock has jumped back by 7200 s"), std::string::npos);
}

TEST(SerialTable, LocksWorkAgainAfterFastClocksHaveMovedThePurgeCutoffIntoTheFuture) {
    for (const std::uint32_t nodes : {1u, 3u}) {
        ClusterOptions cast = serial_cast(nodes);
        cast.limits.convergence_target = seconds(3);
        cast.limits.tombstone_grace = seconds(2);
        TestCluster cluster(cast);
        shift_clocks(cluster, nodes, seconds(7'200));
        ASSERT_TRUE(cluster.put(1, "seat", "ann").ok());
        ASSERT_TRUE(cluster.call(1, TestNode::order_of(port::Call::remove, "seat")).found);
        cluster.run(seconds(20));
        shift_clocks(cluster, nodes, seconds(-7'200));
        cluster.run(seconds(1));
        const WallTime purged = cluster.at(1).ledger->state().agreed.purged_before;
        ASSERT_GT(purged, cluster.at(1).now.wall + seconds(7'000)) << nodes;
        EXPECT_NE(cluster.at(1).node->facts().problem.find("serial tables were purged up to"), std::string::npos);

        ASSERT_TRUE(cluster.call(1, locking("bob")).stored) << nodes;
        EXPECT_GT(cluster.get(1, "seat").item.versions.at(0).wall, purged) << "tokens still rise";
        EXPECT_FALSE(cluster.call(1, locking("cat")).stored);
        cluster.run(seconds(5));
        EXPECT_TRUE(cluster.call(1, locking("cat")).stored) << nodes;
    }
}

TEST(SerialTable, ALockTakenUnderAFastClockExpiresOneTtlAfterTheClockIsCorrected) {
    TestCluster cluster(serial_cast());
    shift_clocks(cluster, 1, seconds(2 * 86'400));
    ASSERT_TRUE(cluster.call(1, locking("ann")).stored);
    shift_clocks(cluster, 1, seconds(-2 * 86'400));
    EXPECT_FALSE(cluster.call(2, locking("bob")).stored);
    cluster.run(seconds(4));
    EXPECT_FALSE(cluster.call(2, locking("bob")).stored);
    cluster.run(seconds(1));
    EXPECT_TRUE(cluster.call(2, locking("bob")).stored);
}

TEST(SerialTable, ALockWithAFractionalTtlTakenUnderAFastClockStillExpires) {
    TestCluster cluster(serial_cast());
    port::Request brief = locking("ann");
    brief.item.ttl = milliseconds(2'500);
    shift_clocks(cluster, 1, seconds(2 * 86'400));
    ASSERT_TRUE(cluster.call(1, brief).stored);
    shift_clocks(cluster, 1, seconds(-2 * 86'400));
    EXPECT_FALSE(cluster.call(2, locking("bob")).stored);
    cluster.run(seconds(2));
    EXPECT_FALSE(cluster.call(2, locking("bob")).stored);
    cluster.run(seconds(1));
    EXPECT_TRUE(cluster.call(2, locking("bob")).stored);
}

TEST(SerialTable, ARestoreKeepsAFencingTokenThatIsAheadOfTheClock) {
    TestCluster cluster(serial_cast());
    port::Request restored = TestNode::put_request("seat", "ann");
    const WallTime token = cluster.at(1).now.wall + seconds(3 * 86'400);
    restored.item.written = token;
    ASSERT_TRUE(cluster.call(2, restored).ok());
    EXPECT_EQ(cluster.get(3, "seat").item.versions.at(0).wall, token);
    ASSERT_TRUE(cluster.put(3, "seat", "bob").ok());
    EXPECT_GT(cluster.get(3, "seat").item.versions.at(0).wall, token);
    restored.item.written = WallTime{token.us * 1000};
    EXPECT_EQ(cluster.call(2, restored).failure.value().error.code, Code::invalid_request) << "nanoseconds";
}

TEST(SerialTable, ALeaderHoldsOnlyAsManyLargeValuesAsItsBudgetAllows) {
    ClusterOptions cast = serial_cast();
    cast.limits.entry_bytes = 100'000;
    cast.limits.large_bytes = 250'000;
    TestCluster cluster(cast);
    const std::vector<std::string> keys{"a", "b", "c", "d", "e", "f"};
    for (const std::string& key : keys) ASSERT_TRUE(cluster.put(1, key, Bytes(90'000, 'a')).ok());
    // The second burst shows that the first one has released the budget.
    for (int burst = 0; burst < 2; ++burst) {
        cluster.hold_back("serial_vote");
        std::vector<port::Ticket> tickets;
        tickets.reserve(keys.size());
        for (const std::string& key : keys)
            tickets.push_back(cluster.at(2).send(TestNode::order_of(port::Call::get, key)));
        cluster.run(milliseconds(10));
        cluster.let_go();
        cluster.run(milliseconds(100));
        std::size_t admitted = 0;
        for (const port::Ticket ticket : tickets) {
            const Answer answer = cluster.at(2).take(ticket).value();
            admitted += answer.ok() ? 1 : 0;
            EXPECT_TRUE(answer.ok() || (answer.failure->error.code == Code::overloaded && answer.failure->retry_safe));
        }
        EXPECT_EQ(admitted, 4u);
    }
}

/// Checks that a read of the seat is refused while no node can send a large entry, and returns `value` afterwards.
void expect_overload_while_queues_are_full(TestCluster& cluster, const Bytes& value) {
    for (const std::uint32_t node : {1u, 2u, 3u}) cluster.at(node).largest_message = 2048;
    const Answer refused = cluster.get(1, "seat");
    ASSERT_TRUE(refused.failure);
    EXPECT_EQ(refused.failure->error.code, Code::overloaded) << refused.value();
    EXPECT_TRUE(refused.failure->retry_safe);
    for (const std::uint32_t node : {1u, 2u, 3u}) cluster.at(node).largest_message = SIZE_MAX;
    EXPECT_TRUE(cluster.get(1, "seat").value() == value);
}

TEST(SerialTable, AnUnreachableReplicaDoesNotHideThatALeaderCannotQueueAnEntry) {
    ClusterOptions cast = serial_cast();
    cast.limits.entry_bytes = 100'000;
    TestCluster cluster(cast);
    const Bytes value(90'000, 'a');
    for (const std::uint32_t node : {1u, 2u}) copy_seat(cluster, unfinished(value, 0, 1), node);
    cluster.at(1).unreachable = cluster.at(2).unreachable = NodeId{3};
    expect_overload_while_queues_are_full(cluster, value);
}

TEST(SerialTable, AReplicaThatCannotQueueItsEntryReportsOverload) {
    ClusterOptions cast = serial_cast();
    cast.limits.entry_bytes = 100'000;
    TestCluster cluster(cast);
    const Bytes value(90'000, 'a');
    for (const std::uint32_t node : {1u, 2u, 3u}) copy_seat(cluster, unfinished(value, 0, node), node);
    expect_overload_while_queues_are_full(cluster, value);
}

TEST(SerialTable, RejectsOtherConsistencyLevelsAndUnsyncedWrites) {
    TestCluster cluster(serial_cast());
    EXPECT_NE(cluster.get(1, "seat", one).value().find("needs a majority of the replicas"), std::string::npos);
    port::Request unsynced = TestNode::put_request("seat", "ann");
    unsynced.sync = Sync::never;
    EXPECT_NE(cluster.call(1, unsynced).value().find("every write is synced"), std::string::npos);
    TestCluster plain(3);
    port::Request create = creating("ann");
    create.only_serial = true;
    EXPECT_EQ(plain.call(1, create).failure.value().error.code, Code::unsupported);
}

}  // namespace
}  // namespace ashlar::test
