// Tests ring changes that operators request: plans and their rejection, removed nodes, and changes of replication.
#include <gtest/gtest.h>

#include "base/whole_file.h"
#include "kit/joined.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Action = server::RingRequest::Action;

class RingChangesTest : public testing::Test {
protected:
    explicit RingChangesTest(const ClusterOptions& cast = options()) : cluster_(cast) {
        for (int i = 0; i < 60; ++i) EXPECT_TRUE(cluster_.put(1, key_of(i), "value").ok());
    }
    static std::string key_of(int i) { return "key " + std::to_string(i); }
    static ClusterOptions options() {
        ClusterOptions options;
        options.nodes = 4;
        options.by_claims = true;
        return options;
    }
    Answer ask(server::RingRequest request, std::uint32_t node = 1) {
        port::AdminRequest order{server::ChangeRing{std::move(request)}};
        return administer(order, node);
    }
    Answer administer(port::AdminRequest order, std::uint32_t node = 1) {
        order.deadline = cluster_.at(node).now.steady + seconds(10);
        const port::Ticket ticket = cluster_.at(node).ask(order);
        for (int i = 0; i < 500; ++i) {
            if (auto answer = cluster_.at(node).take(ticket)) return *answer;
            cluster_.run(milliseconds(20));
        }
        ADD_FAILURE() << "no answer";
        return {};
    }
    static server::RingRequest plan() {
        server::RingRequest request;
        request.action = Action::plan;
        return request;
    }
    static server::RingRequest commit(std::uint64_t plan) {
        server::RingRequest request;
        request.action = Action::commit;
        request.plan = plan;
        return request;
    }
    std::uint64_t begin(const server::RingRequest& request) {
        const Answer planned = ask(request);
        EXPECT_TRUE(planned.ring) << planned.value();
        if (!planned.ring) return 0;
        const Answer begun = ask(commit(planned.ring->plan));
        EXPECT_TRUE(begun.ring) << begun.value();
        return planned.ring->plan;
    }
    void finish_rebalancing() {
        for (int i = 0; i < 600 && !cluster_.is_settled(1); ++i) cluster_.run(milliseconds(100));
        EXPECT_TRUE(cluster_.is_settled(1)) << ask({}).ring->waits_for;
        cluster_.run(seconds(3));
    }
    void expect_all_there(std::initializer_list<std::uint32_t> nodes) {
        for (const std::uint32_t node : nodes)
            for (int i = 0; i < 60; ++i) EXPECT_EQ(cluster_.get(node, key_of(i), all).value(), "value") << node;
    }
    std::size_t held_by(std::uint32_t node) {
        std::size_t keys = 0;
        ScanRange range;
        range.table = TableId{1};
        auto cursor = cluster_.at(node).engine->snapshot()->scan(range);
        while (*(*cursor)->next()) ++keys;
        return keys;
    }

    TestCluster cluster_;
};

/// A cluster whose nodes have the names that an autoscaler gives.
class AutoscaledRingTest : public RingChangesTest {
protected:
    AutoscaledRingTest() : RingChangesTest({.nodes = 4, .by_claims = true, .name_prefix = "node-"}) {}

    server::RingReport claim(const char* autoscaler, std::vector<server::MachineClaim> claims, std::uint32_t node = 1) {
        server::RingRequest request;
        request.action = Action::claims;
        request.autoscaler = autoscaler;
        request.claims = std::move(claims);
        return ask(request, node).ring.value();
    }
    void restart(std::uint32_t node) {
        cluster_.at(node).restart();
        cluster_.run(seconds(3));
    }
    void force_remove_node_4() {
        cluster_.lose({4});
        server::RingRequest request = plan();
        request.dead = {"node-4"};
        begin(request);
        finish_rebalancing();
    }
};

TEST_F(RingChangesTest, APlanChangesTheRackAndDataCentreOfANode) {
    server::RingRequest request = plan();
    request.rack = {{"node 2", "r7"}};
    request.datacentre = {{"node 2", "west"}};
    begin(request);
    finish_rebalancing();
    const Member* moved = cluster_.at(1).node->ring().member(cluster_.at(2).ledger->state().node);
    ASSERT_NE(moved, nullptr);
    EXPECT_EQ(moved->datacentre + "/" + moved->rack, "west/r7");
}

