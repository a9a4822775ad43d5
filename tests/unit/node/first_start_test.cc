// Tests how a start changes the node metadata: the identity, the first ring and table, incarnations and counters.
#include "node/first_start.h"

#include <gtest/gtest.h>

#include "faulty_disk.h"
#include "random.h"
#include "test_parts.h"

namespace ashlar::ledger {
namespace {

class NodeStartTest : public testing::Test {
protected:
    node::Identity wanted() {
        node::Identity identity;
        identity.cluster = "c";
        identity.name = "n";
        identity.partitioner = "p";
        identity.engine = "e";
        identity.replicator = "l";
        identity.default_resolver = "r";
        identity.resolvers = {"r", "s"};
        identity.address = "127.0.0.1:1";
        return identity;
    }
    Result<void> begin(const node::Identity& identity) {
        ledger_ = std::move(*Ledger::open(disk_));
        if (auto known = node::prepare(*ledger_, identity, random_, partitioner_); !known) return known;
        return node::start_incarnation(*ledger_, keeps_, 1000);
    }
    void stop_clean(std::uint64_t used) {
        State state = ledger_->state();
        state.clean = true;
        state.counter_used = used;
        replace_ledger(state);
    }
    /// Overwrites the node metadata file, which bypasses the check that `state` is a legal successor of the old state.
    void replace_ledger(const State& state) {
        ASSERT_TRUE(disk_.remove(std::string(Ledger::name)));
        ledger_ = std::move(*Ledger::open(disk_));
        ASSERT_TRUE(ledger_->store_now(state));
    }
    sim::FaultyDisk disk_;
    sim::SeededRandom random_{1};
    test::EightClaims partitioner_;
    std::unique_ptr<Ledger> ledger_;
    node::EngineKeeps keeps_ = node::EngineKeeps::all;
};

TEST_F(NodeStartTest, TheFirstStartCreatesTheIdentityTheRingAndTheDefaultTable) {
    ASSERT_TRUE(begin(wanted()));
    const State& state = ledger_->state();
    EXPECT_NE(state.node.value, 0u);
    EXPECT_EQ(state.agreed.ring.epoch.value, 1u);
    ASSERT_EQ(state.agreed.ring.members.size(), 1u);
    EXPECT_EQ(state.agreed.ring.members[0].node, state.node);
    ASSERT_EQ(state.agreed.tables.size(), 1u);
    EXPECT_EQ(state.agreed.tables[0].name, "default");
    EXPECT_EQ(state.agreed.tables[0].resolver, "r");
    EXPECT_EQ(state.agreed.last_table, 1u);
    EXPECT_EQ(state.counter_lease, 1000u);
    EXPECT_EQ(state.counter_used, 0u);
    EXPECT_FALSE(state.clean);
    EXPECT_EQ(state.starts, 0u);
}

TEST_F(NodeStartTest, VersionCountersSkipTheReservedBlockAfterACrashButNotAfterACleanStop) {
    ASSERT_TRUE(begin(wanted()));
    NodeId node = ledger_->state().node;
    ASSERT_TRUE(begin(wanted()));
    EXPECT_EQ(ledger_->state().counter_used, 1000u);
    EXPECT_EQ(ledger_->state().counter_lease, 2000u);
    EXPECT_EQ(ledger_->state().starts, 1u);
    EXPECT_EQ(ledger_->state().incarnation, 1u);
    EXPECT_EQ(ledger_->state().node, node);
    stop_clean(1234);
    ASSERT_TRUE(begin(wanted()));
    EXPECT_EQ(ledger_->state().counter_used, 1234u);
    EXPECT_EQ(ledger_->state().counter_lease, 2234u);
    EXPECT_EQ(ledger_->state().starts, 1u);
}

TEST_F(NodeStartTest, AClusterMemberBeginsANewIncarnationAfterACrash) {
    ASSERT_TRUE(begin(wanted()));
    State state = ledger_->state();
    state.agreed.ring.members.push_back(Member{NodeId{~std::uint64_t{0}}, "dc1", "r", 1});
    replace_ledger(state);
    ASSERT_TRUE(begin(wanted()));
    EXPECT_EQ(ledger_->state().incarnation, 2u);
}

TEST_F(NodeStartTest, ARestartedMemberKeepsItsVectorClockIdOnlyIfPeersConfirmItsDiskIsCurrent) {
    ASSERT_TRUE(begin(wanted()));
    State state = ledger_->state();
    state.agreed.ring.members.push_back(Member{NodeId{~std::uint64_t{0}}, "dc1", "r", 1});
    state.addresses = {{NodeId{~std::uint64_t{0}}, "there:7314"}};
    replace_ledger(state);
    node::RememberedIdentity past;
    past.life = state.life();
    past.is_answered = past.is_confirmed = true;
    auto begin_after_stop = [&](std::uint64_t used) {
        stop_clean(used);
        const std::uint32_t before = ledger_->state().life();
        ASSERT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000, past));
        EXPECT_GT(ledger_->state().life(), before);
    };
    begin_after_stop(5000);
    EXPECT_EQ(ledger_->state().incarnation, 1u);
    EXPECT_EQ(ledger_->state().keyed_life(), ledger_->state().life()) << "the older format has no place for another";
    state = ledger_->state();
    state.addresses[0].life = 9;
    replace_ledger(state);
    const std::uint32_t keyed = ledger_->state().keyed_life();
    begin_after_stop(6000);
    EXPECT_EQ(ledger_->state().keyed_life(), keyed) << "counters per key go on";
    past.is_confirmed = false;
    past.verdict.lost_incarnation = 7 << 16 | 3;
    begin_after_stop(7000);
    EXPECT_EQ(ledger_->state().incarnation, 8u) << "names that others remember are used up";
    EXPECT_EQ(ledger_->state().known_life(), ledger_->state().life());
    // Without an answer, the node keeps announcing its old incarnation, so members can still detect an outdated disk.
    const std::uint32_t known = ledger_->state().known_life();
    past.verdict = {};
    past.is_answered = false;
    begin_after_stop(8000);
    begin_after_stop(9000);
    EXPECT_EQ(ledger_->state().known_life(), known);
    past.is_answered = past.is_confirmed = true;
    begin_after_stop(9500);
    EXPECT_EQ(ledger_->state().known_life(), ledger_->state().life());
}

