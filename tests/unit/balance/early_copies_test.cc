// A move in progress: the early copies of writes, the estimate of the time left, and the limit of the joint stage.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// Every node starts with the first three nodes as the replicas of all keys. Anti-entropy is held back, so that a move
/// stays in its first stage, and whatever a future replica holds has come as an early copy.
class EarlyCopies : public testing::Test {
protected:
    void start(ClusterOptions options = {.nodes = 4}) {
        cluster_.emplace(options);
        cluster_->hold_back_comparisons();
    }
    server::RingReport ask(server::RingRequest::Action action, server::RingRequest request = {}) {
        request.action = action;
        port::AdminRequest order{server::ChangeRing{std::move(request)}};
        order.deadline = cluster_->at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster_->at(1).ask(order);
        cluster_->run(seconds(3));
        const auto answer = cluster_->at(1).take(ticket);
        EXPECT_TRUE(answer && answer->ring) << (answer ? answer->value() : "no answer");
        return answer && answer->ring ? *answer->ring : server::RingReport{};
    }
    void commit(const server::RingRequest& change) {
        server::RingRequest planned;
        planned.plan = ask(server::RingRequest::Action::plan, change).plan;
        ask(server::RingRequest::Action::commit, planned);
    }
    void raise_replicas(std::uint32_t replicas) {
        server::RingRequest change;
        change.replication.emplace_back("default", Replication{replicas, {}});
        commit(change);
    }
    EntryKey key() { return EntryKey{cluster_->at(1).partitioner.token("key"), TableId{1}, "key"}; }
    Bytes entry_at(std::uint32_t node) { return Bytes(cluster_->at(node).engine->snapshot()->get(key())->entry()); }
    std::int64_t count(std::uint32_t node, View name) { return cluster_->at(node).host->meter().counter(name).value; }
    std::int64_t sent() { return count(1, R"(early_copies{result="sent"})"); }
    std::int64_t skipped() { return count(1, R"(early_copies{result="skipped"})"); }
    std::int64_t dropped(std::uint32_t node) { return count(node, R"(early_copies_received{result="dropped"})"); }
    const port::RingMove& move() { return cluster_->at(1).ledger->state().agreed.move; }
    bool is_joint() { return std::ranges::count(move().spans, port::MoveStage::joint, &port::RingSpan::stage) != 0; }

    std::optional<TestCluster> cluster_;
};

TEST_F(EarlyCopies, AFutureReplicaStoresWritesAndRemovalsWithoutResponding) {
    start();
    ASSERT_TRUE(cluster_->put(1, "other", "value").ok());
    EXPECT_EQ(sent(), 0) << "nothing moves";
    raise_replicas(4);
    const auto responses = cluster_->said("write_response");
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    EXPECT_EQ(cluster_->said("write_response") - responses, 2u);
    const Bytes value = entry_at(4);
    EXPECT_FALSE(value.empty());
    EXPECT_EQ(value, entry_at(1));
    ASSERT_TRUE(cluster_->call(1, TestNode::order_of(port::Call::remove, "key")).ok());
    EXPECT_NE(entry_at(4), value);
    EXPECT_EQ(entry_at(4), entry_at(1));
    EXPECT_EQ(sent(), 2);
    EXPECT_NE(cluster_->at(4).node->peers().members.self().filling_milli, 0u) << "its ranges are still missing";
}

TEST_F(EarlyCopies, ACopyCountsTowardsNoQuorum) {
    start();
    raise_replicas(4);
    cluster_->silence(1, 2);
    cluster_->silence(1, 3);
    port::Request put = TestNode::put_request("key", "value");
    put.strict = true;
    EXPECT_FALSE(cluster_->call(1, put).ok());
    EXPECT_EQ(sent(), 1);
}

TEST_F(EarlyCopies, AFutureReplicaThatIsUnreachableOrSlowOrFullCostsNeitherAWriteNorAHint) {
    start();
    raise_replicas(4);
    cluster_->at(4).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    EXPECT_TRUE(cluster_->put(1, "key", "value", all).ok());
    EXPECT_EQ(dropped(4), 1);
    cluster_->at(1).unreachable = NodeId{4};
    EXPECT_TRUE(cluster_->put(1, "key", "value", all).ok());
    EXPECT_EQ(skipped(), 1);
    cluster_->at(1).unreachable.reset();
    cluster_->tell(4, PeerState::slow);
    cluster_->run(seconds(3));
    EXPECT_TRUE(cluster_->put(1, "key", "value", all).ok());
    EXPECT_EQ(skipped(), 2);
    cluster_->run(seconds(5));
    EXPECT_EQ(owed(*cluster_, 1, 4), 0u);
    EXPECT_EQ(sent(), 1);
}

