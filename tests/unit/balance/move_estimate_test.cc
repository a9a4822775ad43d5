// Tests the estimate of the time that a rebalancing still needs.
#include "server/planning/move_estimate.h"

#include <gtest/gtest.h>

namespace ashlar::balance {
namespace {

TEST(MoveEstimate, TheSlowestNodeDeterminesTheRemainingTimeOnceEveryNodeHasMadeProgress) {
    const auto at = [](std::int64_t second) { return Instant{0} + seconds(second); };
    const NodeId fast{1}, slow{2};
    server::MoveEstimate estimate;
    for (const NodeId node : {fast, slow}) estimate.observe(at(100), node, 300);
    estimate.observe(at(110), fast, 200);
    EXPECT_EQ(estimate.seconds_left(at(110)), 0u);
    estimate.observe(at(110), slow, 290);
    EXPECT_EQ(estimate.seconds_left(at(110)), 300u);
    EXPECT_EQ(estimate.seconds_left(at(120)), 590u) << "a transfer that stalls takes ever longer";
    estimate.observe(at(120), slow, 0);
    EXPECT_EQ(estimate.seconds_left(at(120)), 50u);
    estimate.observe(at(120), fast, 500);
    EXPECT_EQ(estimate.seconds_left(at(121)), 0u) << "more data was added, so the rate is measured again";
}

TEST(MoveEstimate, TheEstimateUsesTheRecentTransferRateAndIgnoresAFastStart) {
    server::MoveEstimate estimate;
    estimate.observe(Instant{0}, NodeId{1}, 1000);
    // Half of the work is done at once, as with a tiny table. The rest proceeds at 0.2% of the total per second.
    for (std::uint32_t second = 1; second <= 20; ++second)
        estimate.observe(Instant{0} + seconds(second), NodeId{1}, 500 - 2 * second);
    EXPECT_EQ(estimate.seconds_left(Instant{0} + seconds(20)), 240u);
}

}  // namespace
}  // namespace ashlar::balance
