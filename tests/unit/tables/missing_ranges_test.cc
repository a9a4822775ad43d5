// Tests ranges whose data a replica lacks: how they are marked and repaired, and what the cluster answers meanwhile.
#include <gtest/gtest.h>

#include "request/versions/dot_counters.h"
#include "tables/missing_ranges.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// Tests MissingRanges on its own. A TestNode supplies the node metadata file and runs the disk writes.
class GapsTest : public testing::Test {
protected:
    void settle() {
        while (!stage_.works.empty()) works_.done(turn_, stage_.run_oldest());
    }
    bool forget(const TokenRange& tokens) {
        bool durable = false;
        gaps_.forget(turn_, {ledger::Gap{{}, {tokens}}},
                     [&](const port::Turn&, const Result<void>& outcome) { durable = outcome.has_value(); });
        EXPECT_FALSE(durable) << "not before it is on the disk";
        settle();
        return durable;
    }
    void filled(std::uint32_t table, const TokenRange& tokens, std::uint32_t times_marked) {
        if (gaps_.needs_owned()) own({TokenRange{}});
        gaps_.filled(turn_, {{TableId{table}, {tokens}}}, times_marked);
        settle();
    }
    /// Makes this node a replica of these tokens in both tables.
    void own(const base::TokenRanges& tokens) {
        const auto held = std::make_shared<const base::TokenRanges>(tokens);
        gaps_.keep_to(turn_, {{tables_[0], held}, {tables_[1], held}});
        settle();
    }
    base::TokenRanges open() const { return changes_.state().gaps; }

    TestNode stage_;
    port::Turn turn_{stage_.now, stage_};
    port::Works works_;
    ledger::Changes changes_{*stage_.ledger, works_};
    tables::MissingRanges gaps_{changes_};
    std::vector<TableId> tables_{TableId{1}, TableId{2}};
};

TEST_F(GapsTest, ADiscardedRangeIsDurablyMarkedAsMissingInAllTables) {
    EXPECT_TRUE(gaps_.complete(TableId{1}, TokenRange{}));
    EXPECT_EQ(gaps_.missing_milli(), 0u);
    ASSERT_TRUE(forget(TokenRange{100, 199}));
    for (TableId table : tables_) {
        EXPECT_FALSE(gaps_.complete(table, Token{100}));
        EXPECT_FALSE(gaps_.complete(table, Token{199}));
        EXPECT_FALSE(gaps_.complete(table, TokenRange{0, 100}));
        EXPECT_TRUE(gaps_.complete(table, TokenRange{0, 99}));
        EXPECT_TRUE(gaps_.complete(table, Token{200}));
    }
    EXPECT_EQ(gaps_.times_marked(), 1u);
    EXPECT_EQ(gaps_.missing_milli(), 1u);
    EXPECT_EQ((*ledger::Ledger::open(stage_.disk))->state().gaps, (base::TokenRanges{TokenRange{100, 199}}));
}

TEST_F(GapsTest, ARangeIsFilledPerTableAndUnmarkedOnceAllTablesHaveIt) {
    ASSERT_TRUE(forget(TokenRange{100, 199}));
    filled(1, TokenRange{0, 149}, 1);
    EXPECT_TRUE(gaps_.complete(TableId{1}, TokenRange{0, 149}));
    EXPECT_TRUE(gaps_.complete(TableId{1}, Token{120}));
    EXPECT_FALSE(gaps_.complete(TableId{1}, Token{150}));
    EXPECT_FALSE(gaps_.complete(TableId{2}, Token{120}));
    EXPECT_EQ(open(), (base::TokenRanges{TokenRange{100, 199}}));
    filled(2, TokenRange{0, 149}, 1);
    EXPECT_EQ(open(), (base::TokenRanges{TokenRange{150, 199}}));
    EXPECT_TRUE(gaps_.complete(TableId{2}, Token{120}));
    filled(1, TokenRange{150, 300}, 1);
    filled(2, TokenRange{150, 300}, 1);
    EXPECT_FALSE(gaps_.any());
}