TEST_F(NodeStartTest, ANodeThatDuplicatesARunningNodesIdentityDoesNotChangeItsMetadata) {
    ASSERT_TRUE(begin(wanted()));
    const State before = ledger_->state();
    node::RememberedIdentity past;
    past.duplicate_at = "there";
    ASSERT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000, past));
    EXPECT_EQ(ledger_->state(), before);
}

TEST_F(NodeStartTest, AClusterMemberWithAnInMemoryEngineMarksAllRangesAsMissingAfterARestart) {
    keeps_ = node::EngineKeeps::nothing;
    ASSERT_TRUE(begin(wanted()));
    stop_clean(10);
    ASSERT_TRUE(begin(wanted()));
    EXPECT_TRUE(ledger_->state().gaps.empty()) << "what is nowhere cannot be missed";
    EXPECT_EQ(ledger_->state().incarnation, 1u);
    State state = ledger_->state();
    state.agreed.ring.members.push_back(Member{NodeId{~std::uint64_t{0}}, "dc1", "r", 1});
    replace_ledger(state);
    stop_clean(20);
    ASSERT_TRUE(begin(wanted()));
    EXPECT_EQ(ledger_->state().gaps, base::TokenRanges{TokenRange{}});
    EXPECT_EQ(ledger_->state().times_marked, 1u);
    EXPECT_EQ(ledger_->state().incarnation, 2u) << "versions it named are elsewhere only";
}

TEST_F(NodeStartTest, AnOutdatedDiskMarksAllRangesAsMissing) {
    ASSERT_TRUE(begin(wanted()));
    State state = ledger_->state();
    state.agreed.ring.members.push_back(Member{NodeId{~std::uint64_t{0}}, "dc1", "r", 1});
    replace_ledger(state);
    stop_clean(20);
    node::RememberedIdentity past;
    past.is_answered = true;
    past.disk.incarnation = ledger_->state().known_life();
    ASSERT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000, past));
    EXPECT_TRUE(ledger_->state().gaps.empty());
    stop_clean(30);
    past.disk.incarnation = ledger_->state().known_life();
    past.verdict = {.state = node::DiskVerdict::State::suspect, .lost_incarnation = past.disk.incarnation + 1};
    ASSERT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000, past));
    EXPECT_EQ(ledger_->state().gaps, base::TokenRanges{TokenRange{}}) << "it does not hold what it acknowledged since";
    EXPECT_GT(ledger_->state().incarnation, ledger::incarnation_of(past.verdict.lost_incarnation));
}

TEST_F(NodeStartTest, AStartThatFailsToOpenTheEngineDoesNotRaiseTheIncarnation) {
    ASSERT_TRUE(begin(wanted()));
    for (int i = 0; i < 3; ++i) {
        ledger_ = std::move(*Ledger::open(disk_));
        ASSERT_TRUE(node::prepare(*ledger_, wanted(), random_, partitioner_));
    }
    EXPECT_EQ(ledger_->state().starts, 0u);
    ASSERT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000));
    EXPECT_EQ(ledger_->state().starts, 1u);
}

