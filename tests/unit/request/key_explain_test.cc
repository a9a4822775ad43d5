// One key explained: which nodes hold it, which have hints for it, and which did not respond.
#include <gtest/gtest.h>

#include "server/inspect/messages.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Said = server::ExplainedReplica::Said;

const server::ExplainedReplica& of(const server::Explanation& explanation, std::uint32_t node) {
    for (const server::ExplainedReplica& replica : explanation.replicas)
        if (replica.node == NodeId{node}) return replica;
    static const server::ExplainedReplica nobody;
    ADD_FAILURE() << "node " << node << " is not named";
    return nobody;
}

TEST(KeyExplain, EqualReplicasAreShownEqual) {
    TestCluster cluster(4);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    for (std::uint32_t asked : {1u, 4u}) {
        server::Explanation told = cluster.explain(asked, "key");
        EXPECT_EQ(told.owners, 3u);
        ASSERT_EQ(told.replicas.size(), 4u);
        EXPECT_EQ(told.epoch, cluster.at(1).node->ring().epoch);
        EXPECT_TRUE(told.partition.holds(told.token));
        ASSERT_EQ(told.joined.versions.size(), 1u);
        EXPECT_EQ(told.joined.versions[0].bytes, 5u);
        EXPECT_EQ(told.joined.versions[0].kind, VersionKind::value);
        EXPECT_FALSE(told.joined.versions[0].writer.empty());
        for (std::size_t i = 0; i < told.replicas.size(); ++i) {
            const server::ExplainedReplica& replica = told.replicas[i];
            EXPECT_EQ(replica.rank, i + 1);
            EXPECT_EQ(replica.owner, i < 3);
            EXPECT_EQ(replica.said, replica.owner ? Said::entry : Said::nothing);
            EXPECT_EQ(replica.entry.hash, replica.owner ? told.joined.hash : 0);
            EXPECT_FALSE(replica.repaired);
            EXPECT_TRUE(replica.owes.empty());
        }
    }
}

TEST(KeyExplain, AKeyThatIsNowhereIsHeldByNobody) {
    TestCluster cluster(3);
    server::Explanation told = cluster.explain(2, "nothing");
    EXPECT_EQ(told.joined.bytes, 0u);
    for (const server::ExplainedReplica& replica : told.replicas) EXPECT_EQ(replica.said, Said::nothing);
}

TEST(KeyExplain, AnOwnerThatIsDownIsUnreachableAndItsHintIsSeenWhereItIsKept) {
    TestCluster cluster(4);
    server::Explanation before = cluster.explain(1, "key");
    const auto absent = static_cast<std::uint32_t>(before.replicas[1].node.value);
    const auto writer = static_cast<std::uint32_t>(before.replicas[0].node.value);
    const auto stand_in = static_cast<std::uint32_t>(before.replicas[3].node.value);
    cluster.isolate(absent);
    cluster.tell(absent, PeerState::down);
    cluster.run(seconds(4));
    ASSERT_TRUE(cluster.put(writer, "key", "value", all).ok());
    server::Explanation told = cluster.explain(writer, "key", milliseconds(200));
    EXPECT_TRUE(of(told, absent).said == Said::unreachable || of(told, absent).said == Said::silent);
    EXPECT_EQ(of(told, absent).state, PeerState::down);
    EXPECT_EQ(of(told, stand_in).stands_in_for, NodeId{absent});
    EXPECT_EQ(of(told, stand_in).said, Said::entry);
    EXPECT_EQ(of(told, stand_in).owes, std::vector<NodeId>{NodeId{absent}});
    EXPECT_EQ(told.joined.versions.size(), 1u);
    for (const server::ExplainedReplica& replica : told.replicas)
        EXPECT_EQ(replica.owes.size(), replica.node == NodeId{stand_in} ? 1u : 0u);

    cluster.tell(absent, PeerState::alive);
    cluster.isolate(absent, false);
    cluster.run(seconds(8));
    told = cluster.explain(writer, "key");
    EXPECT_EQ(of(told, absent).entry.hash, told.joined.hash);
    EXPECT_TRUE(of(told, stand_in).owes.empty()) << "paid";
}

TEST(KeyExplain, WhoSaysNothingIsNamedSilentByTheDeadline) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    cluster.silence(1, 3);
    server::Explanation told = cluster.explain(1, "key", milliseconds(300));
    EXPECT_EQ(of(told, 3).said, Said::silent);
    EXPECT_EQ(of(told, 2).said, Said::entry);
}