TEST_F(GapsTest, TheMissingFractionOfTheRingIsAveragedOverTheTables) {
    ASSERT_TRUE(forget(TokenRange{}));
    EXPECT_EQ(gaps_.missing_milli(), 1000u);
    const Token middle = Token{1} << 63;
    filled(1, TokenRange{0, middle - 1}, 1);
    EXPECT_EQ(gaps_.missing_milli(), 750u);
    filled(1, TokenRange{middle, ~Token{0}}, 1);
    EXPECT_EQ(gaps_.missing_milli(), 500u);
    filled(2, TokenRange{0, middle - 1}, 1);
    EXPECT_EQ(gaps_.missing_milli(), 250u);
    ASSERT_TRUE(forget(TokenRange{}));
    EXPECT_EQ(gaps_.missing_milli(), 1000u) << "what was filled before is lost, too";
    for (std::uint32_t table : {1u, 2u}) filled(table, TokenRange{}, 2);
    EXPECT_EQ(gaps_.missing_milli(), 0u);
}

TEST_F(GapsTest, ARepairThatBeganBeforeARangeWasMarkedAsMissingDoesNotClearTheMark) {
    ASSERT_TRUE(forget(TokenRange{100, 199}));
    filled(1, TokenRange{}, 1);
    ASSERT_TRUE(forget(TokenRange{150, 160}));
    EXPECT_TRUE(gaps_.complete(TableId{1}, Token{149})) << "what was filled before stays so";
    EXPECT_FALSE(gaps_.complete(TableId{1}, Token{150}));
    filled(1, TokenRange{}, 1);
    filled(2, TokenRange{}, 1);
    EXPECT_FALSE(gaps_.complete(TableId{1}, Token{150}));
    EXPECT_FALSE(gaps_.complete(TableId{2}, Token{100}));
    // A range whose mark is still being written to disk must also stay missing.
    gaps_.forget(turn_, {ledger::Gap{{}, {TokenRange{100, 100}}}}, [](const port::Turn&, const Result<void>&) {});
    gaps_.filled(turn_, {{TableId{1}, {TokenRange{}}}, {TableId{2}, {TokenRange{}}}}, 2);
    settle();
    EXPECT_TRUE(base::holds_any(open(), TokenRange{100, 100}));
    EXPECT_FALSE(gaps_.complete(TableId{2}, Token{100}));
}

/// The node must retry the failed metadata write, because anti-entropy reports a repaired range only once.
TEST_F(GapsTest, ARepairedRangeIsUnmarkedEvenIfTheMetadataWriteFailsOnce) {
    ASSERT_TRUE(forget(TokenRange{100, 199}));
    filled(1, TokenRange{}, 1);
    stage_.disk.fail_call(stage_.disk.calls() + 1);
    filled(2, TokenRange{}, 1);
    EXPECT_EQ(open(), (base::TokenRanges{TokenRange{100, 199}}));
    EXPECT_TRUE(gaps_.needs_owned()) << "nobody would call keep_to()";
    own({TokenRange{}});
    EXPECT_FALSE(gaps_.any());
}

TEST_F(GapsTest, RangesThatThisNodeDoesNotOwnAreUnmarked) {
    ASSERT_TRUE(forget(TokenRange{}));
    own({TokenRange{0, 9}, TokenRange{20, 29}});
    EXPECT_EQ(open(), (base::TokenRanges{TokenRange{0, 9}, TokenRange{20, 29}}));
}

/// This happens when one table's replication factor is raised, so that this node lacks only that table's data.
TEST_F(GapsTest, ARangeThatIsMissingInOneTableStaysCompleteInTheOthers) {
    changes_.ask(
        turn_,
        [](ledger::State& state) -> Result<void> {
            ledger::open_gap(state, ledger::Gap{{TableId{2}}, {TokenRange{100, 199}}});
            return {};
        },
        [this](const port::Turn&, const Result<void>&) {
            gaps_.note_marked({ledger::Gap{{TableId{2}}, {TokenRange{100, 199}}}});
        });
    settle();
    EXPECT_TRUE(gaps_.complete(TableId{1}, TokenRange{}));
    EXPECT_FALSE(gaps_.complete(TableId{2}, Token{100}));
    EXPECT_TRUE(gaps_.complete(TableId{2}, Token{200}));
    filled(2, TokenRange{0, 149}, 1);
    EXPECT_TRUE(gaps_.complete(TableId{2}, Token{100}));
    EXPECT_EQ(changes_.state().table_gaps, (std::vector{ledger::Gap{{TableId{2}}, {TokenRange{150, 199}}}}));
    filled(2, TokenRange{150, 199}, 1);
    EXPECT_FALSE(gaps_.any());
}

