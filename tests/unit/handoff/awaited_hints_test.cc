// After a node returns, reads avoid it until it has received the hints that other nodes hold for it.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// A cluster in which nodes 1 to 3 are the replicas of all keys. Nodes 2 and 3 were down while "key" was written, and
/// are back, but their hints have not arrived yet. Node 1 is suspect, so that reads go to nodes 2 and 3 first.
class ReplicasAwaitingHints : public testing::Test {
protected:
    ReplicasAwaitingHints() {
        cluster_.lose({2, 3});
        EXPECT_TRUE(cluster_.put(4, "key", "value").ok());
        cluster_.run(seconds(6));  // Wait until the write has completed.
        for (const char* way : {"push_hint", "hash_request", "group_request"}) cluster_.hold_back(way);
        for (std::uint32_t node : {2u, 3u}) {
            cluster_.at(node).restart();
            cluster_.isolate(node, false);
            cluster_.tell(node, PeerState::alive);
        }
        cluster_.run(seconds(3));
        cluster_.tell(1, PeerState::suspect);
        cluster_.run(seconds(1));
    }
    std::uint64_t asked_for_a_read() {
        const std::uint64_t before = cluster_.said("read_request");
        EXPECT_EQ(cluster_.get(4, "key").value(), "value");
        return cluster_.said("read_request") - before;
    }

    TestCluster cluster_{5};
};

TEST_F(ReplicasAwaitingHints, AReadFindsAWriteAlthoughTwoReplicasAreStillWaitingForItsHints) {
    EXPECT_EQ(asked_for_a_read(), 3u) << "the third owner, too";
    port::Request page;
    page.call = port::Call::scan;
    EXPECT_EQ(cluster_.call(4, page).items.size(), 1u);
    // Once the hints have arrived, two replicas are enough again.
    cluster_.let_go();
    cluster_.run(seconds(3));
    EXPECT_EQ(held(cluster_, 2, "key"), "value");
    EXPECT_EQ(asked_for_a_read(), 2u);
}

TEST_F(ReplicasAwaitingHints, ReadsUseReplicasThatAwaitHintsIfTheOtherReplicaDoesNotRespond) {
    const Instant before = cluster_.at(4).now.steady;
    cluster_.silence(1, 4);  // Node 1 stops responding, but is not marked down.
    EXPECT_TRUE(cluster_.get(4, "key").ok());
    EXPECT_LT((cluster_.at(4).now.steady - before).us, milliseconds(500).us) << "it does not wait for the silent one";
    cluster_.lose({1});
    EXPECT_TRUE(cluster_.get(4, "key").ok());
    port::Request page;
    page.call = port::Call::scan;
    EXPECT_TRUE(cluster_.call(4, page).ok());
}

TEST_F(ReplicasAwaitingHints, AReplicaStopsWaitingForItsHintsAfterFiveMinutes) {
    cluster_.run(seconds(301));
    const std::uint64_t before = cluster_.said("read_request");
    EXPECT_TRUE(cluster_.get(4, "key").ok());
    EXPECT_EQ(cluster_.said("read_request") - before, 2u);
}

}  // namespace
}  // namespace ashlar::test