TEST_F(RingChangesTest, APlanWarnsOfANewDataCentreAndOfTheNodesThatItWouldWaitFor) {
    const auto warns = [this](const server::RingRequest& request, View words) {
        const Answer planned = ask(request);
        EXPECT_TRUE(planned.ring) << planned.value();
        return planned.ring && kit::joined(planned.ring->warnings).find(words) != std::string::npos;
    };
    server::RingRequest moves = plan(), leaves = plan(), dead = plan(), same = plan();
    moves.datacentre = {{"node 2", "west"}};
    leaves.leave = {"node 2"};
    dead.dead = {"node 4"};
    same.rack = {{"node 1", "r7"}, {"node 2", "r7"}, {"node 3", "r7"}, {"node 4", "r7"}};
    EXPECT_TRUE(warns(moves, "creates the data centre 'west'"));
    EXPECT_FALSE(warns(leaves, "creates") || warns(leaves, "will wait"));
    cluster_.lose({4});
    cluster_.run(seconds(4));
    EXPECT_TRUE(warns(leaves, "will wait for node 4,"));
    EXPECT_FALSE(warns(dead, "will wait"));
    EXPECT_FALSE(warns(same, "will wait")) << "no partition moves";
}

TEST_F(RingChangesTest, AllKeysStayReadableAfterAMemberLeaves) {
    server::RingRequest request = plan();
    request.leave = {"node 2"};
    const Answer planned = ask(request);
    ASSERT_TRUE(planned.ring) << planned.value();
    EXPECT_GT(planned.ring->nodes[1].held_now, 0u);
    EXPECT_EQ(planned.ring->nodes[1].held_then, 0u);
    EXPECT_EQ(planned.ring->before.nodes, 1u) << "two of three must answer";
    begin(request);
    finish_rebalancing();
    EXPECT_EQ(cluster_.at(1).node->ring().members.size(), 3u);
    expect_all_there({1, 3, 4});
}

/// A cluster of four nodes, of which the last is leaving. Its partitions are in the joint stage, in which writes go to
/// both their old and their new replicas.
class LeavingMember : public testing::Test {
protected:
    static ClusterOptions options() {
        ClusterOptions out;
        out.nodes = 4;
        out.by_claims = true;
        out.limits.convergence_target = seconds(24 * 3600);  // Otherwise anti-entropy would supply the missing writes.
        return out;
    }
    LeavingMember() {
        port::AdminRequest order{server::ChangeRing{}};
        server::RingRequest& ring = order.call.as<server::ChangeRing>()->ring;
        ring.action = Action::plan;
        ring.leave = {"node 4"};
        order.deadline = cluster.at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster.at(1).ask(order);
        cluster.run(milliseconds(100));
        ring.action = Action::commit;
        ring.plan = cluster.at(1).take(ticket).value().ring.value().plan;
        (void)cluster.at(1).ask(order);
        cluster.run(milliseconds(50));
        for (int i = 0; i < 100 && !is_joint(); ++i) cluster.run(milliseconds(20));
    }
    bool is_joint() {
        const auto& spans = cluster.at(4).ledger->state().agreed.move.spans;
        return std::ranges::any_of(spans,
                                   [](const port::RingSpan& span) { return span.stage == port::MoveStage::joint; });
    }

    TestCluster cluster{options()};
};

TEST_F(LeavingMember, DoesNotAcknowledgeHintsForPartitionsThatItIsHandingOver) {
    TestNode& leaver = cluster.at(4);
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    const Bytes entry = cluster.at(1).engine->last_entry;
    for (int i = 0; i < 100; ++i) {
        const std::string name = "key " + std::to_string(i);
        const EntryKey key{leaver.partitioner.token(name), TableId{1}, name};
        const wire::Message hint = wire::PushHint{wire::Ref{7}, key, entry};
        leaver.said.clear();
        leaver.step(port::Heard{wire::Sender{cluster.at(1).ledger->state().node, cluster.at(1).ledger->state().life()},
                                port::Channel::background, &hint});
        leaver.settle();
        for (const TestNode::Said& each : leaver.said) {
            wire::Message answer;
            ASSERT_TRUE(wire::decode(each.message, answer));
            const auto* acknowledged = std::get_if<wire::HintAck>(&answer);
            EXPECT_FALSE(acknowledged != nullptr && acknowledged->fault.none()) << name << ": its sender forgets it";
        }
    }
}

