// Tests touches, which are gets that extend the TTL: when they write, and what they return if they cannot write.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::Request expiring(View value, Duration ttl) {
    port::Request out = TestNode::put_request("session", value);
    out.item.has_ttl = true;
    out.item.ttl = ttl;
    out.consistency = all;
    return out;
}

port::Request touching(Duration time = seconds(100), Consistency level = {}) {
    port::Request out = TestNode::order_of(port::Call::get, "session");
    out.item.touch = time;
    out.consistency = level;
    return out;
}

/// Returns the remaining TTL of a value in rounded seconds, or -1 if there is no such value.
std::int64_t left_s(TestCluster& cluster, const Answer& answer, std::size_t value = 0) {
    if (answer.item.versions.size() <= value) return -1;
    return (answer.item.versions[value].expires.us - cluster.at(1).now.wall.us + 500'000) / 1'000'000;
}
std::int64_t left_at(TestCluster& cluster, std::uint32_t node) {
    return left_s(cluster, cluster.get(node, "session", one));
}
std::int64_t touches(TestCluster& cluster, std::uint32_t node, const char* name = "touches") {
    return cluster.at(node).host->meter().value(name);
}

TEST(TtlExtension, ExtendsTheTtlWithAMarginAndWritesOnlyIfTheRemainingTtlIsTooShort) {
    for (const char* resolver : {"dotted_version_vector", "last_write_wins"}) {
        TestCluster cluster(ClusterOptions{4, 3, resolver});
        ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(10))).ok());
        const Answer before = cluster.get(1, "session"), touched = cluster.call(4, touching());
        EXPECT_EQ(touched.value(), "ann");
        EXPECT_EQ(left_s(cluster, touched), 125);
        EXPECT_EQ(touched.item.context, before.item.context) << "it makes no version";
        for (const std::uint32_t owner : {1u, 2u, 3u}) EXPECT_EQ(left_at(cluster, owner), 125);
        const std::uint64_t writes = cluster.said("write_request");
        cluster.run(seconds(20));
        EXPECT_EQ(left_s(cluster, cluster.call(2, touching())), 105);
        EXPECT_EQ(left_s(cluster, cluster.call(2, touching(seconds(1)))), 105) << "it never shortens a TTL";
        EXPECT_EQ(cluster.said("write_request"), writes);
        cluster.run(seconds(10));
        EXPECT_EQ(left_s(cluster, cluster.call(2, touching(seconds(100), one))), 125);
        cluster.run(seconds(126));
        EXPECT_EQ(cluster.call(2, touching()).value(), "(none)") << "what has expired stays so";
    }
}

TEST(TtlExtension, ExtendsAllSiblingsExceptThoseWithoutATtl) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.call(1, expiring("first", seconds(10))).ok());
    ASSERT_TRUE(cluster.call(2, expiring("second", seconds(20))).ok());
    ASSERT_TRUE(cluster.call(3, expiring("for good", seconds(0))).ok());
    const Answer touched = cluster.call(1, touching());
    ASSERT_EQ(touched.item.values, (std::vector<Bytes>{"first", "second", "for good"}));
    EXPECT_EQ(left_s(cluster, touched, 0), 125);
    EXPECT_EQ(left_s(cluster, touched, 1), 125);
    EXPECT_EQ(touched.item.versions[2].expires.us, 0);
}

TEST(TtlExtension, DoesNotUndoAConcurrentRemove) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(10))).ok());
    const Answer read = cluster.get(2, "session");
    cluster.hold_back("write_request");
    const port::Ticket touch = cluster.at(1).send(touching());
    cluster.run(milliseconds(20));
    const port::Ticket logout =
        cluster.at(2).send(TestNode::order_of(port::Call::remove, "session", {}, read.item.context));
    cluster.run(milliseconds(20));
    cluster.let_go();
    cluster.run(milliseconds(100));
    EXPECT_EQ(cluster.at(1).take(touch).value().value(), "ann");
    EXPECT_TRUE(cluster.at(2).take(logout).value().ok());
    for (const std::uint32_t owner : {1u, 2u, 3u}) EXPECT_EQ(cluster.get(owner, "session", one).value(), "(none)");
}

