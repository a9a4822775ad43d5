// Tests the estimate of which fraction of all data lies in a token range. It is based on the range's width if the data
// is spread evenly, and on the partition sizes otherwise.
#include "server/planning/data_spread.h"

#include <gtest/gtest.h>

#include "datacentre_aware.h"
#include "server/planning/claim_loads.h"
#include "server/planning/only_copies.h"

namespace ashlar::balance {
namespace {

constexpr std::uint64_t mebibyte = 1024 * 1024;

/// Returns a ring of equal partitions that are assigned to four nodes in turn.
Ring ring_of(std::size_t partitions) {
    Ring out;
    out.epoch.value = 1;
    for (std::uint64_t node = 1; node <= 4; ++node) out.members.push_back(Member{NodeId{node}, "dc", "", 1});
    for (std::size_t i = 0; i < partitions; ++i)
        out.claims.push_back(Claim{~Token{0} / partitions * i, NodeId{i % 4 + 1}});
    return out;
}

TEST(DataSpread, IsEstimatedFromTheRangeWidthIfTheDataIsEvenOrSmall) {
    const Ring ring = ring_of(64);
    const TokenRange half{0, ~Token{0} / 2};
    EXPECT_EQ(server::DataSpread().of(half), server::DataSpread::whole / 2);
    std::vector<std::uint64_t> alike(64, mebibyte);
    for (std::size_t i = 0; i < 32; ++i) alike[i] += mebibyte / 10;
    EXPECT_EQ(server::DataSpread::roughly(ring, alike).of(half), server::DataSpread::whole / 2);
    EXPECT_GT(server::DataSpread(ring, alike).of(half), server::DataSpread::whole / 2);
    std::vector<std::uint64_t> little(64);
    little[0] = mebibyte;
    EXPECT_EQ(server::DataSpread(ring, little).of(half), server::DataSpread::whole / 2);
    EXPECT_EQ(server::DataSpread(ring, {}).of(half), server::DataSpread::whole / 2);
}

TEST(DataSpread, IsEstimatedFromThePartitionSizesIfTheDataIsSkewed) {
    const Ring ring = ring_of(64);
    std::vector<std::uint64_t> sizes(64);
    sizes[3] = 75 * mebibyte;
    sizes[40] = 25 * mebibyte;
    const server::DataSpread spread = server::DataSpread::roughly(ring, sizes);
    const auto percent = [&](const TokenRange& tokens) {
        return (spread.of(tokens) * 1000 / server::DataSpread::whole + 5) / 10;
    };
    EXPECT_EQ(percent({0, ~Token{0}}), 100u);
    EXPECT_EQ(percent(ring.range_of(3)), 75u);
    EXPECT_EQ(percent(ring.range_of(40)), 25u);
    EXPECT_EQ(percent(ring.range_of(4)), 0u);
    const TokenRange third = ring.range_of(3);
    EXPECT_EQ(percent({third.first, third.first + (third.last - third.first) / 3}), 25u) << "as if even within it";
}

/// In this test, nodes 1, 2 and 3 are the replicas of the only partition with data. Node 2 lacks some of that data, and
/// node 4 has an old copy.
TEST(RingPositionLoads, ThePartitionSizeIsTheLargestThatAnyNodeReports) {
    const datacentre_aware::DatacentreAware replicator;
    const Ring ring = ring_of(8);
    std::vector<MeasuredNode> measured;
    for (const std::uint64_t held : {90u, 20u, 100u, 60u})
        measured.push_back({NodeId{measured.size() + 1}, Duration{0}, {{ring.claims[0].first, 0, 0, 0, held}}});
    const server::ClaimLoads found = server::claim_loads({ring, replicator, Replication{}}, measured);
    EXPECT_EQ(found.copies[0], 100u);
    std::vector<std::uint64_t> bytes;
    for (const ClaimLoad& load : found.loads) bytes.push_back(load.bytes);
    EXPECT_EQ(bytes, (std::vector<std::uint64_t>{100, 100, 100, 0, 0, 0, 0, 0}));
}

/// No node can report the size of a partition whose only replica is dead, so that partition looks empty.
TEST(DataSpread, APartitionWhoseOnlyReplicaIsDeadCountsAsLostEvenIfItLooksEmpty) {
    ledger::Agreed state;
    state.ring = ring_of(4);
    port::Table& table = state.tables.emplace_back();
    table.id = TableId{1};
    table.name = "single";
    table.replication.replicas = 1;
    const datacentre_aware::DatacentreAware replicator;
    const server::DataSpread measured = server::DataSpread::exactly(state.ring, {mebibyte, mebibyte, mebibyte, 0});
    const std::vector<server::LostKeys> lost = server::lost_with(state, replicator, measured, {NodeId{4}}, {});
    ASSERT_EQ(lost.size(), 1u);
    EXPECT_NEAR(lost.front().ppm, 250'000, 10);
}

}  // namespace
}  // namespace ashlar::balance
