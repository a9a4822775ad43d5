// Tests plans that balance load: how request counts are attributed to ring positions, and when requests or full disks
// justify moving data.
#include "server/planning/load_plan.h"

#include <gtest/gtest.h>

#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "partitioner/rings.h"
#include "server/planning/plan_figures.h"

namespace ashlar::balance {
namespace {

using contract::held;

ledger::Agreed agreed_on(std::uint32_t nodes) {
    ledger::Agreed out;
    PlanRequest request;
    const std::vector<Member> members = contract::equals(nodes);
    request.members = members;
    out.ring = equal_partitions::EqualPartitions(256).plan(request).value();
    return out;
}

/// Returns load reports in which each replica serves `each_minute` requests per minute for each partition, and twenty
/// times as many for every 24th partition.
std::vector<MeasuredNode> measured(const Ring& ring, std::uint32_t each_minute) {
    std::vector<MeasuredNode> out;
    for (const Member& member : ring.members) {
        MeasuredNode& node = out.emplace_back(MeasuredNode{member.node, seconds(90), {}});
        for (std::size_t i = 0; i < ring.claims.size(); ++i)
            if (std::ranges::count(contract::walk(ring, i, 3), member.node) != 0)
                node.partitions.push_back({ring.claims[i].first, each_minute * 3 / 2 * (i % 24 == 0 ? 20 : 1), 0, 0});
    }
    return out;
}

const datacentre_aware::DatacentreAware replicator;

server::KeyOwners owners_in(const Ring& ring) {
    return {ring, replicator, Replication{}};
}

TEST(RingPositionLoads, APositionsLoadIsTheSumOfTheRequestsToAllPartitionsThatItReplicates) {
    const Ring ring = agreed_on(6).ring;
    const std::vector<MeasuredNode> counts = measured(ring, 10);
    const server::ClaimLoads found = server::claim_loads(owners_in(ring), counts);
    EXPECT_TRUE(found.unknown.empty());
    EXPECT_EQ(found.requests, 10u * 3 * (245 + 11 * 20));
    for (const std::size_t hot : {24u, 25u, 26u}) EXPECT_EQ(found.loads[hot].requests, 10u * 22) << hot;
    EXPECT_EQ(found.loads[27].requests, 10u * 3);
}

TEST(RingPositionLoads, MembersWithoutStatisticsAreEstimatedFromTheOtherReplicas) {
    const Ring ring = agreed_on(6).ring;
    std::vector<MeasuredNode> counts = measured(ring, 10);
    counts[1].counted = seconds(1);
    counts.pop_back();
    const server::ClaimLoads found = server::claim_loads(owners_in(ring), counts);
    EXPECT_EQ(found.unknown, (std::vector<NodeId>{ring.members[1].node, ring.members[5].node}));
    const server::ClaimLoads all = server::claim_loads(owners_in(ring), measured(ring, 10));
    EXPECT_TRUE(std::ranges::equal(found.loads, all.loads, {}, &ClaimLoad::requests, &ClaimLoad::requests));
}

class BalancingTest : public testing::Test {
protected:
    server::RingReport plan(const server::ClaimLoads& loads) {
        const RingEdit edit = server::balancing_edit(state_.ring, loads, disks_);
        wanted_ = plan_ring(state_, edit, partitioner_, replicator).value().ring;
        const std::vector<port::Table> tables(1);
        server::RingReport report = server::figures({state_.ring, tables, replicator}, {wanted_, tables, replicator},
                                                    "", server::DataSpread(state_.ring, loads.copies));
        for (server::PlannedNode& node : report.nodes)
            node.disk_bytes = std::ranges::find(disks_, node.node, &server::DiskUse::node)->size;
        server::judge_balance(report, owners_in(state_.ring), owners_in(wanted_), loads, disks_);
        return report;
    }
    void commit() {
        state_.ring = wanted_;
        for (server::DiskUse& disk : disks_) disk.used = held(wanted_, 3)[disk.node];
    }

