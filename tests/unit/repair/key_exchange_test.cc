// Anti-entropy within a key group transfers only the keys that differ, however large the group is.
#include <gtest/gtest.h>

#include "kit/text.h"
#include "repair/hash_tree/key_slices.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

class GroupRepair : public testing::Test {
protected:
    static ClusterOptions cast() {
        ClusterOptions out{2, 2};
        out.limits.convergence_target = seconds(3);
        out.limits.group_keys_warn = 1000;
        out.group_by = "/";
        return out;
    }
    void begin() {
        cluster.emplace(cast());
        cluster->hold_back_comparisons();
    }
    /// Stores the keys numbered from `first` up to but excluding `end`, in steps of `step`, on one node only.
    void plant(std::uint32_t node, int first, int end, int step = 1, std::uint32_t writer = 1) {
        std::deque<Bytes> kept;
        wire::PushEntries give{{}, cluster->at(node).node->ring().epoch, TableId{1}, {}};
        const Bytes value(1000, 'v');
        for (int i = first; i < end; i += step) {
            Change change;
            change.value = value;
            change.dot = Dot{Actor{NodeId{writer}, 9, 0}, static_cast<std::uint64_t>(i + 1)};
            const View key = kept.emplace_back(kit::text("ann/", i));
            give.lines.push_back({token, key, kept.emplace_back(*cluster->at(1).resolver->update({}, change))});
        }
        const wire::Message message = give;
        cluster->at(node).step(port::Heard{{NodeId{3 - node}, 1}, port::Channel::background, &message});
    }
    std::map<Bytes, Bytes> held_by(std::uint32_t node) {
        std::map<Bytes, Bytes> out;
        const auto snapshot = cluster->at(node).engine->snapshot();
        const auto cursor = std::move(*snapshot->scan(ScanRange{{token, token}, TableId{1}, false, false, 0, {}, {}}));
        while (*cursor->next()) out.emplace(cursor->key().key, cursor->entry());
        return out;
    }
    /// Lets the two nodes converge, and returns the bytes of all repair messages.
    std::uint64_t heal(std::size_t keys) {
        const std::uint64_t before = cluster->repair_bytes();
        cluster->let_go();
        cluster->run(seconds(15));
        EXPECT_EQ(held_by(1).size(), keys);
        EXPECT_TRUE(held_by(1) == held_by(2));
        return cluster->repair_bytes() - before;
    }

    const Token token = kit::hash64("ann");
    std::optional<TestCluster> cluster;
};

TEST_F(GroupRepair, RepairingOneKeyInAGroupOfTwentyThousandTransfersAtMost64KB) {
    for (const std::uint32_t lacking : {1u, 2u}) {
        begin();
        plant(lacking, 1, 20'000);
        plant(3 - lacking, 0, 20'000);
        EXPECT_LE(heal(20'000), 64'000u);
    }
}

TEST_F(GroupRepair, MissingAndConflictingKeysAreMergedInBothDirections) {
    begin();
    for (const std::uint32_t node : {1u, 2u}) plant(node, 0, 5000);
    plant(1, 5000, 5100);
    plant(2, 5100, 5200);
    plant(1, 0, 5000, 50, 7);
    plant(2, 0, 5000, 125, 8);
    EXPECT_LE(heal(5200), 1'500'000u) << "of 5 MB";
}

TEST_F(GroupRepair, AGroupInWhichMostKeysDifferIsRepaired) {
    begin();
    plant(1, 0, 6000, 2);
    plant(2, 0, 6000, 3);
    heal(4000);
}

TEST_F(GroupRepair, TheNameAndSizeOfALargeKeyGroupAreGossipedToAllMembers) {
    begin();
    for (const std::uint32_t node : {1u, 2u}) plant(node, 0, 999);
    heal(999);
    for (const auto& seen : cluster->at(1).node->facts().standings) EXPECT_TRUE(seen.entry->large_groups.empty());
    plant(1, 999, 1200);
    heal(1200);
    for (const auto& seen : cluster->at(1).node->facts().standings) {
        ASSERT_EQ(seen.entry->large_groups.size(), 1u);
        EXPECT_EQ(seen.entry->large_groups[0].name, "ann/");
        EXPECT_EQ(seen.entry->large_groups[0].keys, 1200u);
    }
    for (int i = 0; i < 201; ++i)
        ASSERT_TRUE(cluster->call(1, TestNode::order_of(port::Call::remove, kit::text("ann/", i))).ok());
    cluster->run(seconds(10));
    for (const auto& seen : cluster->at(1).node->facts().standings) EXPECT_TRUE(seen.entry->large_groups.empty());
}

TEST(KeySlices, InvalidOrOversizedRequestsAreRejected) {
    EXPECT_TRUE(repair::check_slices({}, 14));
    EXPECT_FALSE(repair::check_slices({}, 15));
    EXPECT_FALSE(repair::check_slices({}, 200));
    EXPECT_TRUE(repair::check_slices({24, {1, 2}}, 32));
    EXPECT_FALSE(repair::check_slices({8, {1, 2}}, 8));
    EXPECT_FALSE(repair::check_slices({8, {2, 1}}));
    EXPECT_FALSE(repair::check_slices({8, {}}));
    EXPECT_FALSE(repair::check_slices({33, {1}}));
}

}  // namespace
}  // namespace ashlar::test
