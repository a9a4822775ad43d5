// Tests force-removing members that never return: after a restart of all nodes, in a two-node cluster, and when those
// members hold the only replicas.
#include <gtest/gtest.h>

#include "kit/text.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Action = server::RingRequest::Action;

class LostMembers : public testing::Test {
protected:
    void build(std::uint32_t nodes, std::uint32_t replicas = 3) {
        ClusterOptions options;
        options.nodes = nodes;
        options.replicas = replicas;
        options.by_claims = true;
        cluster_ = std::make_unique<TestCluster>(options);
        cluster_->run(seconds(5));
    }
    Answer ask(server::RingRequest request) {
        port::AdminRequest order{server::ChangeRing{std::move(request)}};
        order.deadline = cluster_->at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster_->at(1).ask(order);
        for (int i = 0; i < 600; ++i) {
            if (auto answer = cluster_->at(1).take(ticket)) return *answer;
            cluster_->run(milliseconds(20));
        }
        ADD_FAILURE() << "no answer";
        return {};
    }
    std::string refusal(const server::RingRequest& request) {
        const Answer answer = ask(request);
        return answer.failure ? answer.failure->error.detail : "(not refused)";
    }
    void begin(const server::RingRequest& request) {
        const Answer planned = ask(request);
        ASSERT_TRUE(planned.ring) << planned.value();
        server::RingRequest commit;
        commit.action = Action::commit;
        commit.plan = planned.ring->plan;
        const Answer begun = ask(commit);
        ASSERT_TRUE(begun.ring) << begun.value();
    }
    void finish_rebalancing() {
        for (int i = 0; i < 600 && !cluster_->is_settled(1); ++i) cluster_->run(milliseconds(100));
        EXPECT_TRUE(cluster_->is_settled(1)) << ask({}).ring->waits_for;
    }
    static server::RingRequest plan() {
        server::RingRequest request;
        request.action = Action::plan;
        return request;
    }
    static server::RingRequest give_up(const std::string& name) {
        server::RingRequest request = plan();
        request.dead = {name};
        return request;
    }

    std::unique_ptr<TestCluster> cluster_;
};

TEST_F(LostMembers, ARebalancingCanBeginAfterAllNodesRestartWhileOneMemberStaysDown) {
    build(4);
    for (const ledger::Address& noted : cluster_->at(1).ledger->state().addresses)
        EXPECT_EQ(noted.protocol, wire::protocol_max);
    cluster_->lose({4});
    for (std::uint32_t node = 1; node <= 3; ++node) cluster_->at(node).restart();
    cluster_->run(seconds(5));
    server::RingRequest other = plan();
    other.rack = {{"node 2", "r7"}};
    begin(other);
    EXPECT_EQ(ask({}).ring->waits_for, "node 4 is down") << "by its name, though nobody has heard it";
    begin(give_up("node 4"));
    finish_rebalancing();
    EXPECT_EQ(cluster_->at(1).node->ring().members.size(), 3u);
    EXPECT_EQ(cluster_->at(1).node->ring().member(NodeId{2})->rack, "r7");
}

TEST_F(LostMembers, ANodeThatHasNoAddressForADownMemberCanStillBeginARebalancing) {
    build(4);
    cluster_->lose({4});
    ledger::State state = cluster_->at(1).ledger->state();
    ASSERT_EQ(std::erase_if(state.addresses, [](const ledger::Address& noted) { return noted.node == NodeId{4}; }), 1u);
    ASSERT_TRUE(cluster_->at(1).ledger->store_now(state));
    for (std::uint32_t node = 1; node <= 3; ++node) cluster_->at(node).restart();
    cluster_->run(seconds(5));
    server::RingRequest other = plan();
    other.rack = {{"node 2", "r7"}};
    begin(other);
    EXPECT_FALSE(cluster_->is_settled(1));
}

