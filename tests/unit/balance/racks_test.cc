// Tests that replicas stay in different racks while a cluster grows and shrinks, even with a replicator that ignores
// racks.
#include <gtest/gtest.h>

#include "equal_partitions.h"
#include "hash_ring.h"
#include "partitioner/rings.h"
#include "ring/rack_plan.h"
#include "server/planning/rack_risk.h"
#include "simple.h"

namespace ashlar::balance {
namespace {

using contract::held;

const simple::Simple next_of_any_rack;

class RacksTest : public testing::Test {
protected:
    static Member in_rack(std::uint32_t number, std::uint32_t rack) {
        return contract::member(number, 1, "dc1", "r" + std::to_string(rack));
    }
    void change_to(std::vector<Member> members) {
        const Ring before = ring_;
        PlanRequest request;
        request.members = members;
        request.current = before.claims.empty() ? nullptr : &before;
        const equal_partitions::EqualPartitions partitioner(1024);
        ring_ = ring::plan_over_racks(partitioner, next_of_any_rack, Replication{}, request).value();
        EXPECT_EQ(ring_.members, members) << "with their own capacities";
        members_ = std::move(members);
        if (before.claims.empty()) return;
        std::uint64_t least = 0;
        auto was = held(before, 3);
        for (const auto& [node, share] : held(ring_, 3)) least += share > was[node] ? share - was[node] : 0;
        EXPECT_LE(contract::moved(before, ring_, 3) * 100, least * 110) << members_.size() << " nodes";
    }
    void join(std::uint32_t number, std::uint32_t rack) { change_to(contract::with(members_, in_rack(number, rack))); }
    std::uint32_t crowded() const { return ring::crowded_ppm(ring_, next_of_any_rack, Replication{}); }

    Ring ring_;
    std::vector<Member> members_;
};

TEST_F(RacksTest, ReplicasStayInThreeRacksWhileTheClusterGrowsAndShrinks) {
    change_to(contract::sorted({in_rack(0, 0), in_rack(1, 1), in_rack(2, 2)}));
    for (std::uint32_t number = 3; number < 15; ++number) {
        join(number, number % 3);
        EXPECT_LE(crowded(), 5'000u) << members_.size() << " nodes";
    }
    EXPECT_LE(contract::imbalance_milli(ring_, 3), 1030u) << "racks of one size: all nodes hold as much";
    for (std::uint32_t number = 14; number > 3; --number) {
        change_to(contract::without(members_, in_rack(number, 0).node));
        EXPECT_LE(crowded(), 20'000u) << members_.size() << " nodes";
    }
}

TEST_F(RacksTest, ReplicasAreInDifferentRacksInANewClusterAndWhileFourRacksGrow) {
    std::vector<Member> members;
    for (std::uint32_t number = 0; number < 4; ++number) members.push_back(in_rack(number, number % 3));
    change_to(contract::sorted(members));
    EXPECT_LE(crowded(), 5'000u);
    ring_ = {};
    members.clear();
    for (std::uint32_t number = 0; number < 4; ++number) members.push_back(in_rack(number, number));
    change_to(contract::sorted(members));
    for (std::uint32_t number = 4; number < 12; ++number) {
        join(number, number % 4);
        EXPECT_LE(crowded(), 10'000u) << members_.size() << " nodes";
    }
}

TEST_F(RacksTest, SpreadingOverRacksDoesNotIncreaseTheNumberOfVirtualNodes) {
    constexpr std::uint32_t tokens = 8, nodes = 5;
    for (std::uint32_t first = 0; first < 200; first += nodes) {
        std::vector<Member> members;
        for (std::uint32_t number = 0; number < nodes; ++number) members.push_back(in_rack(first + number, number % 2));
        members = contract::sorted(members);
        PlanRequest request;
        request.members = members;
        const auto ring = ring::plan_over_racks(hash_ring::HashRing(tokens), next_of_any_rack, Replication{}, request);
        EXPECT_EQ(ring.value().claims.size(), nodes * tokens + 1) << "nodes from " << first;
    }
}

TEST_F(RacksTest, APlanThatPutsTwoReplicasInOneRackIsRefusedAndReportsTheAffectedPercentage) {
    change_to(contract::sorted({in_rack(0, 0), in_rack(1, 1), in_rack(2, 2)}));
    const std::vector<port::Table> tables(1);
    const Ring three = ring_;
    // Call the partitioner directly, which ignores racks, to get a ring with two replicas in one rack.
    const std::vector<Member> four = contract::with(members_, in_rack(3, 0));
    PlanRequest request;
    request.members = four;
    request.current = &three;
    const Ring crowded = equal_partitions::EqualPartitions(1024).plan(request).value();
    const auto placed = [&tables](const Ring& ring) { return PlacedTables{ring, tables, next_of_any_rack}; };
    const auto refused = server::check_rack_spread(placed(three), placed(crowded), {});
    ASSERT_FALSE(refused);
    for (const char* word : {"50.", "currently 0.0%", "--allow fewer-racks"})
        EXPECT_NE(refused.error().detail.find(word), std::string::npos) << refused.error().detail;
    EXPECT_TRUE(server::check_rack_spread(placed(three), placed(crowded), {"fewer-racks"}));
    EXPECT_TRUE(server::check_rack_spread(placed(crowded), placed(crowded), {})) << "no worse than today";
    join(3, 0);
    EXPECT_TRUE(server::check_rack_spread(placed(three), placed(ring_), {}));
    // A plan that adds a second rack to a cluster with one rack is accepted, because it makes no placement worse.
    std::vector<Member> one_rack;
    for (std::uint32_t number = 0; number < 12; ++number) one_rack.push_back(in_rack(number, 0));
    ring_ = {};
    change_to(contract::sorted(one_rack));
    const Ring before = ring_;
    join(12, 1);
    EXPECT_TRUE(server::check_rack_spread(placed(before), placed(ring_), {}));
    EXPECT_LE(contract::imbalance_milli(ring_, 3), 1100u) << "one node does not hold a copy of everything for it";
}

}  // namespace
}  // namespace ashlar::balance
