// Tests the optimisations that keep metadata changes cheap in a large cluster, on a few nodes with lowered thresholds.
#include <gtest/gtest.h>

#include "consensus_cluster.h"

namespace ashlar::test {
namespace {

class Crowd : public ConsensusCluster {
public:
    explicit Crowd(std::size_t count, const std::function<void(TestNode&)>& prepare = {}) : ConsensusCluster(1) {
        std::vector<TestNode*> members;
        for (std::size_t i = 0; i < count; ++i) members.push_back(&add());
        found(members);
        for (TestNode* member : members) {
            if (prepare) prepare(*member);
            member->start();
        }
        pass(seconds(8));
    }

    /// Creates a table, and returns whether all nodes have it within a second.
    bool create(std::size_t proposer, const std::string& table) {
        const Epoch before = newest().epoch();
        seated[proposer]->propose(add_table(table), seconds(10), [](const Result<void>&) {});
        return pass_until([&] { return newest().epoch() > before && united(); }, seconds(1));
    }
};

bool carries_state(const wire::Message& message) {
    const auto* promise = std::get_if<wire::Promise>(&message);
    return std::holds_alternative<wire::Accept>(message) || std::holds_alternative<wire::PushState>(message) ||
           (promise != nullptr && !promise->value.empty());
}

TEST(LargeClusterConsensus, NewMetadataIsSentOnceToEachNode) {
    Crowd all(5);
    all.seated[4]->ledger_takes = milliseconds(50);
    std::map<NodeId, int> states;
    all.tap = [&](NodeId, NodeId to, const wire::Message& message, std::size_t) {
        states[to] += carries_state(message) ? 1 : 0;
        return true;
    };
    ASSERT_TRUE(all.create(0, "t"));
    for (std::size_t i = 1; i < 5; ++i) EXPECT_EQ(states[all.seated[i]->id], 1) << i;
}

TEST(LargeClusterConsensus, AVoterThatAcceptedALosingProposalStillLearnsTheChosenValue) {
    Crowd all(5);
    TestNode& voter = *all.seated[4];
    // Drop messages so that only `voter` receives the first proposal, and only `voter` misses the second.
    all.tap = [&](NodeId from, NodeId to, const wire::Message& message, std::size_t) {
        if (std::holds_alternative<wire::Promise>(message)) return from != voter.id;
        return !std::holds_alternative<wire::Accept>(message) || (from == all.seated[0]->id) == (to == voter.id);
    };
    all.seated[0]->propose(add_table("first"), seconds(10), [](const Result<void>&) {});
    ASSERT_TRUE(all.pass_until([&] { return voter.state().vote.accepted.round != 0; }, seconds(1)));
    all.seated[0]->crash();
    all.seated[1]->propose(add_table("second"), seconds(10), [](const Result<void>&) {});
    ASSERT_TRUE(all.pass_until([&] { return voter.agreed().epoch().value == 2; }, seconds(1)));
    EXPECT_EQ(voter.agreed().tables.at(0).name, "second");
}

TEST(LargeClusterConsensus, MetadataIsSentNoFasterThanTheSendBudgetAllows) {
    Crowd all(9, [](TestNode& node) { node.rules.bytes_per_window = 1; });
    std::map<Instant, int> states;
    all.tap = [&](NodeId from, NodeId, const wire::Message& message, std::size_t) {
        if (from == all.seated[0]->id && carries_state(message)) ++states[all.now.steady];
        return true;
    };
    ASSERT_TRUE(all.create(0, "t"));
    EXPECT_GE(states.size(), 5u);
    for (const auto& [at, count] : states) EXPECT_EQ(count, 1);
}

TEST(LargeClusterConsensus, OnlyOneNodeTakesOverTheProposalOfADeadProposerAndNoPeerResendsItsValue) {
    for (const std::size_t dead : {0u, 7u}) {
        Crowd all(12);
        all.tap = [](NodeId, NodeId, const wire::Message& message, std::size_t) {
            return !std::holds_alternative<wire::Accepted>(message);
        };
        all.seated[dead]->propose(add_table("t"), seconds(10), [](const Result<void>&) {});
        all.pass(milliseconds(100));
        all.seated[dead]->crash();
        std::set<NodeId> senders;
        all.tap = [&](NodeId from, NodeId, const wire::Message& message, std::size_t) {
            if (std::holds_alternative<wire::Prepare>(message) || carries_state(message)) senders.insert(from);
            return true;
        };
        ASSERT_TRUE(all.pass_until([&] { return all.seated[11]->agreed().epoch().value == 2; }, seconds(10)));
        EXPECT_EQ(senders, std::set{all.seated[dead == 0 ? 1 : 0]->id});
    }
}

TEST(LargeClusterConsensus, MembersProposeAfterStaggeredDelaysAndWaitForAProposalInProgress) {
    Crowd all(8);
    const Instant since = all.now.steady;
    const auto ready_after = [&](Duration time) {
        return std::ranges::count_if(all.seated,
                                     [&](const auto& node) { return node->consensus->has_turn(since + time, since); });
    };
    EXPECT_EQ(ready_after(seconds(0)), 1);
    EXPECT_EQ(ready_after(seconds(2)), 2);
    EXPECT_EQ(ready_after(seconds(4)), 4);
    EXPECT_EQ(ready_after(seconds(6)), 8);
    all.tap = [](NodeId, NodeId, const wire::Message& message, std::size_t) {
        return !std::holds_alternative<wire::Promise>(message);
    };
    all.seated[7]->propose(add_table("t"), seconds(60), [](const Result<void>&) {});
    all.pass(seconds(1));
    EXPECT_FALSE(all.seated[0]->consensus->has_turn(all.now.steady, since));
    all.pass(seconds(10));
    EXPECT_TRUE(all.seated[0]->consensus->has_turn(all.now.steady, since)) << "but not for ever";
}

TEST(LargeClusterConsensus, TheCompactFormatIsUsedOnlyInALargeCluster) {
    Crowd small(3);
    ASSERT_TRUE(small.create(0, "t"));
    EXPECT_EQ(ledger::format_of(small.newest()), 1u);

    Crowd all(3, [](TestNode& node) { node.rules.compact_from = 3 * 8; });
    ASSERT_TRUE(all.create(0, "u"));
    EXPECT_EQ(ledger::format_of(all.newest()), 1000u);

    all.seated[0]->propose(toggle(NodeId{12}), seconds(10), [](const Result<void>&) {});
    all.pass(seconds(1));
    EXPECT_EQ(ledger::format_of(all.newest()), 1u) << "the cluster has shrunk";
}

}  // namespace
}  // namespace ashlar::test
