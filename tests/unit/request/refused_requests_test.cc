// Tests that the status lists exactly the consistency levels at which requests would fail.
#include <gtest/gtest.h>

#include <map>

#include "kit/text.h"
#include "server/inspect/refused_requests.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Levels = std::vector<Level>;

TEST(LevelAvailability, NothingIsRefusedWhileAllNodesAreUp) {
    TestCluster cluster(3);
    EXPECT_EQ(cluster.at(1).refused(), server::RefusedRequests{});
}

TEST(LevelAvailability, TheLevelsAndTablesThatFailWithNodesDownAreListed) {
    TestCluster cluster(3);
    cluster.lose({3});
    server::RefusedRequests refused = cluster.at(1).refused();
    EXPECT_EQ(refused.reads, Levels{Level::all});
    EXPECT_EQ(refused.writes, Levels{Level::all});
    EXPECT_TRUE(refused.tables.empty());
    EXPECT_FALSE(cluster.put(1, "key", "value", all).ok());
    EXPECT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.lose({2});
    refused = cluster.at(1).refused();
    EXPECT_EQ(refused.reads, (Levels{Level::quorum, Level::all}));
    EXPECT_EQ(refused.tables, std::vector<std::string>{"default"});
    EXPECT_FALSE(cluster.put(1, "key", "value").ok());
    EXPECT_TRUE(cluster.put(1, "key", "value", one).ok());
}

TEST(LevelAvailability, AKeyWithOneReplicaLeftIsDegradedAndOneWithNoneIsOnlyWritable) {
    const std::vector<std::string> table{"default"};
    TestCluster cluster(6);
    cluster.lose({2, 3});
    server::RefusedRequests refused = cluster.at(4).refused();
    EXPECT_TRUE(refused.reads.empty() && refused.writes.empty() && refused.tables.empty());
    EXPECT_EQ(refused.degraded_reads, (Levels{Level::quorum, Level::all}));
    EXPECT_EQ(refused.degraded_tables, table);
    EXPECT_TRUE(cluster.get(4, "key", all).item.achieved.degraded);

    cluster.lose({1});
    refused = cluster.at(4).refused();
    EXPECT_EQ(refused.reads, (Levels{Level::one, Level::quorum, Level::all}));
    EXPECT_TRUE(refused.writes.empty() && refused.degraded_reads.empty() && refused.degraded_tables.empty());
    EXPECT_EQ(refused.tables, table);
    EXPECT_EQ(refused.writable_tables, table);
}

/// Fails every combination of nodes other than the coordinator, and compares the status with real requests.
void expect_status_to_match_requests(const ClusterOptions& options, const kit::SettingTexts& settings) {
    const std::uint32_t nodes = options.nodes * options.datacentres;
    for (std::uint32_t down = 0; down < 1u << (nodes - 1); ++down) {
        TestCluster cluster(options);
        const port::Ticket ticket = cluster.at(1).ask({port::AlterTable{"default", settings}});
        cluster.run(seconds(1));
        ASSERT_TRUE(cluster.at(1).take(ticket).value().ok());
        for (std::uint32_t node = 1; node < nodes; ++node)
            if ((down >> (node - 1) & 1) != 0) cluster.lose({node});
        bool reads = true, writes = true, degraded = false;
        for (int key = 0; key < 40; ++key) {
            const Answer read = cluster.get(nodes, kit::text("read ", key));
            reads = reads && read.ok();
            degraded = degraded || read.item.achieved.degraded;
            writes = writes && cluster.put(nodes, kit::text("written ", key), "value").ok();
        }
        const server::RefusedRequests refused = cluster.at(nodes).refused();
        EXPECT_EQ(refused.tables.empty(), reads && writes) << down;
        EXPECT_EQ(!refused.writable_tables.empty(), !reads && writes) << down;
        EXPECT_EQ(!refused.degraded_tables.empty(), reads && writes && degraded) << down;
    }
}

TEST(LevelAvailability, TheStatusMatchesRequestsWhicheverNodesAreDown) {
    ClusterOptions options{5};
    expect_status_to_match_requests(options, {{"read", "quorum"}});
    expect_status_to_match_requests(options, {{"read", "all"}, {"write", "one"}});
    expect_status_to_match_requests(options, {{"read", "one"}, {"write", "all"}, {"owners-only", "true"}});
    options.by_claims = true;
    expect_status_to_match_requests(options, {{"read", "quorum"}});
}

