// Tests that violating each kind of invariant aborts the process with its own message, while a similar legal action
// passes.
#include "kit/invariant.h"

#include <gtest/gtest.h>

#include "base/forwarding_engine.h"
#include "features/serial/promises.h"
#include "log_writer.h"
#include "request/coordinator/operation/operation.h"
#include "request/replica/local_replica.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

using request::Stage;

TEST(InvariantDeathTest, AViolationPrintsTheInvariantAndTheCallersLine) {
    kit::invariant(true, "water is wet");
    const std::string place = "invariant_test.cc:" + std::to_string(__LINE__ + 1);
    EXPECT_DEATH(kit::invariant(false, "water is wet"), "invariant violated: water is wet .*" + place);
}

TEST(InvariantDeathTest, UsingAFreedSlotAborts) {
    base::Slab<request::Operation> slab;
    const base::SlotId id = slab.take();
    EXPECT_EQ(&slab.at(id), slab.find(id));
    slab.give_back(id);
    ASSERT_EQ(slab.take().index, id.index);
    EXPECT_DEATH(slab.at(id), "a slot is not used after it was freed .*invariant_test.cc");
}

TEST(InvariantDeathTest, EnteringAnOperationsStagesOutOfOrderAborts) {
    request::Operation op;
    EXPECT_DEATH(op.enter(Stage::completing), "passes through its stages in order");
    for (const Stage next : {Stage::reading, Stage::deciding, Stage::looking_up, Stage::writing, Stage::completing})
        op.enter(next);
    EXPECT_DEATH(op.enter(Stage::writing), "passes through its stages in order");
    op.clear();
    EXPECT_EQ(op.stage(), Stage::admitted);
}

TEST(InvariantDeathTest, CountingAResponseTwiceInAQuorumAborts) {
    auto needs = std::make_shared<ring::Needs>();
    needs->groups = {Need{"", 2, 3, false}};
    request::Quorum quorum;
    quorum.init(needs, 3, Epoch{1}, false);
    const request::Quorum::Answer yes{true, true, true, false, {}};
    quorum.ask({}, false);
    quorum.add(yes);
    EXPECT_DEATH(quorum.add(yes), "no more responses than it has sent requests");
    EXPECT_DEATH(quorum.admit(yes), "counts each response at most once");
}

class LedgerDeathTest : public testing::Test {
protected:
    LedgerDeathTest() {
        state.agreed.ring.epoch = Epoch{5};
        state.vote.epoch = Epoch{6};
        state.vote.promised = wire::Ballot{7, state.node};
        state.round_lease = state.counter_used = state.counter_lease = 1'000'000'000;
        state.incarnation = 9;
        EXPECT_TRUE(store());
    }
    bool store() { return node.ledger->store_now(state).has_value(); }

    TestNode node;
    ledger::State state = node.ledger->state();
};

TEST_F(LedgerDeathTest, StoringALowerEpochAborts) {
    state.agreed.ring.epoch = Epoch{4};
    EXPECT_DEATH(store(), "changes only with a higher epoch");
}

TEST_F(LedgerDeathTest, ChangingTheClusterMetadataWithoutANewEpochAborts) {
    state.agreed.tables.front().read_only = true;
    EXPECT_DEATH(store(), "changes only with a higher epoch");
    state.agreed.ring.epoch = Epoch{6};
    EXPECT_TRUE(store());
}

TEST_F(LedgerDeathTest, LoweringThePromisedBallotWithinAnEpochAborts) {
    state.vote.promised.round = 6;
    EXPECT_DEATH(store(), "the ballot promised for an epoch never falls");
    state.vote.epoch = Epoch{7};
    EXPECT_TRUE(store());
}

TEST_F(LedgerDeathTest, LoweringTheReservedBallotsOfSerialTablesAborts) {
    --state.round_lease;
    EXPECT_DEATH(store(), "the lease on serial ballots never falls");
}

TEST_F(LedgerDeathTest, LoweringTheVersionCounterOrTheIncarnationAborts) {
    --state.counter_used;
    EXPECT_DEATH(store(), "incarnation and version counter never fall");
    ++state.counter_used;
    --state.incarnation;
    EXPECT_DEATH(store(), "incarnation and version counter never fall");
}

TEST_F(LedgerDeathTest, AMetadataFileWithImpossibleCountersNeverAbortsTheNode) {
    state.counter_lease = 1;
    state.clean = false;
    ASSERT_TRUE(store());
    node.restart();
    EXPECT_GE(node.ledger->state().counter_used, state.counter_used);
    state.incarnation = ~std::uint32_t{0};
    EXPECT_FALSE(ledger::decode(ledger::encode(state)));
}

TEST_F(LedgerDeathTest, LeadingASerialTableInAnEarlierEpochAborts) {
    port::Works works;
    ledger::Changes changes(*node.ledger, works);
    tables::MissingRanges missing(changes);
    tables::Catalogue catalogue(*node.replicator, {}, {});
    const port::Limits limits;
    serial::SerialPromises promises(changes, catalogue, missing, limits, node.host->meter(), {}, {});
    catalogue.replace(state.agreed);
    EXPECT_EQ(promises.ballot_to_lead(TableId{1}, 0).term, Epoch{5});
    state.agreed.ring.epoch = Epoch{4};
    catalogue.replace(state.agreed);
    EXPECT_DEATH(promises.ballot_to_lead(TableId{1}, 0), "the term of serial tables never falls");
}

