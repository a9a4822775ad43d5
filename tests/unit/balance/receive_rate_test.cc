// The rate at which a node receives data, and the rate of the cluster that estimates use.
#include "balance/receive_rate.h"

#include <gtest/gtest.h>

#include "server/planning/copy_bytes.h"

namespace ashlar::test {
namespace {

class ReceiveRateTest : public testing::Test {
protected:
    /// Returns the rate in MB/s.
    std::uint64_t observe(int second, std::uint32_t missing_milli, std::uint64_t megabytes, bool is_held_up = false) {
        rate_.observe(Instant{0} + seconds(second), missing_milli, is_held_up, [&] {
            ++readings_;
            return megabytes * 1'000'000;
        });
        return rate_.bytes_per_second() / 1'000'000;
    }
    balance::ReceiveRate rate_;
    int readings_ = 0;
};

TEST_F(ReceiveRateTest, IsKnownDuringATransferAndKeptUntilTheNextLargeOne) {
    EXPECT_EQ(observe(0, 0, 500), 0u);
    EXPECT_EQ(observe(100, 750, 1000), 0u);
    EXPECT_EQ(observe(101, 740, 1050), 0u) << "too little has arrived";
    EXPECT_EQ(observe(110, 400, 1500), 50u);
    EXPECT_EQ(observe(140, 0, 2600), 40u);
    EXPECT_EQ(observe(200, 0, 9000), 40u);
    EXPECT_EQ(observe(300, 1, 9000), 40u);
    EXPECT_EQ(observe(310, 0, 9001), 40u) << "the repair of a block says nothing";
    observe(400, 100, 9000);
    EXPECT_EQ(observe(410, 0, 9100), 10u);
    EXPECT_EQ(readings_, 8) << "the size is read only when the missing share changes";
}

TEST_F(ReceiveRateTest, LeavesOutPausesAndTheWritesToANodeThatMakesNoProgress) {
    observe(0, 500, 0);
    EXPECT_EQ(observe(50, 500, 300), 0u);
    observe(60, 500, 300, true);
    observe(1000, 500, 5000);
    EXPECT_EQ(observe(1010, 0, 5200), 20u);
}

TEST_F(ReceiveRateTest, AShrinkingNodeMeasuresNothing) {
    observe(0, 500, 1000);
    EXPECT_EQ(observe(10, 0, 200), 0u);
}

TEST(ClusterTransferRate, IsTheMedianOfTheNodesThatHaveMeasuredOneAndOtherwiseAssumed) {
    std::vector<wire::RosterEntry> entries(5);
    std::vector<member::MemberStatus> nodes(5);
    for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].entry = &entries[i];
    EXPECT_FALSE(server::transfer_rate(nodes).is_measured);
    EXPECT_EQ(server::transfer_rate(nodes).seconds_for(3'000'000'000), 100u);
    entries[1].received_bytes_per_second = 900;
    entries[2].received_bytes_per_second = 1;
    entries[4].received_bytes_per_second = 70;
    EXPECT_TRUE(server::transfer_rate(nodes).is_measured);
    EXPECT_EQ(server::transfer_rate(nodes).bytes_per_second, 70u);
}

TEST(ClusterTransferRate, AnEstimateAdmitsToTheAssumedRateIfItDependsOnIt) {
    server::RingReport tiny, assumed, measured;
    server::estimate_duration(tiny, 1000, {});
    EXPECT_EQ(tiny.assumed_bytes_per_second, 0u);
    server::estimate_duration(assumed, 3'000'000'000, {});
    EXPECT_EQ(assumed.seconds, 110u);
    EXPECT_EQ(assumed.assumed_bytes_per_second, 30'000'000u);
    server::estimate_duration(measured, 3'000'000'000, {100'000'000, true});
    EXPECT_EQ(measured.seconds, 40u);
    EXPECT_EQ(measured.measured_bytes_per_second, 100'000'000u);
    EXPECT_EQ(measured.assumed_bytes_per_second, 0u);
}

}  // namespace
}  // namespace ashlar::test