TEST_F(LostMembers, RecoveringFromALostMajorityResumesAPausedRebalancing) {
    build(4);
    cluster_->lose({4});
    server::RingRequest other = plan();
    other.rack = {{"node 2", "r7"}};
    begin(other);
    server::RingRequest pause;
    pause.action = Action::pause;
    ASSERT_TRUE(ask(pause).ring->paused);
    cluster_->lose({3});
    server::RingRequest recovery = give_up("node 4");
    recovery.dead.emplace_back("node 3");
    recovery.allow = {"few-nodes", "no-majority"};
    begin(recovery);
    finish_rebalancing();
}

TEST_F(LostMembers, ForceRemovingTheOnlyReplicaRequiresAllowDataLoss) {
    build(4, 1);
    cluster_->lose({4});
    const std::string why = refusal(give_up("node 4"));
    EXPECT_NE(why.find("25.0% of table 'default'"), std::string::npos) << why;
    EXPECT_NE(why.find("--allow data-loss"), std::string::npos) << why;
    server::RingRequest allowed = give_up("node 4");
    allowed.allow = {"data-loss"};
    begin(allowed);
    finish_rebalancing();
}

TEST_F(LostMembers, HintsForAForceRemovedOnlyReplicaReachItsSuccessorEvenIfTheRingChangesAgain) {
    build(4, 1);
    cluster_->lose({4});
    constexpr int keys = 200;
    for (int key = 0; key < keys; ++key) ASSERT_TRUE(cluster_->put(1, kit::text("key ", key), "value").ok());
    ASSERT_GT(owed(*cluster_, 1, 4) + owed(*cluster_, 2, 4) + owed(*cluster_, 3, 4), 0u);

    cluster_->hold_back_comparisons();
    server::RingRequest removal = give_up("node 4");
    removal.allow = {"data-loss"};
    begin(removal);
    cluster_->run(seconds(5));
    server::RingRequest later = plan();
    later.capacity = {{"node 1", 20}};
    later.allow = {"data-loss"};
    begin(later);
    cluster_->run(seconds(10));
    cluster_->let_go();
    finish_rebalancing();
    cluster_->run(seconds(30));

    int found = 0;
    for (int key = 0; key < keys; ++key) found += cluster_->get(1, kit::text("key ", key)).value() == "value" ? 1 : 0;
    EXPECT_EQ(found, keys);
}

TEST_F(LostMembers, AForceRemovedNodeKeepsItsDataWhereasADecommissionedOneDropsIt) {
    build(5, 1);
    const auto holds_data = [this](std::uint32_t node) {
        return cluster_->at(node).node->facts().engine.entries_estimate != 0;
    };
    for (int key = 0; key < 100; ++key) ASSERT_TRUE(cluster_->put(1, kit::text("key ", key), "value").ok());
    ASSERT_TRUE(holds_data(4) && holds_data(5));
    server::RingRequest decommission = plan();
    decommission.leave = {"node 4"};
    begin(decommission);
    finish_rebalancing();

    cluster_->lose({5});
    server::RingRequest removal = give_up("node 5");
    removal.allow = {"data-loss"};
    begin(removal);
    finish_rebalancing();
    cluster_->bring_back(5);
    cluster_->run(seconds(60));
    ASSERT_EQ(cluster_->at(5).node->ring().members.size(), 3u) << "the node has learned of its removal";

    EXPECT_FALSE(holds_data(4));
    EXPECT_TRUE(cluster_->at(4).node->facts().has_handed_over);
    EXPECT_TRUE(holds_data(5));
    EXPECT_FALSE(cluster_->at(5).node->facts().has_handed_over);
    EXPECT_FALSE(cluster_->at(1).node->facts().has_handed_over);
}