TEST_F(GapsTest, ANodeThatDiscardsARangeTakesANewVectorClockId) {
    request::DotCounters dots(changes_);
    const Actor before = dots.actor(false);
    ASSERT_TRUE(forget(TokenRange{1, 1}));
    EXPECT_LT(before.incarnation, dots.actor(false).incarnation);
    EXPECT_EQ(before.node, dots.actor(true).node);
}

/// If the node wrote under an ID from an old epoch, other nodes could discard its new versions as already replaced.
TEST_F(GapsTest, ANodeWithOutdatedMetadataUsesTheLatestReportedEpochInItsVectorClockId) {
    const auto learn = [this](Epoch epoch, Epoch named_from) {
        changes_.ask(
            turn_,
            [epoch, named_from](ledger::State& state) {
                state.agreed.ring.epoch = epoch;
                state.agreed.named_from = named_from;
                return Result<void>{};
            },
            [](const port::Turn&, const Result<void>&) {});
        settle();
    };
    learn(Epoch{5}, Epoch{3});
    EXPECT_EQ(request::DotCounters(changes_).actor(false).slice, 3u);
    const request::DotCounters dots(changes_, Epoch{9});
    EXPECT_EQ(dots.actor(false).slice, 9u);
    EXPECT_EQ(dots.actor(true).slice, 0u) << "counters per key go on";
    learn(Epoch{9}, Epoch{7});
    EXPECT_EQ(dots.actor(false).slice, 7u);
}

std::uint64_t owed(TestCluster& cluster, std::uint32_t by) {
    std::uint64_t sum = 0;
    for (const auto& [owner, account] : cluster.at(by).node->facts().hints) sum += account.entries;
    return sum;
}

TEST(NodeReplacement, AnEmptyMemberTakesWritesButDoesNotCountForReads) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(1, "old", "value", all).ok());
    const std::uint32_t back = cluster.come_home_empty(3);
    ASSERT_EQ(cluster.at(back).node->ring().epoch.value, 2u);
    EXPECT_EQ(cluster.at(1).node->ring().member(NodeId{3}), nullptr);
    for (std::uint32_t node : {1u, 2u, back}) {
        EXPECT_EQ(cluster.get(node, "old").value(), "value") << node;
        EXPECT_EQ(cluster.get(node, "none").value(), "(none)") << node;
        EXPECT_NE(cluster.strict_get(node, "old", all).value(), "value")
            << "all of them do not answer for it: " << node;
        EXPECT_TRUE(cluster.put(node, "new", "of " + std::to_string(node), all).ok());
    }
    port::Request scan;
    scan.call = port::Call::scan;
    scan.consistency = Consistency{Level::quorum, 0};
    scan.limit = 10;
    Answer page = cluster.call(back, scan);
    ASSERT_TRUE(page.ok()) << page.value();
    EXPECT_EQ(page.items.size(), 2u);
    // With node 1 down, node 2 is the only replica with all data, and one response cannot prove that a key is absent.
    cluster.lose({1});
    EXPECT_FALSE(cluster.strict_get(back, "none").ok());
    EXPECT_FALSE(cluster.strict_get(2, "none").ok());
}

TEST(NodeReplacement, MissingRangesStayMarkedAfterARestart) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(1, "old", "value", all).ok());
    const std::uint32_t back = cluster.come_home_empty(3);
    EXPECT_EQ(cluster.at(back).ledger->state().gaps, base::TokenRanges{TokenRange{}});
    cluster.at(back).restart();
    cluster.run(seconds(3));
    EXPECT_FALSE(cluster.at(back).ledger->state().gaps.empty());
    EXPECT_FALSE(cluster.strict_get(back, "old", all).ok());
    EXPECT_EQ(cluster.get(back, "old").value(), "value");
}