TEST_F(EarlyCopies, ANodeThatDelaysWritesDropsCopiesOnlyWhileOtherWritesWait) {
    start();
    raise_replicas(4);
    TestNode& future = cluster_->at(4);
    future.engine->reported_health.emplace().write_slowdown_percent = 50;
    for (int i = 0; i < 3; ++i) {
        ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
        cluster_->run(seconds(2));
    }
    EXPECT_EQ(dropped(4), 0);
    const Bytes entry = entry_at(4);
    const Epoch term = future.node->metadata().catalogue.term({key().token, key().token});
    const wire::Sender sender{NodeId{1}, cluster_->at(1).ledger->state().life()};
    for (const bool is_copy : {false, true}) {
        const wire::Message write = wire::WriteRequest{{}, term, key(), entry, Sync::always, {}, seconds(1), is_copy};
        future.step(port::Heard{sender, port::Channel::link, &write});
    }
    EXPECT_EQ(dropped(4), 1);
}

TEST_F(EarlyCopies, TheStatusEstimatesTheTimeLeftFromTheLastRateUntilThereIsProgress) {
    start();
    raise_replicas(4);
    const server::RingReport status = ask(server::RingRequest::Action::status);
    EXPECT_NE(status.seconds, 0u);
    EXPECT_EQ(status.measured_bytes_per_second, 0u);
    cluster_->lose({2});
    EXPECT_EQ(ask(server::RingRequest::Action::status).seconds, 0u) << "nobody knows when the node will return";
}

TEST_F(EarlyCopies, ANodeOfAnOlderProtocolGetsNone) {
    start({.nodes = 5, .older = {5}});
    raise_replicas(5);
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    EXPECT_EQ(entry_at(4), entry_at(1));
    EXPECT_EQ(entry_at(5), "");
}

TEST_F(EarlyCopies, NoneAreSentWhileRebalancingIsPaused) {
    start();
    raise_replicas(4);
    ask(server::RingRequest::Action::pause);
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    EXPECT_EQ(sent(), 0);
}

TEST_F(EarlyCopies, ACancelledPlanLeavesNoCopyBehindEvenIfOneArrivesLate) {
    start();
    raise_replicas(4);
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    const Bytes entry = entry_at(4);
    ASSERT_FALSE(entry.empty());
    const Epoch old_term = cluster_->at(4).node->metadata().catalogue.term({key().token, key().token});
    ask(server::RingRequest::Action::cancel);
    cluster_->let_go();
    cluster_->run(seconds(30));
    ASSERT_TRUE(cluster_->is_settled(4));
    EXPECT_EQ(entry_at(4), "");
    for (const Epoch term : {old_term, cluster_->at(4).node->ring().epoch}) {
        const wire::Message late = wire::WriteRequest{{}, term, key(), entry, Sync::always, {}, {}, true};
        const wire::Sender sender{NodeId{1}, cluster_->at(1).ledger->state().life()};
        cluster_->at(4).step(port::Heard{sender, port::Channel::link, &late});
    }
    EXPECT_EQ(dropped(4), 2);
    EXPECT_EQ(entry_at(4), "");
}

TEST_F(EarlyCopies, TheCopiesForARemoteDataCentreCrossTheLinkOnce) {
    start({.nodes = 6, .replicas = 3});
    for (std::uint32_t node = 4; node <= 6; ++node) cluster_->at(node).node->peers().members.self().datacentre = "dc2";
    cluster_->run(seconds(5));
    raise_replicas(6);
    std::uint32_t from_coordinator = 0;
    cluster_->change([&](std::uint32_t from, wire::Message& message) {
        const auto* relayed = std::get_if<wire::RelayRequest>(&message);
        const auto* write = relayed != nullptr ? &relayed->write : std::get_if<wire::WriteRequest>(&message);
        if (from == 1 && write != nullptr && write->is_early_copy) ++from_coordinator;
    });
    ASSERT_TRUE(cluster_->put(1, "key", "value").ok());
    EXPECT_EQ(from_coordinator, 1u);
    for (std::uint32_t node = 4; node <= 6; ++node) EXPECT_EQ(entry_at(node), entry_at(1)) << node;
}

TEST_F(EarlyCopies, TheTimeLimitOfTheJointStageDoublesEachTimeThatItExpires) {
    start();
    cluster_->let_go();
    // No member ever appears to have verified its partitions.
    cluster_->change([](std::uint32_t, wire::Message& message) {
        if (auto* delta = std::get_if<wire::GossipDelta>(&message))
            for (wire::RosterEntry& entry : delta->entries) entry.joint_proven = {};
    });
    raise_replicas(4);
    std::vector<Epoch> attempts;
    std::vector<int> began;
    for (int second = 0; second < 300 && began.size() < 3; ++second) {
        if (is_joint() && (attempts.empty() || attempts.back() != move().spans.front().term)) {
            attempts.push_back(move().spans.front().term);
            began.push_back(second);
        }
        cluster_->run(seconds(1));
    }
    ASSERT_EQ(began.size(), 3u);
    EXPECT_NEAR(began[1] - began[0], 60, 5);
    EXPECT_NEAR(began[2] - began[1], 120, 5);
    cluster_->change({});
    cluster_->run(seconds(20));
    EXPECT_TRUE(cluster_->is_settled(1));
}

}  // namespace
}  // namespace ashlar::test