TEST_F(LostMembers, AFormerMemberKeepsItsHintsButDoesNotReportThemAsPending) {
    build(4);
    const auto reported_hints = [this] { return cluster_->at(4).node->facts().standings.back().entry->hints; };
    cluster_->lose({3});
    for (int key = 0; key < 100; ++key) ASSERT_TRUE(cluster_->put(1, kit::text("key ", key), "value").ok());
    cluster_->run(seconds(20));
    ASSERT_NE(reported_hints(), 0u);

    // No time passes between these steps, so the hints cannot be delivered.
    cluster_->isolate(3, false);
    cluster_->tell(3, PeerState::alive);
    cluster_->lose({4});
    cluster_->run(seconds(20));
    ASSERT_NE(reported_hints(), 0u);
    begin(give_up("node 4"));
    finish_rebalancing();
    cluster_->bring_back(4);
    cluster_->run(seconds(60));
    ASSERT_EQ(cluster_->at(4).node->ring().members.size(), 3u) << "the node has learned of its removal";

    EXPECT_EQ(reported_hints(), 0u);
    EXPECT_FALSE(cluster_->at(4).node->facts().can_deliver_hints);
    EXPECT_NE(cluster_->at(4).node->facts().hints[NodeId{3}].entries, 0u);
}

TEST_F(LostMembers, ForceRemovingOneOfTwoNodesRequiresAllowNoMajority) {
    build(2);
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    cluster_->lose({2});
    server::RingRequest other = plan();
    other.rack = {{"node 1", "r7"}};
    EXPECT_NE(refusal(other).find("1 is up: node 2 is down"), std::string::npos) << refusal(other);
    server::RingRequest request = give_up("node 2");
    request.allow = {"few-nodes"};
    EXPECT_NE(refusal(request).find("--allow no-majority"), std::string::npos) << refusal(request);
    request.allow.emplace_back("no-majority");
    begin(request);
    finish_rebalancing();
    EXPECT_EQ(cluster_->at(1).node->ring().members.size(), 1u);
    EXPECT_EQ(cluster_->get(1, "key").value(), "value");
    EXPECT_TRUE(cluster_->put(1, "key", "another").ok()) << "it is a majority of itself";
}

TEST_F(LostMembers, AStaleGossipEntryDoesNotLetAForceRemovedNodeJoinOrReplaceAMember) {
    build(2);
    // The last entry of node 2 looks as if the node had died just after the cluster formed.
    cluster_->change([](std::uint32_t from, wire::Message& message) {
        auto* delta = std::get_if<wire::GossipDelta>(&message);
        if (from != 2 || delta == nullptr) return;
        for (wire::RosterEntry& entry : delta->entries) entry.epoch = {};
    });
    cluster_->run(seconds(3));
    cluster_->lose({2});
    server::RingRequest recovery = give_up("node 2");
    recovery.allow = {"few-nodes", "no-majority"};
    begin(recovery);
    finish_rebalancing();

    cluster_->tell(2, PeerState::alive);
    cluster_->run(seconds(1));
    EXPECT_EQ(ask({}).ring->waiting, std::vector<std::string>{});
    server::RingRequest join = plan(), replace = plan();
    join.join = {"node 2"};
    replace.replace = {{"node 1", "node 2"}};
    for (const server::RingRequest& request : {join, replace})
        EXPECT_NE(refusal(request).find("has been a cluster member before"), std::string::npos) << refusal(request);
}

TEST_F(LostMembers, AddingASecondNodeWarnsThatBothMustBeUp) {
    build(1);
    cluster_->add(wire::JoinMode::manual);
    cluster_->run(seconds(3));
    server::RingRequest request = plan();
    request.join = {"node 2"};
    const Answer planned = ask(request);
    ASSERT_TRUE(planned.ring) << planned.value();
    // The plan also warns that the ring has too few partitions.
    ASSERT_EQ(planned.ring->warnings.size(), 2u);
    const std::string warnings = planned.ring->warnings[0] + planned.ring->warnings[1];
    EXPECT_NE(warnings.find("both nodes must be up"), std::string::npos);
    EXPECT_NE(warnings.find("8 partitions for 2 nodes"), std::string::npos);
}

TEST_F(LostMembers, ErrorsReferToNodesByName) {
    build(4);
    server::RingRequest leave = plan();
    leave.leave = {"node 3"};
    begin(leave);
    EXPECT_EQ(refusal(leave), "node 3 is already being removed: `ashlar cluster status` shows the progress");
    finish_rebalancing();
}

}  // namespace
}  // namespace ashlar::test