/// A replica that has lost its data may hold an older version than it once acknowledged, so its reads must not count.
TEST(NodeReplacement, AStaleVersionOnARebuildingMemberDoesNotCountForReads) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    ASSERT_TRUE(cluster.put(1, "key", "first", all).ok());
    cluster.isolate(2);
    Answer seen = cluster.get(1, "key");
    const port::Request second = TestNode::order_of(port::Call::put, "key", "second", seen.item.context);
    ASSERT_TRUE(cluster.call(1, second).ok());  // Nodes 1 and 3 store it.
    cluster.silence(1, 2);
    cluster.cut(2, 3, false);
    cluster.cut(1, 2, false);
    cluster.hold_back("push_hint");
    const std::uint32_t back = cluster.come_home_empty(3);
    const EntryKey key{cluster.at(2).partitioner.token("key"), TableId{1}, "key"};
    const Bytes old(cluster.at(2).engine->get(key)->entry());
    ASSERT_FALSE(old.empty());
    Write write{key, old};
    ASSERT_TRUE(cluster.at(back).engine->apply(std::span<const Write>(&write, 1)));
    EXPECT_EQ(cluster.get(2, "key").value(), "second") << "whoever counts knows it";
    cluster.lose({1});
    EXPECT_FALSE(cluster.strict_get(2, "key").ok());
    EXPECT_FALSE(cluster.strict_get(back, "key").ok());
    EXPECT_TRUE(cluster.get(back, "key").item.achieved.degraded);
}

TEST(NodeReplacement, AnEmptyMemberCountsAgainOnceAntiEntropyHasFilledIt) {
    TestCluster cluster(3);
    for (int i = 0; i < 300; ++i) ASSERT_TRUE(cluster.put(1 + i % 3, "key " + std::to_string(i), "value").ok());
    const std::uint32_t back = cluster.come_home_empty(3);
    cluster.run(seconds(60));
    EXPECT_TRUE(cluster.at(back).ledger->state().gaps.empty());
    // Quorum reads now succeed with either of the other nodes down, so the new node must count.
    for (std::uint32_t lost : {1u, 2u}) {
        cluster.lose({lost});
        for (int i = 0; i < 300; i += 7)
            EXPECT_EQ(cluster.get(back, "key " + std::to_string(i)).value(), "value") << i << " without " << lost;
        cluster.bring_back(lost);
    }
}

TEST(NodeReplacement, RangesStayMissingUntilTheyWereComparedWithAllReplicas) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.hold_back_comparisons();
    const std::uint32_t back = cluster.come_home_empty(3);
    cluster.isolate(2);
    cluster.let_go();
    cluster.run(seconds(60));
    EXPECT_FALSE(cluster.at(back).ledger->state().gaps.empty()) << "what only the absent one took is not here";
    cluster.isolate(2, false);
    cluster.cut(2, 3);
    cluster.run(seconds(90));
    EXPECT_TRUE(cluster.at(back).ledger->state().gaps.empty());
}

TEST(NodeReplacement, HintsForAReplacedNodeAreDeliveredToItsReplacement) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    EXPECT_NE(owed(cluster, 1), 0u);
    const std::uint32_t back = cluster.come_home_empty(3);
    cluster.run(seconds(20));
    EXPECT_EQ(owed(cluster, 1), 0u);
    const EntryKey key{cluster.at(2).partitioner.token("key"), TableId{1}, "key"};
    EXPECT_EQ(cluster.at(back).engine->get(key)->state, Found::State::present);
}

TEST(NodeReplacement, AReplacedNodeThatReturnsOwnsNothingAndReportsThat) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    cluster.hold_back("push_hint");
    cluster.lose({2});
    ASSERT_TRUE(cluster.put(3, "key", "value").ok());
    cluster.bring_back(2);
    ASSERT_EQ(owed(cluster, 3), 1u);
    const std::uint32_t back = cluster.come_home_empty(3);
    ASSERT_EQ(cluster.at(1).node->ring().epoch.value, 2u);
    // The replaced node returns with its old disk and its hints.
    cluster.cut(3, back, false);
    cluster.bring_back(3);
    cluster.let_go();
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.at(3).node->ring().epoch.value, 2u);
    EXPECT_NE(cluster.at(3).node->facts().problem.find("empty data directory"), std::string::npos)
        << cluster.at(3).node->facts().problem;
    EXPECT_EQ(cluster.get(3, "key").value(), "value") << "passed on to the owners";
    EXPECT_EQ(owed(cluster, 3), 1u) << "nobody takes what may be older than a removal that is forgotten";
    EXPECT_EQ(cluster.at(1).node->ring().epoch.value, 2u) << "nothing goes back and forth";
}