std::shared_ptr<const Ring> ring_cut_at(std::initializer_list<Token> firsts) {
    Ring ring{Epoch{1}, {Member{NodeId{1}, "dc1", "rack1"}, Member{NodeId{2}, "dc1", "rack1"}}, {}};
    for (const Token first : firsts) ring.claims.push_back(Claim{first, NodeId{1}});
    return std::make_shared<const Ring>(std::move(ring));
}

TEST(InvariantDeathTest, ARingThatDoesNotCoverEveryTokenExactlyOnceAborts) {
    EXPECT_EQ(ring::Topology(ring_cut_at({0, 10}), "").ring()->claims.size(), 2u);
    EXPECT_DEATH(ring::Topology(ring_cut_at({1, 10}), ""), "partitions of a ring cover every token exactly once");
    EXPECT_DEATH(ring::Topology(ring_cut_at({0, 10, 10}), ""), "partitions of a ring cover every token exactly once");
    const auto whole = ring_cut_at({0});
    port::RingMove move;
    move.spans.push_back(port::RingSpan{10, 0, port::MoveStage::stable, Epoch{1}});
    EXPECT_DEATH(ring::Topology(*whole, whole->members, move, ""), "spans of a rebalancing cover every token");
}

TEST(InvariantDeathTest, AnInvalidRingFromAnotherNodeFailsToDecodeInsteadOfAborting) {
    ledger::Agreed agreed;
    agreed.ring = *ring_cut_at({0, 10});
    EXPECT_TRUE(ledger::decode_agreed(ledger::encode_agreed(agreed)));
    for (const auto& bad : {ring_cut_at({1, 10}), ring_cut_at({0, 10, 10}), ring_cut_at({})}) {
        agreed.ring = *bad;
        EXPECT_FALSE(ledger::decode_agreed(ledger::encode_agreed(agreed)));
    }
}

TEST(InvariantDeathTest, APreferenceListThatRepeatsANodeAborts) {
    Ring twice = *ring_cut_at({0});
    twice.members[1] = twice.members[0];
    const FirstMembers replicator;
    EXPECT_DEATH(ring::Placement(std::make_shared<const Ring>(twice), replicator, {}, {}),
                 "the replicas of a key are distinct nodes");
}

/// An engine that returns the sequence number set by the test, both for every write and as the synced position.
struct StuckEngine final : base::ForwardingEngine {
    using ForwardingEngine::ForwardingEngine;
    Result<Sequence> apply(std::span<const Write>) noexcept override { return sequence; }
    std::unique_ptr<Work> sync(SyncDepth) noexcept override { return nullptr; }
    Sequence synced() const noexcept override { return sequence; }
    Sequence sequence = 5;
};

class SequenceDeathTest : public testing::Test, request::LocalReplica::Listener, tables::HintStore {
    void read_done(const port::Turn&, base::SlotId, const request::LocalReadResult&) override {}
    void write_done(const port::Turn&, base::SlotId, const request::LocalWriteResult&) override {}
    Result<void> admit(const tables::HintWrite&) override { return {}; }
    void kept(NodeId, const tables::HintWrite&) override {}
    void store(NodeId, const EntryKey&, View, bool) override {}

protected:
    void write() { (void)replica.write(turn, {{}, EntryKey{0, TableId{1}, "key"}, "entry", Sync::interval, {}}); }
    void sync() {
        syncs.after_all([](const port::Turn&) {});
        syncs.pump(turn);
    }

    TestNode node;
    port::Turn turn{node.now, node};
    StuckEngine engine{*node.engine};
    port::Limits limits;
    port::Works works;
    tables::GroupCommit syncs{engine, works, limits};
    std::shared_ptr<request::MemoryPools> memory = std::make_shared<request::MemoryPools>(limits);
    request::LocalReplica replica{engine, works, syncs, *this, *memory, *this};
};

TEST_F(SequenceDeathTest, AnEngineThatRepeatsASequenceNumberAborts) {
    write();
    EXPECT_DEATH(write(), "gives each write a higher sequence number");
}

TEST_F(SequenceDeathTest, AnEngineWhoseSyncedSequenceNumberFallsAborts) {
    sync();
    EXPECT_EQ(syncs.synced(), 5u);
    engine.sequence = 4;
    EXPECT_DEATH(sync(), "synced sequence number never falls");
}

TEST_F(SequenceDeathTest, AGapInTheCommitLogsSequenceNumbersAborts) {
    lsm::LogBuffer buffer(node.host->random(), 1, 1, 1 << 20);
    buffer.add_retirement({}, 7);
    buffer.add_retirement({}, 8);
    EXPECT_DEATH(buffer.add_retirement({}, 10), "sequence numbers are consecutive");
}

}  // namespace
}  // namespace ashlar::test