/// A leaving member serves clients until the end, and still delivers the writes that a replica has missed.
TEST_F(LeavingMember, LeavesOnlyAfterEveryReplicaHasTheWritesThatItCoordinated) {
    // Withhold gossip, so that anti-entropy compares the replicas but the rebalancing cannot take its next step.
    cluster.hold_back("gossip_delta");
    cluster.run(seconds(2));
    std::vector<std::string> written;
    for (std::uint32_t i = 0; i < 60; ++i) {
        const std::string key = "key " + std::to_string(i);
        cluster.silence(4, 1 + i % 3);  // One replica misses this write.
        if (cluster.put(4, key, "value").ok()) written.push_back(key);
        cluster.cut(4, 1 + i % 3, false);
    }
    cluster.let_go();
    for (int i = 0; i < 1000 && !cluster.is_settled(1); ++i) cluster.run(milliseconds(20));
    ASSERT_TRUE(cluster.is_settled(1));
    cluster.isolate(4);
    cluster.run(seconds(3));
    EXPECT_GT(written.size(), 20u);
    std::size_t lacking = 0;
    for (const std::string& key : written)
        for (std::uint32_t node = 1; node <= 3; ++node) lacking += held(cluster, node, key) == "value" ? 0 : 1;
    EXPECT_EQ(lacking, 0u) << "of " << written.size();
}

TEST_F(RingChangesTest, TheScalingAdviceCountsEachNodeOnceRegardlessOfItsCapacity) {
    server::RingRequest request = plan();
    request.capacity = {{"node 1", 3}};
    begin(request);
    finish_rebalancing();
    for (const std::uint32_t node : {1u, 2u, 3u, 4u})
        cluster_.at(node).step(port::BusyMeasured{node == 1 ? 800u : 400u, nullptr});
    cluster_.run(seconds(70));
    request.action = Action::advice;
    const server::CapacityAdvice advice = ask(request).ring->advice.at(0);
    EXPECT_EQ(advice.have, 4u) << advice.sentence;
    EXPECT_EQ(advice.wanted, 4u) << advice.sentence;
    EXPECT_EQ(advice.busy_milli, 600u) << "node 1 does half of the work";
}

TEST_F(RingChangesTest, TheAutoscalersStatusMessageExpiresButItsSavedStateIsKept) {
    server::RingRequest request, status;
    request.action = Action::note;
    request.note = {{{"", "autoscale gets no nodes"}}, seconds(60), "a memory", 7};
    ASSERT_TRUE(ask(request).ring);
    cluster_.run(seconds(50));
    EXPECT_EQ(ask(status).ring->note.sentences, request.note.sentences);
    cluster_.run(seconds(20));
    EXPECT_TRUE(ask(status).ring->note.sentences.empty()) << "that autoscale has ended";
    request.note.memory.resize(64 * 1024);
    EXPECT_TRUE(ask(request).failure) << "too long with its sentence";
    EXPECT_EQ(ask(status).ring->note.memory, "a memory");
}

TEST_F(RingChangesTest, TheAdviceFollowsTheAutoscalersTargetsUntilTheyExpire) {
    server::RingRequest targets, advice;
    targets.action = Action::targets;
    targets.rules = server::CapacityRules{.least = 5, .short_for = seconds(10)};
    targets.note.lasts = seconds(60);
    ASSERT_TRUE(ask(targets).ring);
    targets.autoscaler = "a second one, which exits";
    targets.note.lasts = seconds(0);
    ASSERT_TRUE(ask(targets).ring);
    cluster_.run(seconds(30));
    advice.action = Action::advice;
    const std::uint32_t have = ask(advice).ring->advice.at(0).have;
    EXPECT_EQ(ask(advice).ring->advice.at(0).wanted, 5u);
    advice.rules.emplace();
    EXPECT_EQ(ask(advice).ring->advice.at(0).wanted, have) << "the caller's own targets come first";
    advice.rules.reset();
    cluster_.run(seconds(40));
    EXPECT_EQ(ask(advice).ring->advice.at(0).wanted, have) << "that autoscaler has ended";
}

TEST_F(RingChangesTest, OfTwoAutoscalersNeitherIsAdvisedToRemoveANodeThatTheOtherNeeds) {
    const server::CapacityRules small{.least = 3, .ample_for = seconds(20)}, large{.least = 4};
    const auto send = [this](Action action, const server::CapacityRules& rules, Duration lasts = seconds(200)) {
        server::RingRequest request;
        request.action = action;
        request.rules = rules;
        request.note.lasts = lasts;
        cluster_.run(seconds(1));
        return ask(request);
    };
    const auto wanted = [&] { return send(Action::advice, small).ring->advice.at(0).wanted; };
    for (const std::uint32_t node : {1u, 2u, 3u, 4u}) cluster_.at(node).step(port::BusyMeasured{50, nullptr});
    cluster_.run(seconds(130));
    send(Action::targets, large);
    EXPECT_EQ(wanted(), 4u) << "an autoscaler asks for advice before it sends its targets";
    send(Action::targets, large, seconds(0));
    EXPECT_EQ(wanted(), 3u) << "the other autoscaler has exited";
    send(Action::targets, large);
    cluster_.run(seconds(150));
    send(Action::targets, small);
    EXPECT_EQ(wanted(), 4u);
    cluster_.run(seconds(60));
    EXPECT_EQ(wanted(), 3u) << "the other autoscaler was killed";
}