TEST(Healing, ABadBlockIsDiscardedAfterItsRangeIsMarkedAsMissingAndIsThenRebuilt) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.hold_back_comparisons();
    TestNode& ill = cluster.at(2);
    const Token token = ill.partitioner.token("key");
    ill.engine->unreadable = "key";
    ill.engine->needs_disk = true;
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{token, token}, "flipped"}};
    const std::uint32_t life = ill.ledger->state().life();
    cluster.run(seconds(3));
    ASSERT_EQ(ill.engine->given_up.size(), 1u);
    EXPECT_EQ(ill.ledger->state().gaps, (base::TokenRanges{TokenRange{token, token}}));
    EXPECT_GT(ill.ledger->state().life(), life) << "versions it named may be among what it lost";
    EXPECT_EQ(cluster.get(2, "key").value(), "value") << "the other two answer";
    EXPECT_FALSE(cluster.strict_get(2, "key", all).ok()) << "it has nothing there, and knows that it may be wrong";
    ill.engine->needs_disk = false;
    cluster.let_go();
    cluster.run(seconds(30));
    EXPECT_TRUE(ill.ledger->state().gaps.empty());
    EXPECT_EQ(cluster.get(2, "key", all).value(), "value");
    EXPECT_TRUE(ill.engine->get(EntryKey{token, TableId{1}, "key"})->state == Found::State::present);
}

TEST(Healing, ABadBlockLeavesNoMissingRangesThatOnlyOtherNodesReplicate) {
    TestCluster cluster(4, 2);
    TestNode& ill = cluster.at(2);
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{1, ~Token{0}}, "flipped"}};
    cluster.run(seconds(5));
    ASSERT_EQ(ill.engine->given_up.size(), 1u);
    cluster.run(seconds(60));
    EXPECT_EQ(ill.ledger->state().times_marked, 1u);
    EXPECT_TRUE(ill.ledger->state().gaps.empty());
}

TEST(Healing, APostponedDiscardUsesNoMoreWriterIdsUntilTheDiskRecovers) {
    enum class Fault { full, stopped, failing_sync };
    for (const Fault fault : {Fault::full, Fault::stopped, Fault::failing_sync}) {
        SCOPED_TRACE(static_cast<int>(fault));
        TestCluster cluster(3);
        TestNode& ill = cluster.at(2);
        EngineHealth& health = ill.engine->reported_health.emplace();
        health.is_disk_full = fault == Fault::full;
        health.is_stopped = fault == Fault::stopped;
        if (fault == Fault::failing_sync) ill.engine->fail_sync = Error{Code::no_space, "the disk is full"};
        ASSERT_TRUE(cluster.put(1, "key", "value").ok());
        ill.engine->refuse_discards = Error{Code::overloaded, "not yet"};
        ill.engine->bad = {BadBlock{"file", 7, TokenRange{1, ~Token{0}}, "flipped"}};
        const auto incarnation = ill.ledger->state().incarnation;
        cluster.run(seconds(60));
        EXPECT_EQ(ill.ledger->state().incarnation, incarnation + 1);

        health = {};
        ill.engine->fail_sync.reset();
        ill.engine->refuse_discards.reset();
        cluster.run(seconds(15));
        EXPECT_EQ(ill.engine->given_up.size(), 1u);
    }
}

TEST(Healing, ABadBlockIsKeptIfItsDataHasNoOtherCopy) {
    TestCluster alone(1, 1), single(3, 1), hints(3);
    for (TestCluster* cluster : {&alone, &single, &hints}) {
        TestNode& ill = cluster->at(1);
        const TokenRange tokens = cluster == &hints ? TokenRange{0, 5} : TokenRange{1, ~Token{0}};
        if (cluster == &hints) {
            cluster->lose({3});
            ASSERT_TRUE(cluster->put(1, "key", "value").ok());
        }
        ill.engine->bad = {BadBlock{"file", 7, tokens, "flipped"}};
        cluster->run(seconds(3));
        EXPECT_TRUE(ill.engine->given_up.empty());
        EXPECT_TRUE(ill.ledger->state().gaps.empty());
        EXPECT_NE(ill.node->facts().problem.find("cannot be repaired"), std::string::npos) << ill.node->facts().problem;
    }
}

