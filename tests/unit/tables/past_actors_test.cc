// Tests that causal contexts drop old writer IDs (actors) only once no member can still deliver a version with such an
// ID.
#include <gtest/gtest.h>

#include "kit/entry.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

ClusterOptions impatient(std::uint32_t nodes) {
    ClusterOptions out{nodes};
    out.limits.context_actors = 2;
    out.limits.convergence_target = seconds(3);
    out.limits.tombstone_grace = milliseconds(500);
    return out;
}

/// Overwrites the key at each of the nodes in turn, for this long.
void keep_writing(TestCluster& cluster, Duration time, std::initializer_list<std::uint32_t> nodes = {1, 2, 3}) {
    const Instant end = cluster.at(1).now.steady + time;
    while (cluster.at(1).now.steady < end)
        for (const std::uint32_t node : nodes) {
            ASSERT_TRUE(cluster.call(node, overwriting("value")).ok());
            cluster.run(milliseconds(200));
        }
}

/// Returns the epoch below which all writer IDs were dropped from the node's entry of "key", or 0 if none were.
std::uint64_t past_at(TestCluster& cluster, std::uint32_t node) {
    const auto found = cluster.at(node).engine->get(EntryKey{kit::hash64("key"), TableId{1}, "key"});
    return kit::past_of(kit::EntryWalk(found->entry()).context());
}

TEST(VectorClockPruning, AKeyWithALongVectorClockDropsItsOldWriterIds) {
    TestCluster cluster(impatient(3));
    keep_writing(cluster, seconds(20));
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_GT(past_at(cluster, node), 0u) << node;
    EXPECT_EQ(cluster.get(2, "key", all).value(), "value");
}

TEST(VectorClockPruning, ASingleNodeDropsOldWriterIdsWithoutAntiEntropy) {
    TestCluster cluster(impatient(1));
    // Stores an entry whose context has many old writer IDs, as an earlier release would leave it.
    kit::CausalContext context;
    for (std::uint64_t node = 2; node < 30; ++node) context.raise(Actor{NodeId{node}, 1, 0}, 1);
    kit::StoredVersion version;
    version.dot = Dot{Actor{NodeId{2}, 1, 0}, 1};
    const Bytes entry = kit::write_entry(kit::EntryHead{kit::resolver_tag("dotted_version_vector"), 1}, context,
                                         std::span(&version, 1));
    const Write write{EntryKey{kit::hash64("key"), TableId{1}, "key"}, entry};
    ASSERT_TRUE(cluster.at(1).engine->apply(std::span(&write, 1)));
    keep_writing(cluster, seconds(10), {1});
    EXPECT_GT(past_at(cluster, 1), 0u);
}

TEST(VectorClockPruning, OldWriterIdsStayInTheCausalContextWhileAMemberIsDown) {
    TestCluster cluster(impatient(5));
    cluster.lose({5});
    keep_writing(cluster, seconds(30));
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(past_at(cluster, node), 0u) << node;
    cluster.bring_back(5);
    keep_writing(cluster, seconds(20));
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_GT(past_at(cluster, node), 0u) << node;
}

/// The hint may be the only copy of a version with an old writer ID.
TEST(VectorClockPruning, OldWriterIdsStayInTheCausalContextWhileAHintIsUndelivered) {
    TestCluster cluster(impatient(5));
    cluster.lose({3});
    ASSERT_TRUE(cluster.put(1, "another", "value", all).ok());
    std::uint32_t keeper = 0;
    for (const std::uint32_t node : {4u, 5u})
        if (!cluster.at(node).node->facts().hints.empty()) keeper = node;
    ASSERT_NE(keeper, 0u) << "a stand-in keeps the write for node 3";
    cluster.isolate(3, false);
    cluster.silence(3, keeper);
    cluster.tell(3, PeerState::alive);
    keep_writing(cluster, seconds(30));
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(past_at(cluster, node), 0u) << node;
    cluster.isolate(3, false);
    keep_writing(cluster, seconds(30));
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_GT(past_at(cluster, node), 0u) << node;
}

/// A context that claims to cover all writers before a future epoch would hide new writes until then.
TEST(VectorClockPruning, AContextThatCoversAFutureEpochIsRejected) {
    TestCluster cluster(impatient(3));
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    Bytes context = cluster.get(1, "key").item.context;
    // The causal context follows a header of 17 bytes and precedes a checksum of 8 (docs/internals/disk.md).
    auto causal = kit::CausalContext::parse(View(context).substr(17, context.size() - 25));
    ASSERT_TRUE(causal);
    causal->see_past(1'000'000);
    context = context.substr(0, 17) + causal->encoded();
    kit::Writer(context).u64(kit::hash64(context));
    const Answer refused = cluster.call(1, TestNode::order_of(port::Call::put, "key", "value", context));
    ASSERT_TRUE(refused.failure);
    EXPECT_NE(refused.failure->error.detail.find("epoch 1000000"), std::string::npos) << refused.value();
}

}  // namespace
}  // namespace ashlar::test
