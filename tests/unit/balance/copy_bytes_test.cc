// Tests the estimate of how much data a plan moves, which weights each table by the sizes that the members report.
#include "server/planning/copy_bytes.h"

#include <gtest/gtest.h>

#include "equal_partitions.h"
#include "partitioner/rings.h"
#include "simple.h"

namespace ashlar::balance {
namespace {

const simple::Simple next_nodes;

Ring ring_of(const std::vector<Member>& members, const Ring* current = nullptr) {
    PlanRequest request;
    request.members = members;
    request.current = current;
    return equal_partitions::EqualPartitions(256).plan(request).value();
}

/// Returns one table with three replicas and one with a single replica.
std::vector<port::Table> two_tables() {
    std::vector<port::Table> out(2);
    out[0].id = TableId{1};
    out[1].id = TableId{2};
    out[1].replication.replicas = 1;
    return out;
}

/// Returns what the members would report if one copy of each table had these sizes.
std::vector<MeasuredNode> having(const Ring& ring, std::uint64_t first, std::uint64_t second) {
    std::vector<MeasuredNode> out;
    for (const Member& member : ring.members) {
        const std::uint64_t one = contract::held(ring, 1)[member.node], three = contract::held(ring, 3)[member.node];
        out.push_back(MeasuredNode{
            member.node, seconds(0), {}, {{TableId{1}, first * three >> 32}, {TableId{2}, second * one >> 32}}});
    }
    return out;
}

constexpr std::uint64_t mega = 1'000'000;

TEST(DataSizeEstimate, TheSizeOfOneCopyOfATableIsEstimatedFromTheMembersReports) {
    const Ring ring = ring_of(contract::equals(5));
    const std::vector<port::Table> tables = two_tables();
    std::vector<MeasuredNode> measured = having(ring, 900 * mega, 50 * mega);
    measured[1].tables[0].bytes *= 2;  // This node still holds data that has moved away.
    measured[3].tables[0].bytes = 0;   // This node is still receiving its data.
    measured[4].tables.clear();        // This node runs an older version.
    server::CopyBytes found = server::copy_bytes({ring, tables, next_nodes}, {}, measured);
    EXPECT_NEAR(static_cast<double>(found[TableId{1}]), 900e6, 9e6);
    EXPECT_NEAR(static_cast<double>(found[TableId{2}]), 50e6, 1e6);
    EXPECT_TRUE(server::copy_bytes({ring, tables, next_nodes}, {}, {}).empty());
}

TEST(DataSizeEstimate, TheDataThatAPlanMovesIsWeightedByTableSize) {
    const std::vector<Member> members = contract::equals(4);
    const Ring ring = ring_of(members);
    const Member more = contract::member(9);
    const Ring next = ring_of(contract::with(members, more), &ring);
    const std::vector<port::Table> tables = two_tables();
    const auto share_of_newcomer = [&](std::uint64_t first, std::uint64_t second) {
        const server::RingReport report =
            server::figures({ring, tables, next_nodes}, {next, tables, next_nodes}, "", {},
                            server::CopyBytes{{TableId{1}, first}, {TableId{2}, second}});
        return std::ranges::find(report.nodes, more.node, &server::PlannedNode::node)->receives;
    };
    // Each of five nodes holds three fifths of the first table and one fifth of the second.
    EXPECT_NEAR(share_of_newcomer(mega, 0), 600'000, 10'000);
    EXPECT_NEAR(share_of_newcomer(0, mega), 200'000, 10'000);
    EXPECT_NEAR(share_of_newcomer(mega, 3 * mega), 300'000, 10'000);
    EXPECT_NEAR(share_of_newcomer(0, 0), 400'000, 10'000) << "nothing is known: the mean of both";
}

TEST(DataSizeEstimate, AFractionOfAHugeSizeIsComputedWithoutOverflow) {
    EXPECT_EQ(server::part_of(7'000'000'000'000'000, 250'000), 1'750'000'000'000'000u);
    EXPECT_EQ(server::part_of(999, 500'000), 499u);
}

}  // namespace
}  // namespace ashlar::balance