TEST(Healing, ABadBlockIsKeptUntilAnotherReplicaIsUp) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.lose({2, 3});
    TestNode& ill = cluster.at(1);
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{1, ~Token{0}}, "Input/output error"}};
    cluster.run(seconds(60));
    EXPECT_TRUE(ill.engine->given_up.empty());
    EXPECT_NE(ill.node->facts().problem.find("may be the last copy"), std::string::npos) << ill.node->facts().problem;
    EXPECT_FALSE(ill.node->facts().needs_new_disk);
    cluster.bring_back(2);
    cluster.run(seconds(15));
    EXPECT_EQ(ill.engine->given_up.size(), 1u);
}

TEST(Healing, ABadBlockIsKeptWhileTheOnlyOtherReplicaIsBeingRebuilt) {
    TestCluster cluster(2, 2);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.hold_back_comparisons();
    for (const int node : {1, 2}) {
        cluster.at(node).engine->bad = {BadBlock{"file", 7, TokenRange{1, ~Token{0}}, "Input/output error"}};
        cluster.run(seconds(15));
    }
    EXPECT_EQ(cluster.at(1).engine->given_up.size(), 1u);
    EXPECT_TRUE(cluster.at(2).engine->given_up.empty());
    cluster.let_go();
    cluster.run(seconds(60));
    EXPECT_EQ(cluster.at(2).engine->given_up.size(), 1u);
}

TEST(Healing, AnUnreplicatedTablePreventsDiscardingABadBlockOnlyIfItHasDataOnTheNode) {
    for (const bool is_used : {false, true}) {
        TestCluster cluster(3);
        TestNode& ill = cluster.at(1);
        port::CreateTable wanted = new_table("scratch");
        wanted.table.replication.replicas = 1;
        port::AdminRequest request{wanted};
        request.deadline = ill.now.steady + seconds(10);
        const port::Ticket ticket = ill.ask(request);
        cluster.run(seconds(2));
        const auto made = ill.take(ticket);
        ASSERT_TRUE(made && made->table);
        if (!is_used) ill.engine->unused = made->table->id;
        ill.engine->bad = {BadBlock{"file", 7, TokenRange{1, ~Token{0}}, "flipped"}};
        cluster.run(seconds(60));
        const std::string problem = ill.node->facts().problem;
        EXPECT_EQ(ill.engine->given_up.size(), is_used ? 0u : 1u) << problem;
        EXPECT_TRUE(ill.ledger->state().gaps.empty());
        EXPECT_EQ(problem.find("no other node has a replica of table scratch") != std::string::npos, is_used)
            << problem;
    }
}

TableId create_unreplicated_table(TestCluster& cluster) {
    port::CreateTable wanted = new_table("scratch");
    wanted.table.replication.replicas = 1;
    const port::Ticket ticket = cluster.at(1).ask({wanted, cluster.at(1).now.steady + seconds(10)});
    cluster.run(seconds(2));
    return cluster.at(1).take(ticket).value().table.value().id;
}

TEST(Healing, ABlockOfOneTableAffectsNeitherOtherTablesNorHints) {
    TestCluster cluster(3);
    create_unreplicated_table(cluster);
    TestNode& ill = cluster.at(1);
    port::Request put = TestNode::put_request("other", "value");
    port::Request get = TestNode::order_of(port::Call::get, "other");
    put.table = get.table = "scratch";
    ASSERT_TRUE(cluster.call(1, put).ok());
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "hinted", "value").ok());
    cluster.hold_back_comparisons();
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{}, "flipped"}};
    ill.engine->bad_table = TableId{1};
    cluster.run(seconds(3));
    ASSERT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
    EXPECT_EQ(ill.node->facts().problem, "") << "no hint is suspected to be lost";
    EXPECT_TRUE(ill.ledger->state().gaps.empty());
    EXPECT_EQ(ill.ledger->state().table_gaps, (std::vector{ledger::Gap{{TableId{1}}, {TokenRange{}}}}));
    EXPECT_EQ(cluster.call(1, get).value(), "value");
    EXPECT_FALSE(cluster.strict_get(1, "key").ok()) << "only node 2 has complete data";
    cluster.let_go();
    cluster.bring_back(3);
    cluster.run(seconds(60));
    EXPECT_TRUE(ill.ledger->state().table_gaps.empty());
    EXPECT_EQ(cluster.get(1, "key", all).value(), "value");
}