    ledger::Agreed state_ = agreed_on(6);
    Ring wanted_;
    equal_partitions::EqualPartitions partitioner_{256};
    std::vector<server::DiskUse> disks_ = [this] {
        std::vector<server::DiskUse> out;
        for (const auto& [node, share] : held(state_.ring, 3)) out.push_back({node, share, share * 4});
        return out;
    }();
};

TEST_F(BalancingTest, OnePlanBalancesTheRequestLoadAndASecondPlanReportsNoImprovement) {
    const auto counts = measured(state_.ring, 10);
    const server::RingReport first = plan(server::claim_loads(owners_in(state_.ring), counts));
    EXPECT_EQ(first.no_gain, "");
    EXPECT_FALSE(first.by_disk);
    EXPECT_GT(first.load_busiest_now, 1150u);
    EXPECT_LT(first.load_busiest_then, 1060u);
    commit();
    const server::RingReport second = plan(server::claim_loads(owners_in(state_.ring), measured(state_.ring, 10)));
    EXPECT_NE(second.no_gain, "") << second.load_busiest_now << " " << second.load_busiest_then;
}

TEST_F(BalancingTest, APlanReportsNoImprovementIfTooFewRequestsWereMeasured) {
    const server::ClaimLoads loads = server::claim_loads(owners_in(state_.ring), measured(state_.ring, 0));
    EXPECT_NE(plan(loads).no_gain.find("0 requests per minute"), std::string::npos);
}

TEST_F(BalancingTest, DataMovesOffAFullDiskAndALaterJoinDoesNotMoveItBack) {
    disks_[2].size = disks_[2].used * 5 / 4;
    const server::ClaimLoads loads = server::claim_loads(owners_in(state_.ring), measured(state_.ring, 10));
    const server::RingReport first = plan(loads);
    EXPECT_TRUE(first.by_disk);
    EXPECT_EQ(first.no_gain, "");
    EXPECT_LT(first.nodes[2].data_then * 100 / disks_[2].size, 50u);
    EXPECT_EQ(wanted_.members, state_.ring.members) << "with the capacities that they had";
    const NodeId full = disks_[2].node;
    commit();
    EXPECT_FALSE(plan(loads).by_disk);
    // A joining node takes data from all nodes in proportion to what they hold.
    RingEdit edit;
    edit.join = {contract::member(20)};
    const Ring more = plan_ring(state_, edit, partitioner_, replicator).value().ring;
    EXPECT_LE(held(more, 3)[full], held(state_.ring, 3)[full]);
    EXPECT_LE(contract::moved(state_.ring, more, 3) * 10, held(more, 3)[contract::member(20).node] * 12);
}

TEST_F(BalancingTest, AReplacementTakesOverExactlyThePartitionsOfTheOldNodeEvenInAnUnevenRing) {
    state_ = agreed_on(3);
    const Member old = state_.ring.members[0];
    for (std::size_t i = 0; i < state_.ring.claims.size() / 4; ++i) state_.ring.claims[i].owner = old.node;
    Member fresh = old;
    fresh.node = contract::member(20).node;
    std::vector<Claim> expected = state_.ring.claims;
    for (Claim& claim : expected)
        if (claim.owner == old.node) claim.owner = fresh.node;
    RingEdit edit;
    edit.replace = {{old.node, fresh}};
    const Ring ring = plan_ring(state_, edit, partitioner_, replicator).value().ring;
    EXPECT_TRUE(ring.claims == expected);
    EXPECT_EQ(ring.epoch.value, state_.ring.epoch.value + 1);
}

TEST_F(BalancingTest, AReplacementWithMoreCapacityGetsALargerShare) {
    const Member old = state_.ring.members[0];
    Member fresh = old;
    fresh.node = contract::member(20).node;
    fresh.capacity *= 2;
    RingEdit edit;
    edit.replace = {{old.node, fresh}};
    const Ring ring = plan_ring(state_, edit, partitioner_, replicator).value().ring;
    EXPECT_GT(held(ring, 3)[fresh.node] * 2, held(state_.ring, 3)[old.node] * 3);
}

/// Large partitions are swapped for small ones, so that every node keeps its number of partitions.
TEST_F(BalancingTest, ANodeWithAFullDiskExchangesItsLargePartitionsForSmallOnes) {
    std::vector<MeasuredNode> counts = measured(state_.ring, 10);
    const NodeId full = disks_[2].node;
    constexpr std::uint64_t large = 10'000'000;
    std::vector<std::uint64_t> sizes(256, large / 10);
    for (std::size_t i = 0; i < 256; ++i)
        if (state_.ring.claims[i].owner == full) sizes[i] = large;
    for (MeasuredNode& node : counts)
        for (wire::PartitionLoad& load : node.partitions) load.held_bytes = sizes[state_.ring.partition_of(load.first)];
    const auto used = [&](const Ring& ring) {
        std::map<NodeId, std::uint64_t> out;
        for (std::size_t i = 0; i < 256; ++i)
            for (const NodeId node : contract::walk(ring, i, 3)) out[node] += sizes[i];
        return out;
    };
    const std::uint64_t before = used(state_.ring)[full];
    for (server::DiskUse& disk : disks_) disk = {disk.node, used(state_.ring)[disk.node], before * 5 / 4};
    const server::RingReport report = plan(server::claim_loads(owners_in(state_.ring), counts));
    EXPECT_TRUE(report.by_disk);
    EXPECT_EQ(report.no_gain, "");
    EXPECT_LT(used(wanted_)[full] * 10, before * 9) << used(wanted_)[full];
}

}  // namespace
}  // namespace ashlar::balance