TEST_F(NodeStartTest, EveryStartRaisesTheIncarnationAndFailsOnceTheMaximumIsReached) {
    ASSERT_TRUE(begin(wanted()));
    State state = ledger_->state();
    state.starts = 0xfffe;
    replace_ledger(state);
    std::uint32_t life = 0;
    for (int i = 0; i < 4; ++i) {
        ASSERT_TRUE(begin(wanted()));
        EXPECT_GT(ledger_->state().life(), life);
        life = ledger_->state().life();
    }
    state = ledger_->state();
    state.agreed.ring.members.push_back(Member{NodeId{~std::uint64_t{0}}, "dc1", "r", 1});
    state.incarnation = 0xfffd;
    replace_ledger(state);
    for (int i = 0; i < 2; ++i) {
        ASSERT_TRUE(begin(wanted()));
        EXPECT_GT(ledger_->state().life(), life);
        life = ledger_->state().life();
    }
    for (int i = 0; i < 2; ++i) {
        auto begun = begin(wanted());
        ASSERT_FALSE(begun);
        EXPECT_NE(begun.error().detail.find("a new node ID"), std::string::npos);
        EXPECT_EQ(ledger_->state().life(), life) << "a refusal changes nothing";
    }
    stop_clean(ledger_->state().counter_lease);
    node::RememberedIdentity past;
    past.is_answered = past.is_confirmed = true;
    EXPECT_TRUE(node::start_incarnation(*ledger_, keeps_, 1000, past))
        << "it goes on while it stops cleanly among others";
}

TEST_F(NodeStartTest, ANodeFormsNoSingleNodeRingIfItExpectsPeersOrHasAlreadyVotedWithThem) {
    node::Identity identity = wanted();
    identity.expect = 3;
    ASSERT_TRUE(begin(identity));
    EXPECT_NE(ledger_->state().node.value, 0u);
    EXPECT_EQ(ledger_->state().agreed, Agreed{});
    NodeId node = ledger_->state().node;
    State state = ledger_->state();
    state.vote.epoch.value = 1;
    state.vote.voters = 5;
    replace_ledger(state);
    auto begun = begin(wanted());
    ASSERT_FALSE(begun) << "it has promised itself to others";
    EXPECT_NE(begun.error().detail.find("cluster.initial_size"), std::string::npos);
    state.vote = Vote{};
    replace_ledger(state);
    ASSERT_TRUE(begin(wanted())) << "nobody knows of it yet";
    EXPECT_EQ(ledger_->state().agreed.epoch().value, 1u);
    EXPECT_EQ(ledger_->state().agreed.ring.members[0].node, node);
}

TEST_F(NodeStartTest, TheReplicatorSettingCanChangeTheReplicatorOnlyWhileTheNodeIsAlone) {
    ASSERT_TRUE(begin(wanted()));
    node::Identity other = wanted();
    other.replicator = "m";
    ASSERT_TRUE(begin(other));
    State state = ledger_->state();
    state.agreed.ring.members = {Member{NodeId{1}, "dc1", "r", 1}, Member{state.node, "dc1", "r", 1}};
    replace_ledger(state);
    ASSERT_TRUE(begin(other));
    auto moved = begin(wanted());
    ASSERT_FALSE(moved);
    EXPECT_EQ(moved.error().code, Code::unsupported);
    EXPECT_NE(moved.error().detail.find("replicator m, which is not loaded"), std::string::npos)
        << moved.error().detail;
    // With both replicators loaded, the start succeeds, and the node keeps using the replicator that placed its keys.
    node::Identity both = wanted();
    both.replicators = {"l", "m"};
    ASSERT_TRUE(begin(both));
    EXPECT_EQ(ledger_->state().replicator, "m");
    EXPECT_EQ(node::replicator_of(ledger_->state(), "l"), "m");
    state = ledger_->state();
    state.agreed.replicator = "l";
    replace_ledger(state);
    ASSERT_TRUE(begin(both));
    EXPECT_EQ(node::replicator_of(ledger_->state(), "m"), "l") << "a plan has changed it";
}

TEST_F(NodeStartTest, AConfigurationThatContradictsTheDataFailsAndNamesTheSetting) {
    ASSERT_TRUE(begin(wanted()));
    auto refused = [this](auto change, const char* word, const char* other) {
        node::Identity identity = wanted();
        change(identity);
        auto begun = begin(identity);
        ASSERT_FALSE(begun);
        EXPECT_EQ(begun.error().code, Code::unsupported);
        EXPECT_NE(begun.error().detail.find(word), std::string::npos) << begun.error().detail;
        EXPECT_NE(begun.error().detail.find(other), std::string::npos) << begun.error().detail;
    };
    refused([](auto& i) { i.cluster = "x1"; }, "cluster.name", "'x1'");
    refused([](auto& i) { i.name = "x2"; }, "node.name", "'x2'");
    refused([](auto& i) { i.engine = "x3"; }, "storage engine", "'x3'");
    refused([](auto& i) { i.partitioner = "x4"; }, "partitioner", "'x4'");
    refused([](auto& i) { i.default_resolver = "s"; }, "conflict resolver", "'s'");
    refused([](auto& i) { i.resolvers = {"s"}; }, "'default'", "'r'");
    EXPECT_TRUE(begin(wanted())) << "a refusal changes nothing";
    EXPECT_EQ(ledger_->state().starts, 1u);
}

}  // namespace
}  // namespace ashlar::ledger
