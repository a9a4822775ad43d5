// With an order-preserving partitioner and keys that share a prefix, a joining node gets as much data as the other
// nodes, and the plan reports that amount.
#include "balance/cut_ring.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

#include "balance/ring_plan.h"
#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "ordered.h"
#include "server/planning/plan_figures.h"

namespace ashlar::balance {
namespace {

const datacentre_aware::DatacentreAware spreads;
const ordered::Ordered in_order(1024, ordered::Alphabet::text);

Member node_of(std::uint64_t node) {
    return Member{NodeId{node}, "dc1", "r" + std::to_string(node), 1};
}

ledger::Agreed state_of(std::uint64_t nodes) {
    ledger::Agreed out;
    std::vector<Member> members;
    for (std::uint64_t node = 1; node <= nodes; ++node) members.push_back(node_of(node));
    PlanRequest request;
    request.members = members;
    out.ring = in_order.plan(request).value();
    out.tables.resize(1);
    out.tables[0].id.value = 1;
    return out;
}

/// Returns the reports of nodes that each hold 10,000 keys of 100 bytes, such as k000000, k000100 and so on.
std::vector<MeasuredNode> keys_that_begin_alike(std::uint64_t nodes, const std::string& beginning) {
    std::vector<MeasuredNode> out;
    for (std::uint64_t node = 1; node <= nodes; ++node) {
        out.push_back(MeasuredNode{NodeId{node}, seconds(60), {}});
        for (int number = 0; number < 100; ++number) {
            const std::string digits = std::to_string(100 + number).substr(1) + "0000";
            out.back().partitions.push_back({in_order.token(beginning + digits), 0, 0, 0, 10'000});
        }
    }
    return out;
}

TEST(OrderedRingSplit, RecognisesOrderPreservingPartitioners) {
    EXPECT_TRUE(keeps_order(in_order));
    EXPECT_FALSE(keeps_order(equal_partitions::EqualPartitions(1024)));
}

TEST(OrderedRingSplit, KeysWithACommonPrefixAreSpreadEvenlyWhenANodeJoins) {
    for (const std::uint64_t nodes : {3u, 5u}) {
        ledger::Agreed state = state_of(nodes);
        const CutRing cut = cut_by_data(state.ring, keys_that_begin_alike(nodes, "k"));
        ASSERT_EQ(std::accumulate(cut.bytes.begin(), cut.bytes.end(), std::uint64_t{0}), 1'000'000u);
        RingEdit edit;
        edit.join = {node_of(nodes + 1)};
        deal_by_data(edit, cut);
        const WantedRing wanted = plan_ring(state, edit, in_order, spreads).value();
        const server::RingReport report =
            server::figures({state.ring, state.tables, spreads}, {wanted.ring, state.tables, spreads}, "",
                            server::DataSpread::exactly(cut.ring, cut.bytes));
        EXPECT_EQ(wanted.ring.claims.size(), cut.ring.claims.size()) << "nobody knows where to cut further";
        const auto share = static_cast<std::uint32_t>(3'000'000 / (nodes + 1));
        for (const server::PlannedNode& node : report.nodes) {
            EXPECT_NEAR(node.held_then, share, share / 10) << "n" << node.node.value << " of " << nodes + 1;
            if (node.node == edit.join[0].node) {
                EXPECT_EQ(node.receives, node.held_then);
            }
        }
    }
}

TEST(OrderedRingSplit, KeysThatAllHaveTheSameTokenDoNotMoveWhenANodeJoins) {
    ledger::Agreed state = state_of(3);
    const CutRing cut = cut_by_data(state.ring, keys_that_begin_alike(3, "customer/"));
    const auto holds = [&cut](std::uint64_t bytes) { return std::ranges::count(cut.bytes, bytes); };
    EXPECT_EQ(holds(1'000'000), 1) << "all have the same eight bytes";
    RingEdit edit;
    edit.join = {node_of(4)};
    deal_by_data(edit, cut);
    const WantedRing wanted = plan_ring(state, edit, in_order, spreads).value();
    const Token token = in_order.token("customer/");
    EXPECT_EQ(wanted.ring.claims[wanted.ring.partition_of(token)].owner,
              state.ring.claims[state.ring.partition_of(token)].owner);
}

TEST(OrderedRingSplit, APartitionIsSplitUsingTheSizesReportedByItsLargestReplica) {
    Ring ring;
    ring.members = {node_of(1), node_of(2)};
    ring.claims = {Claim{0, NodeId{1}}, Claim{1000, NodeId{2}}};
    const std::vector<MeasuredNode> measured = {{NodeId{1}, seconds(9), {{0, 0, 0, 0, 7}, {500, 0, 0, 0, 5}}},
                                                {NodeId{2}, seconds(9), {{0, 0, 0, 0, 9}, {1000, 0, 0, 0, 3}}}};
    const CutRing cut = cut_by_data(ring, measured);
    EXPECT_EQ(cut.ring.claims, (std::vector<Claim>{{0, NodeId{1}}, {500, NodeId{1}}, {1000, NodeId{2}}}));
    EXPECT_EQ(cut.bytes, (std::vector<std::uint64_t>{7, 5, 3}));
    EXPECT_TRUE(cut_by_data(ring, {}).bytes.empty()) << "nobody says";
}

}  // namespace
}  // namespace ashlar::balance
