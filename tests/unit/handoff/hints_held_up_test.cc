// Hinted handoff when the stored hints, or the entries that they refer to, cannot be read or updated.
#include <gtest/gtest.h>

#include <algorithm>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

TEST(HintsHeldUp, OneUnreadableEntryDoesNotDelayTheOtherHints) {
    TestCluster cluster(3);
    cluster.lose({3});
    for (int i = 0; i < 5; ++i) cluster.put(1, "key-" + std::to_string(i), "value");
    cluster.run(seconds(1));
    ASSERT_EQ(owed(cluster, 1, 3), 5u);
    cluster.at(1).engine->unreadable = "key-2";
    cluster.bring_back(3);
    cluster.run(seconds(15));
    EXPECT_EQ(owed(cluster, 1, 3), 1u);
    EXPECT_EQ(held(cluster, 3, "key-4"), "value");
    cluster.at(1).engine->unreadable.reset();
    cluster.run(seconds(15));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(held(cluster, 3, "key-2"), "value");
}

TEST(HintsHeldUp, HintsThatCouldNotBeCountedAtStartupAreStillDelivered) {
    TestCluster cluster(3);
    cluster.lose({3});
    for (int i = 0; i < 5; ++i) cluster.put(1, "key-" + std::to_string(i), "value");
    cluster.run(seconds(1));
    ASSERT_EQ(owed(cluster, 1, 3), 5u);
    cluster.at(1).engine->fail_reads = fail(Code::io, "the disk did not answer");
    cluster.at(1).restart();
    cluster.run(seconds(1));
    cluster.at(1).engine->fail_reads.reset();
    EXPECT_EQ(owed(cluster, 1, 3), 0u) << "it does not know";
    cluster.bring_back(3);
    cluster.run(seconds(10));
    EXPECT_EQ(held(cluster, 3, "key-4"), "value") << "nothing was written for it since";
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
}

TEST(HintsHeldUp, AnAcknowledgedHintIsNotResentWhileTheDiskCannotRecordItsDelivery) {
    TestCluster cluster(3);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.run(seconds(1));
    cluster.at(1).engine->refuse_writes = fail(Code::overloaded, "full");
    cluster.bring_back(3);
    EXPECT_EQ(held(cluster, 3, "key"), "value");
    EXPECT_EQ(owed(cluster, 1, 3), 1u);
    EXPECT_EQ(cluster.said("push_hint"), 1u) << "each time would be a write more there";
    cluster.at(1).engine->refuse_writes.reset();
    cluster.run(seconds(1));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(cluster.said("push_hint"), 1u);
}

/// Hints are still sent to a suspect replica. Those that it never received must be sent again as soon as it is back.
TEST(HintsHeldUp, HintsAreResentAsSoonAsTheirReplicaIsNoLongerSuspect) {
    TestCluster cluster(3);
    cluster.isolate(3);
    cluster.tell(3, PeerState::suspect);
    cluster.run(seconds(2));
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.isolate(3);  // Isolate node 3 again, to fail the messages that were sent to it since.
    cluster.run(milliseconds(100));
    ASSERT_EQ(owed(cluster, 1, 3), 1u);
    cluster.isolate(3, false);
    cluster.tell(3, PeerState::alive);
    cluster.run(milliseconds(1500));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(held(cluster, 3, "key"), "value");
}

TEST(HintsHeldUp, HintsAreResentAtOnceIfTheirReplicaRestartsWithoutBeingMarkedDown) {
    TestCluster cluster(3);
    cluster.isolate(3);
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.isolate(3);  // Isolate node 3 again, to fail the messages that were sent to it since.
    cluster.run(milliseconds(100));
    ASSERT_EQ(owed(cluster, 1, 3), 1u);
    cluster.at(3).restart();
    cluster.isolate(3, false);
    cluster.run(milliseconds(1500));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
}

TEST(HintsHeldUp, UnreadableHintsAreShownInTheStatusAndLoggedOnce) {
    TestCluster cluster(3);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.run(seconds(1));
    ASSERT_EQ(owed(cluster, 1, 3), 1u);
    cluster.at(1).engine->fail_reads = fail(Code::corrupt, "block checksum mismatch");
    cluster.bring_back(3);
    cluster.run(seconds(10));
    EXPECT_NE(cluster.at(1).node->facts().problem.find("cannot read the stored hints"), std::string::npos)
        << cluster.at(1).node->facts().problem;
    const auto lines = cluster.at(1).host->log().lines();
    const auto told = std::count_if(lines.begin(), lines.end(), [](const auto& line) {
        return line.second.find("cannot read the stored hints") != std::string::npos;
    });
    EXPECT_EQ(told, 1) << "once, not at each try";
    cluster.at(1).engine->fail_reads.reset();
    cluster.run(seconds(10));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_EQ(cluster.at(1).node->facts().problem, "");
}