TEST_F(RingChangesTest, AnAutoscalerLearnsTheClaimsOfOthersUntilTheyAreReplacedOrExpire) {
    const auto send = [this](Action action, const char* autoscaler, std::vector<server::MachineClaim> claims = {}) {
        server::RingRequest request;
        request.action = action;
        request.autoscaler = autoscaler;
        request.claims = std::move(claims);
        return ask(request);
    };
    const auto known_to = [&](const char* autoscaler) {
        std::string out;
        const auto answer = send(Action::advice, autoscaler);
        for (const auto& claim : answer.ring->claims) out += (claim.is_requested ? "+" : "-") + claim.name;
        return out;
    };
    ASSERT_TRUE(send(Action::claims, "a", {{"n1", true, seconds(20)}, {"n2", false, seconds(600)}}).ring);
    EXPECT_EQ(send(Action::claims, "b", {{"n3", true, seconds(600)}}).ring->claims.size(), 2u);
    EXPECT_EQ(known_to("a"), "+n3");
    EXPECT_EQ(known_to("b"), "+n1-n2");
    cluster_.run(seconds(30));
    EXPECT_TRUE(send(Action::claims, "a", {{std::string(1024 * 1024, 'n'), true, seconds(20)}}).failure);
    EXPECT_EQ(known_to("b"), "-n2");
    ASSERT_TRUE(send(Action::claims, "a").ring);
    EXPECT_EQ(known_to("b"), "");
}

TEST_F(AutoscaledRingTest, ARequestEndsOnceItsNodeHasJoined) {
    claim("a", {{"node-4", true, seconds(900)}, {"node-5", true, seconds(900)}});
    cluster_.come_home_empty(4);
    const std::vector<server::MachineClaim> left = claim("b", {}).claims;
    ASSERT_EQ(left.size(), 1u);
    EXPECT_EQ(left[0].name, "node-5");
}

TEST_F(AutoscaledRingTest, ANodeThatHandsOverItsDataIsNotRecordedAsForceRemoved) {
    server::RingRequest request = plan();
    request.leave = {"node-4"};
    begin(request);
    finish_rebalancing();
    EXPECT_TRUE(claim("a", {}).force_removed.empty());
}

TEST_F(AutoscaledRingTest, AMemberThatJoinsLaterLearnsOfAForcedRemoval) {
    force_remove_node_4();
    const std::uint32_t successor = cluster_.come_home_empty(3);
    cluster_.run(seconds(1));
    EXPECT_EQ(claim("a", {}, successor).force_removed.count("node-4"), 1u);
}

TEST_F(AutoscaledRingTest, EveryMemberRemembersAForcedRemovalAfterARestart) {
    force_remove_node_4();
    cluster_.run(seconds(60));
    for (std::uint32_t node = 1; node <= 3; ++node) cluster_.at(node).restart();
    for (std::uint32_t node = 1; node <= 3; ++node)
        EXPECT_EQ(claim("a", {}, node).force_removed, std::set<std::string>{"node-4"}) << node;
}

TEST_F(AutoscaledRingTest, ADamagedListOfForcedRemovalsIsRestoredByTheOtherMembers) {
    force_remove_node_4();
    for (const View content : {View(), View("ASHRFRM1 and then something else")}) {
        ASSERT_TRUE(base::write_whole_file(cluster_.at(1).disk, "force_removed", content));
        restart(1);
        cluster_.run(seconds(40));
        EXPECT_EQ(claim("a", {}).force_removed.count("node-4"), 1u);
        EXPECT_NE(View(*base::read_whole_file(cluster_.at(1).disk, "force_removed", 4096)), content);
    }
}

TEST_F(RingChangesTest, TheStatusEstimatesHowLongARebuildWillTake) {
    const NodeId rebuilt = cluster_.at(2).ledger->state().node;
    std::uint32_t left_milli = 600;
    cluster_.change([&](std::uint32_t, wire::Message& message) {
        if (auto* gossip = std::get_if<wire::GossipDelta>(&message))
            for (wire::RosterEntry& entry : gossip->entries)
                if (entry.node == rebuilt) entry.refilling_milli = left_milli;
    });
    const auto warnings_after = [this](Duration time) {
        cluster_.run(time);
        return kit::joined(ask({}).ring->warnings);
    };
    EXPECT_EQ(warnings_after(seconds(30)), "node 2 is being rebuilt, and no progress has been measured yet");
    for (; left_milli > 540; left_milli -= 10) cluster_.run(seconds(10));
    EXPECT_TRUE(warnings_after(seconds(4)).starts_with("node 2 is being rebuilt, which will take about "));
    cluster_.lose({4});
    EXPECT_EQ(warnings_after(seconds(4)), "node 2 is being rebuilt, and may need these nodes that are down: node 4");
    left_milli = 0;
    EXPECT_EQ(warnings_after(seconds(30)), "");
}