TEST(LevelAvailability, TheStatusMatchesRequestsAtLocalLevels) {
    const ClusterOptions options{3, 2, "dotted_version_vector", 2};
    expect_status_to_match_requests(options, {{"read", "local_quorum"}, {"write", "local_quorum"}});
    expect_status_to_match_requests(options, {{"read", "local_one"}, {"write", "one"}});
}

TEST(LevelAvailability, ReadsThatNeedANodeWhichIsRebuildingAreDegraded) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    const std::uint32_t back = cluster.come_home_empty(3);
    cluster.run(seconds(4));
    for (std::uint32_t node : {1u, back}) {
        const server::RefusedRequests refused = cluster.at(node).refused();
        EXPECT_EQ(refused.degraded_reads, Levels{Level::all}) << node;
        EXPECT_TRUE(refused.reads.empty() && refused.writes.empty()) << node;
    }
    EXPECT_TRUE(cluster.get(1, "key", all).item.achieved.degraded);
}

TEST(LevelAvailability, ANodeWithAFullDiskDoesNotCountForWrites) {
    TestCluster cluster(3);
    for (std::uint32_t node : {2u, 3u}) cluster.at(node).engine->refuse_writes = fail(Code::no_space, "full");
    cluster.run(seconds(4));
    const server::RefusedRequests refused = cluster.at(1).refused();
    EXPECT_TRUE(refused.reads.empty());
    EXPECT_EQ(refused.writes, (Levels{Level::quorum, Level::all}));
    EXPECT_EQ(refused.tables, std::vector<std::string>{"default"});
}

/// Returns a catalogue in which all partitions are moving from nodes 1-3 to nodes 4-6, and the move is at `stage`.
tables::Catalogue moving(const Replicator& replicator, port::MoveStage stage) {
    ledger::Agreed agreed;
    const auto ring_of = [](std::uint64_t first, Epoch epoch) {
        std::vector<Member> members;
        for (std::uint64_t node = first; node < first + 3; ++node)
            members.push_back(Member{NodeId{node}, "dc1", "rack1", 1});
        PlanRequest request;
        request.members = members;
        Ring ring = *EightClaims().plan(request);
        ring.epoch = epoch;
        return ring;
    };
    agreed.ring = ring_of(4, Epoch{3});
    agreed.move.former = {port::FormerRing{ring_of(1, Epoch{1}), {}}};
    agreed.move.spans = {port::RingSpan{0, 0, stage, Epoch{3}}};
    port::Table table;
    table.id = TableId{1};
    table.name = "default";
    agreed.tables.push_back(table);
    tables::Catalogue out(replicator, {}, ring::Seat{NodeId{1}, "dc1"});
    out.replace(agreed);
    return out;
}

struct SomeDown final : tables::Health {
    PeerState state(NodeId node) const override {
        return down.contains(node.value) ? PeerState::down : PeerState::alive;
    }
    std::set<std::uint64_t> down;
};

TEST(LevelAvailability, NothingIsRefusedWhileAllPartitionsMoveToOtherNodes) {
    const FirstMembers replicator;
    for (const port::MoveStage stage : {port::MoveStage::stable, port::MoveStage::joint, port::MoveStage::switched}) {
        tables::Catalogue catalogue = moving(replicator, stage);
        EXPECT_EQ(server::refused_now(catalogue, SomeDown{}), server::RefusedRequests{}) << static_cast<int>(stage);
    }
}

TEST(LevelAvailability, WhileAPartitionMovesWritesNeedOldAndNewReplicasButReadsOnlyOneSet) {
    const FirstMembers replicator;
    SomeDown former, next;
    former.down = {2, 3};
    next.down = {5, 6};
    const Levels two{Level::quorum, Level::all};
    tables::Catalogue joint = moving(replicator, port::MoveStage::joint);
    EXPECT_EQ(server::refused_now(joint, former).reads, two);
    EXPECT_EQ(server::refused_now(joint, next).reads, Levels{});
    tables::Catalogue switched = moving(replicator, port::MoveStage::switched);
    EXPECT_EQ(server::refused_now(switched, former).reads, Levels{});
    EXPECT_EQ(server::refused_now(switched, next).reads, two);
    // Writes need a quorum in both rings.
    for (tables::Catalogue* catalogue : {&joint, &switched})
        for (const SomeDown& health : {former, next}) EXPECT_EQ(server::refused_now(*catalogue, health).writes, two);
}

}  // namespace
}  // namespace ashlar::test