TEST(Healing, TheStatusNamesTheTableOfABlockForAsLongAsTheEngineListsIt) {
    TestCluster cluster(3);
    TestNode& ill = cluster.at(1);
    ill.engine->bad_table = create_unreplicated_table(cluster);
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{}, "flipped"}};
    cluster.run(seconds(3));
    EXPECT_TRUE(ill.engine->given_up.empty());
    EXPECT_TRUE(ill.node->facts().problem.starts_with("a damaged block of table scratch in file"));
    EXPECT_TRUE(ill.node->facts().needs_new_disk);
    ill.engine->bad.clear();
    cluster.run(seconds(2));
    EXPECT_EQ(ill.node->facts().problem, "");
    EXPECT_FALSE(ill.node->facts().needs_new_disk);
}

TEST(Healing, ABlockOfTheHintTableWaitsForHintsButNeedsNoOtherReplica) {
    for (const std::uint32_t nodes : {1u, 3u}) {
        TestCluster cluster(nodes, nodes);
        TestNode& ill = cluster.at(1);
        if (nodes == 3) cluster.lose({3});
        ASSERT_TRUE(cluster.put(1, "key", "value").ok());
        cluster.hold_back_comparisons();
        ill.engine->bad = {BadBlock{"file", 7, TokenRange{}, "flipped"}};
        ill.engine->bad_table = tables::hint_table;
        cluster.run(seconds(3));
        EXPECT_EQ(ill.engine->given_up.empty(), nodes == 3);
        if (nodes == 3) cluster.bring_back(3);
        cluster.run(seconds(15));
        EXPECT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
        EXPECT_TRUE(ledger::gaps_of(ill.ledger->state()).empty());
        EXPECT_EQ(cluster.get(1, "key", all).value(), "value");
    }
}

TEST(Healing, ABadBlockInTheHintRangeIsDiscardedIfNoHintIsPending) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    TestNode& ill = cluster.at(1);
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{0, 5}, "flipped"}};
    cluster.run(seconds(3));
    EXPECT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
}

TEST(Healing, AFileThatTheEngineCannotRewriteIsReported) {
    TestCluster cluster(3);
    TestNode& ill = cluster.at(1);
    ill.engine->worn = {BadBlock{"log-7", 0, TokenRange{}, "", true}};
    cluster.run(seconds(3));
    EXPECT_EQ(ill.node->facts().problem, "log-7 is damaged on the disk and is being rewritten");
    ill.engine->worn[0].detail = "no room";
    cluster.run(seconds(3));
    EXPECT_NE(ill.node->facts().problem.find("no room"), std::string::npos) << ill.node->facts().problem;
}

TEST(Healing, AProblemThatHealsItselfDoesNotHideOneThatNeedsTheOperator) {
    ClusterOptions cast{3};
    cast.limits.hint_bytes = 0;  // All hints are dropped.
    TestCluster cluster(cast);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.at(1).engine->worn = {BadBlock{"log-7", 0, TokenRange{}, "no room", true}};
    cluster.run(seconds(3));
    const std::string problem = cluster.at(1).node->facts().problem;
    EXPECT_NE(problem.find("has missed writes"), std::string::npos) << problem;
    EXPECT_NE(problem.find("cannot be rewritten"), std::string::npos) << problem;
}

TEST(Healing, TheRecordOfDroppedHintsSurvivesTheLossOfItsBlock) {
    ClusterOptions cast{3};
    cast.limits.hint_bytes = 0;  // All hints are dropped.
    TestCluster cluster(cast);
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    TestNode& ill = cluster.at(1);
    ill.engine->bad = {BadBlock{"file", 7, TokenRange{0, 5}, "flipped"}};
    cluster.run(seconds(3));
    EXPECT_EQ(ill.engine->given_up.size(), 1u) << ill.node->facts().problem;
    ill.restart();
    cluster.run(seconds(3));
    EXPECT_NE(ill.node->facts().problem.find("has missed writes"), std::string::npos) << ill.node->facts().problem;
}

}  // namespace
}  // namespace ashlar::test