TEST_F(RingChangesTest, APlanCannotBeCommittedTwiceOrWhenOutdated) {
    server::RingRequest request = plan();
    request.leave = {"node 2"};
    const Answer early = ask(request);
    request.leave = {"node 3"};
    const std::uint64_t begun = begin(request);
    const Answer twice = ask(commit(begun));
    ASSERT_TRUE(twice.failure);
    EXPECT_NE(twice.failure->error.detail.find("already been committed"), std::string::npos) << twice.value();
    const Answer outdated = ask(commit(early.ring->plan));
    ASSERT_TRUE(outdated.failure);
    EXPECT_NE(outdated.failure->error.detail.find("has changed since"), std::string::npos) << outdated.value();
    EXPECT_EQ(ask(commit(17)).failure->error.code, Code::not_found);
    finish_rebalancing();
}

TEST_F(RingChangesTest, ARiskyPlanIsRefusedAndTheErrorNamesTheOptionThatAllowsIt) {
    server::RingRequest request = plan();
    request.leave = {"node 2", "node 3"};
    const Answer refused = ask(request);
    ASSERT_TRUE(refused.failure);
    EXPECT_NE(refused.failure->error.detail.find("--allow few-nodes"), std::string::npos) << refused.value();
    request.allow = {"few-nodes"};
    EXPECT_TRUE(ask(request).ring);
    request.leave = {"nobody"};
    EXPECT_EQ(ask(request).failure->error.code, Code::not_found);
    request.leave = {};
    request.dead = {"node 4"};
    EXPECT_NE(ask(request).failure->error.detail.find("is up"), std::string::npos);
}

TEST_F(RingChangesTest, ForceRemovingADownNodeCompletesAndKeepsAllKeys) {
    cluster_.lose({4});
    server::RingRequest request = plan();
    request.dead = {"node 4"};
    begin(request);
    finish_rebalancing();
    EXPECT_EQ(cluster_.at(1).node->ring().members.size(), 3u);
    expect_all_there({1, 2, 3});
}

TEST_F(RingChangesTest, PauseHaltsARebalancingAndCancelRevertsIt) {
    const std::uint32_t newcomer = cluster_.add(wire::JoinMode::manual);
    cluster_.run(seconds(3));
    EXPECT_EQ(ask({}).ring->waiting, std::vector<std::string>{"node 5"});
    server::RingRequest request = plan();
    request.join = {"node 5"};
    begin(request);
    server::RingRequest pause;
    pause.action = Action::pause;
    EXPECT_TRUE(ask(pause).ring->paused);
    cluster_.run(seconds(20));
    EXPECT_FALSE(cluster_.is_settled(1));
    pause.action = Action::cancel;
    EXPECT_TRUE(ask(pause).ring);
    pause.action = Action::resume;
    (void)ask(pause);
    finish_rebalancing();
    EXPECT_EQ(cluster_.at(1).node->ring().members.size(), 4u);
    EXPECT_EQ(cluster_.at(1).node->ring().member(NodeId{newcomer}), nullptr);
    expect_all_there({1, 2, 3, 4});
}

TEST_F(RingChangesTest, ChangingATablesReplicaCountAddsAndDropsCopies) {
    const Answer altered = administer({port::AlterTable{"default", {{"replicas", "4"}}}});
    ASSERT_TRUE(altered.table) << altered.value();
    EXPECT_EQ(altered.table->replication.replicas, 4u);
    finish_rebalancing();
    for (std::uint32_t node = 1; node <= 4; ++node) EXPECT_EQ(held_by(node), 60u) << node;
    ASSERT_TRUE(administer({port::AlterTable{"default", {{"replicas", "2"}}}}).table);
    finish_rebalancing();
    cluster_.run(seconds(10));
    std::size_t copies = 0;
    for (std::uint32_t node = 1; node <= 4; ++node) copies += held_by(node);
    EXPECT_EQ(copies, 120u) << "former owners keep nothing";
    expect_all_there({1, 2, 3, 4});
}

}  // namespace
}  // namespace ashlar::test