/// Two of the five hints are in the damaged block. After a restart, the node counts only the three that it can read.
TEST(HintsHeldUp, ADamagedBlockOfHintsIsDiscardedAfterTheOtherHintsAreDelivered) {
    for (const bool is_restarted : {false, true}) {
        TestCluster cluster(3);
        cluster.lose({3});
        for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster.put(1, "key-" + std::to_string(i), "value").ok());
        cluster.run(seconds(1));
        TestNode& ill = cluster.at(1);
        ill.engine->rotten_hints = 2;
        ill.engine->bad = {BadBlock{"file", 7, TokenRange{0, 0}, "flipped"}};
        cluster.hold_back_comparisons();
        if (is_restarted) ill.restart();
        cluster.run(seconds(12));
        EXPECT_EQ(owed(cluster, 1, 3), is_restarted ? 3u : 5u);
        EXPECT_TRUE(ill.engine->given_up.empty()) << "three can be paid still";
        cluster.bring_back(3);
        cluster.run(seconds(5));
        int arrived = 0;
        for (int i = 0; i < 5; ++i) arrived += held(cluster, 3, "key-" + std::to_string(i)) == "value" ? 1 : 0;
        EXPECT_EQ(arrived, 3) << ill.node->facts().problem;
        cluster.run(seconds(20));
        EXPECT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
        EXPECT_NE(ill.node->facts().problem.find("has missed writes"), std::string::npos) << ill.node->facts().problem;
        cluster.let_go();
        cluster.run(seconds(60));
        for (int i = 0; i < 5; ++i) EXPECT_EQ(held(cluster, 3, "key-" + std::to_string(i)), "value");
        EXPECT_EQ(ill.node->facts().problem, "");
    }
}

/// A small SSTable consists of a single block, which can hold both hints and the entries that they refer to.
TEST(HintsHeldUp, ADamagedBlockIsDiscardedEvenIfAHintRefersToAnEntryInIt) {
    TestCluster cluster(3);
    cluster.lose({3});
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster.put(1, "key-" + std::to_string(i), "value").ok());
    TestNode& ill = cluster.at(1);
    ill.engine->unreadable = "key-2";
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{}, "flipped"}};
    cluster.run(seconds(12));
    EXPECT_TRUE(ill.engine->given_up.empty()) << "four can be paid still";
    cluster.bring_back(3);
    cluster.run(seconds(60));
    EXPECT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
    for (int i = 0; i < 5; ++i) EXPECT_EQ(held(cluster, 3, "key-" + std::to_string(i)), "value");
    EXPECT_EQ(ill.node->facts().problem, "");
}

TEST(HintsHeldUp, HintsInADamagedBlockAreReportedEvenIfNoOtherHintIsPending) {
    TestCluster cluster(3);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.run(seconds(1));
    TestNode& ill = cluster.at(1);
    ill.engine->rotten_hints = 1;
    ill.restart();
    cluster.run(seconds(5));
    EXPECT_EQ(owed(cluster, 1, 3), 0u);
    EXPECT_NE(ill.node->facts().problem.find("the count of pending hints may be too low"), std::string::npos)
        << ill.node->facts().problem;
}

TEST(HintsHeldUp, TheStatusReportsADamagedBlockAndMissedWritesTogether) {
    port::Limits limits;
    limits.hint_bytes = 100;
    TestCluster cluster(ClusterOptions{3, 3, "dotted_version_vector", 1, limits});
    cluster.lose({3});
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(cluster.put(1, key, Bytes(30, 'x')).ok());
    cluster.at(1).engine->bad = {BadBlock{"file", 7, TokenRange{0, 5}, "flipped"}};
    cluster.run(seconds(3));
    const std::string problem = cluster.at(1).node->facts().problem;
    EXPECT_NE(problem.find("has missed writes"), std::string::npos) << problem;
    EXPECT_NE(problem.find("cannot be repaired: it may contain hints"), std::string::npos) << problem;
}

/// If the queues were kept, every node that ever joined would add to the cost of each iteration of the event loop.
TEST(HintsHeldUp, TheHintQueuesOfNodesThatHaveLeftAreRemoved) {
    TestNode stage;
    port::Turn turn{stage.now, stage};
    port::Works works;
    const auto settle = [&] {
        while (!stage.works.empty()) works.done(turn, stage.run_oldest());
    };
    member::Members known(stage.detector, stage.host->random(), stage.host->log(), stage.host->meter(), {}, {});
    tables::Catalogue catalogue(*stage.replicator, {}, ring::Seat{NodeId{1}, "dc1"});
    const auto serve_with = [&](std::uint64_t second) {
        const std::vector<Member> members{{NodeId{1}, "dc1", "rack1", 1}, {NodeId{second}, "dc1", "rack1", 1}};
        PlanRequest request;
        request.members = members;
        Ring ring = *EightClaims().plan(request);
        ring.epoch = Epoch{second};
        catalogue.replace({}, std::make_shared<const Ring>(std::move(ring)));
    };
    const port::Limits limits;
    handoff::Hints hints(*stage.engine, works, known, catalogue, limits, stage.host->log(), stage.host->meter(), 1);
    for (std::uint64_t node = 2; node < 12; ++node) {
        serve_with(node);
        hints.store(NodeId{node}, EntryKey{node, TableId{1}, "key"}, "entry", false);
        for (int i = 0; i < 5; ++i) {
            hints.pump(turn);
            settle();
            stage.pass(seconds(5));
        }
        EXPECT_LE(hints.known_owners(), 3u) << node;
    }
}

}  // namespace
}  // namespace ashlar::test
