// Tests recovery from a lost majority, in which a minority continues after an operator has force-removed the other
// voters. tests/sim/lost_majority_test.cc tests the same with complete nodes and their data.
#include <gtest/gtest.h>

#include "consensus_cluster.h"

namespace ashlar::test {
namespace {

/// A cluster of five nodes, of which only the first two survive in these tests.
class Five : public ConsensusCluster {
public:
    explicit Five(std::uint64_t seed = 1) : ConsensusCluster(seed) {
        std::vector<TestNode*> members;
        for (int i = 0; i < 5; ++i) members.push_back(&add());
        found(members);
        for (TestNode* member : members) member->start();
        pass(seconds(6));
    }

    void lose_three() {
        for (std::size_t i = 2; i < 5; ++i) seated[i]->crash();
        pass(seconds(12));
    }

    /// Makes node `at` propose to force-remove `dead`. `outcome` stays empty until the proposal ends.
    void recover(std::size_t at, const std::vector<NodeId>& dead = {NodeId{12}, NodeId{13}, NodeId{14}}) {
        outcome.reset();
        const auto remove = [dead](ledger::Agreed& state) -> Result<void> {
            for (const NodeId node : dead) {
                if (state.member(node) == nullptr) return fail(Code::conflict, "already removed");
                (void)toggle(node)(state);
            }
            return {};
        };
        seated[at]->propose(
            remove, seconds(10), [this](const Result<void>& said) { outcome = said; }, dead);
    }

    Result<void> wait() {
        EXPECT_TRUE(pass_until([this] { return outcome.has_value(); }, seconds(15)));
        return outcome.value_or(fail(Code::timed_out, "no outcome"));
    }

    std::optional<Result<void>> outcome;
};

TEST(LostMajorityRecovery, OvertakesBlockedProposalsAndSkipsAheadInEpochsAndTableIds) {
    Five all;
    all.lose_three();
    for (const char* name : {"a", "b"})
        all.seated[0]->propose(add_table(name), seconds(60), [](const Result<void>&) {});
    all.pass(seconds(1));
    all.recover(0);
    ASSERT_TRUE(all.wait());
    all.pass(seconds(1));
    const ledger::Agreed& state = all.seated[1]->agreed();
    EXPECT_EQ(
        state.recoveries,
        (std::vector<ledger::Recovery>{{Epoch{1}, {NodeId{10}, NodeId{11}}, {NodeId{12}, NodeId{13}, NodeId{14}}}}));
    EXPECT_EQ(state.epoch().value, 3 + consensus::recovery_leap);
    EXPECT_EQ(state.tables.at(0).id.value, 1 + consensus::recovery_leap);
}

TEST(LostMajorityRecovery, OvertakesAnEarlierProposalThatIsStillWritingItsBallotToDisk) {
    Five all;
    all.lose_three();
    all.seated[0]->propose(add_table("a"), seconds(60), [](const Result<void>&) {});
    all.recover(0);
    EXPECT_TRUE(all.wait());
}

TEST(LostMajorityRecovery, NeedsEverySurvivorToConsiderTheRemovedNodesDown) {
    Five all;
    all.seated[3]->crash();
    all.seated[4]->crash();
    all.cut(NodeId{10}, NodeId{12});
    all.pass(seconds(12));
    all.recover(0);
    const Result<void> refused = all.wait();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::unavailable);
    EXPECT_NE(refused.error().detail.find("no agreement from n11"), std::string::npos) << refused.error().detail;
    EXPECT_EQ(all.newest().epoch().value, 1u);
}

TEST(LostMajorityRecovery, AnAcceptedRecoveryCompletesAfterACrashEvenIfTheRemovedNodesReturnFirst) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        Five all(seed);
        all.lose_three();
        all.recover(0);
        ASSERT_TRUE(all.pass_until([&] { return all.seated[0]->agreed().epoch().value > 1; }, seconds(5)));
        all.tap = [](NodeId from, NodeId, const wire::Message&, std::size_t) { return from != NodeId{10}; };
        all.seated[0]->crash();
        all.seated[1]->crash();
        all.pass(seconds(1));
        for (std::size_t i = 1; i < 5; ++i) all.seated[i]->start();
        all.pass(seconds(3));
        all.seated[2]->propose(add_table("of the others"), seconds(10), [](const Result<void>&) {});
        all.pass(seconds(10));
        EXPECT_EQ(all.seated[2]->agreed().epoch().value, 2u);
        EXPECT_EQ(all.seated[1]->agreed().epoch().value, 1u) << "it must not follow the nodes that it has removed";
        EXPECT_NE(all.seated[1]->consensus->problem().find("has begun"), std::string::npos);
        all.tap = {};
        all.seated[0]->start();
        all.pass(seconds(10));
        for (const auto& node : all.seated) EXPECT_EQ(node->agreed(), all.seated[0]->agreed()) << node->name;
    }
}

TEST(LostMajorityRecovery, TwoConcurrentAttemptsOnALossyNetworkAreRecordedAsOneRecovery) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        Five all(seed);
        all.lose_three();
        all.faults = {.loss = 200'000, .repeat = 100'000, .delay = milliseconds(100), .crash = 100'000};
        all.recover(0);
        all.recover(1);
        all.pass(seconds(20));
        all.faults = {};
        all.pass(seconds(20));
        if (all.newest().epoch().value == 1) all.recover(0);
        ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30))) << "seed " << seed;
        EXPECT_EQ(all.newest().recoveries.size(), 1u);
    }
}

TEST(LostMajorityRecovery, CanBeRepeatedWhenAnotherSurvivorDies) {
    Five all;
    all.lose_three();
    all.recover(0);
    ASSERT_TRUE(all.wait());
    all.seated[1]->crash();
    all.recover(0, {NodeId{11}});
    ASSERT_TRUE(all.wait());
    all.calm();
    all.pass(seconds(10));
    for (const auto& node : all.seated) EXPECT_EQ(node->agreed().recoveries.size(), 2u) << node->name;
}

}  // namespace
}  // namespace ashlar::test