TEST(TtlExtension, AReplicaThatWasDownGetsTheLaterExpiry) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(10))).ok());
    cluster.lose({3});
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching())), 125);
    cluster.run(seconds(15));
    cluster.bring_back(3);
    cluster.isolate(3);
    EXPECT_EQ(cluster.get(3, "session", one).value(), "ann");
}

TEST(TtlExtension, ReturnsTheValueWithItsOldExpiryIfTooFewReplicasCanStoreTheExtension) {
    for (const bool is_noticed : {true, false}) {
        TestCluster cluster(3);
        ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(60))).ok());
        const WallTime expires = cluster.get(1, "session").item.versions.at(0).expires;
        is_noticed ? cluster.lose({2, 3}) : cluster.hold_back("write_request");
        const Answer answer = cluster.call(1, touching(seconds(100), one));
        ASSERT_EQ(answer.value(), "ann");
        EXPECT_EQ(answer.item.versions[0].expires, expires);
        EXPECT_EQ(answer.item.achieved.synced, 0u);
        EXPECT_EQ(touches(cluster, 1, "touches_missed"), 1);
    }
}

TEST(TtlExtension, AnExtensionThatReachedOnlyOneReplicaIsCopiedToTheOthersByTheNextTouch) {
    TestCluster cluster(3);
    cluster.hold_back_comparisons();
    cluster.hold_back("push_hint");
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(60))).ok());
    cluster.isolate(1);
    ASSERT_TRUE(cluster.call(1, touching(seconds(100), one)).ok());
    const std::int64_t left = left_at(cluster, 1);
    ASSERT_GT(left, 100);
    cluster.isolate(1, false);
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching())), left);
    EXPECT_EQ(touches(cluster, 1), 1);
    EXPECT_EQ(left_at(cluster, 3), left);
}

TEST(TtlExtension, SucceedsThroughTheOtherReplicasIfTheCoordinatorsDiskIsFull) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(10))).ok());
    cluster.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching())), 125);
    for (const std::uint32_t owner : {2u, 3u}) EXPECT_EQ(left_at(cluster, owner), 125);
    cluster.at(2).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching(seconds(1'000)))), 125) << "one disk is no quorum";
    EXPECT_EQ(touches(cluster, 1, "touches_missed"), 1);
}

TEST(TtlExtension, WorksOnASingleNode) {
    TestCluster cluster(1, 1);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(10))).ok());
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching())), 125);
    EXPECT_EQ(left_at(cluster, 1), 125);
}

TEST(TtlExtension, ExtendsNothingInAReadOnlyTable) {
    TestCluster cluster(3);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(60))).ok());
    cluster.at(1).ask({port::AlterTable{"default", {{"read-only", "true"}}}});
    cluster.run(seconds(3));
    EXPECT_EQ(left_s(cluster, cluster.call(1, touching())), 57);
}

TEST(TtlExtension, IsRejectedInACrdtTable) {
    TestCluster cluster(ClusterOptions{3, 3, "crdt"});
    EXPECT_NE(cluster.call(1, touching()).value().find("never expire"), std::string::npos);
}

TEST(TtlExtension, AValueIsPurgedOnlyAfterItsExtendedExpiry) {
    ClusterOptions cast;
    cast.limits.convergence_target = seconds(3);
    cast.limits.tombstone_grace = seconds(5);
    TestCluster cluster(cast);
    ASSERT_TRUE(cluster.call(1, expiring("ann", seconds(5))).ok());
    ASSERT_TRUE(cluster.call(1, touching(seconds(40))).ok());
    cluster.run(seconds(45));
    EXPECT_EQ(cluster.get(2, "session", all).value(), "ann");
    const WallTime expires = cluster.get(2, "session").item.versions.at(0).expires;
    cluster.run(seconds(40));
    const auto& permits = cluster.at(2).engine->retirements;
    EXPECT_TRUE(std::ranges::any_of(permits, [&](const Retirement& one) { return expires < one.forget_before; }));
}

}  // namespace
}  // namespace ashlar::test