TEST(KeyExplain, WhatAReplicaLacksIsCountedAndAReadOfAllMendsIt) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "old", all).ok());
    // Two sides that do not see each other write on top of the same version.
    cluster.isolate(3);
    ASSERT_TRUE(cluster.put(1, "key", "new", one).ok());
    ASSERT_TRUE(cluster.put(3, "key", "other", one).ok());
    cluster.isolate(3, false);
    // No hint was delivered yet: the failure detectors have not noticed the interruption.
    server::Explanation told = cluster.explain(1, "key");
    EXPECT_EQ(told.joined.versions.size(), 3u) << "old, new and other: blind puts stand beside each other";
    EXPECT_EQ(of(told, 1).lacks, 1u);
    EXPECT_EQ(of(told, 3).lacks, 1u);
    EXPECT_TRUE(of(told, 1).repaired);
    EXPECT_EQ(of(told, 1).outdated, 0u);
    ASSERT_TRUE(cluster.get(2, "key", all).ok());
    cluster.run(milliseconds(100));
    told = cluster.explain(2, "key");
    for (const server::ExplainedReplica& replica : told.replicas) {
        EXPECT_EQ(replica.entry.hash, told.joined.hash);
        EXPECT_EQ(replica.lacks, 0u);
        EXPECT_FALSE(replica.repaired);
    }
}

TEST(KeyExplain, WhatWasReplacedElsewhereIsCountedAsOutdated) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "old", all).ok());
    cluster.isolate(3);
    Answer read = cluster.get(1, "key", one);
    port::Request put = TestNode::put_request("key", "new");
    put.item.context = read.item.context;
    put.item.has_context = true;
    put.consistency = one;
    ASSERT_TRUE(cluster.call(1, put).ok());
    cluster.isolate(3, false);
    server::Explanation told = cluster.explain(3, "key");
    EXPECT_EQ(told.joined.versions.size(), 1u);
    EXPECT_EQ(of(told, 3).lacks, 1u);
    EXPECT_EQ(of(told, 3).outdated, 1u);
    EXPECT_TRUE(of(told, 3).repaired);
    EXPECT_FALSE(of(told, 1).repaired);
}

TEST(KeyExplain, ATombstoneIsShownAsOne) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.put(1, "key", "value", all).ok());
    port::Request remove = TestNode::order_of(port::Call::remove, "key");
    remove.consistency = all;
    ASSERT_TRUE(cluster.call(1, remove).ok());
    server::Explanation told = cluster.explain(2, "key");
    ASSERT_EQ(told.joined.versions.size(), 1u);
    EXPECT_EQ(told.joined.versions[0].kind, VersionKind::removed);
    EXPECT_EQ(told.joined.versions[0].bytes, 0u);
}

TEST(KeyExplain, AMissingTableAnEmptyKeyAndAStoppingNodeAreRefused) {
    TestNode stage;
    port::AdminRequest request{server::ExplainKey{"nosuch", "key"}};
    Answer answer = stage.administer(request);
    ASSERT_FALSE(answer.ok());
    EXPECT_EQ(answer.failure->error.code, Code::not_found);
    request.call = server::ExplainKey{"default", ""};
    answer = stage.administer(request);
    ASSERT_FALSE(answer.ok());
    EXPECT_EQ(answer.failure->error.code, Code::invalid_request);
    request.call = server::ExplainKey{"default", "key"};
    request.deadline = stage.now.steady + seconds(1);
    port::Ticket open = stage.ask(request);
    stage.step(port::StopAsked{});
    auto refused = stage.take(open);
    ASSERT_TRUE(refused && !refused->ok());
    EXPECT_EQ(refused->failure->error.code, Code::closed);
    stage.settle();
    EXPECT_TRUE(stage.is_stopped);
}

TEST(KeyExplain, AnAnswerNobodyAskedForChangesNothing) {
    TestNode stage;
    ASSERT_TRUE(stage.put("key", "value").ok());
    wire::Message answer = server::ExplainResponse{wire::Ref{1}, {}, Epoch{1}, "bytes that are no entry", {NodeId{9}}};
    stage.step(port::Heard{wire::Sender{NodeId{9}, 1}, port::Channel::link, &answer});
    EXPECT_EQ(stage.get("key").value(), "value");
}

}  // namespace
}  // namespace ashlar::test
