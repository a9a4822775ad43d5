// Tests the rule by which the availability oracle judges requests.
#include "availability_rule.h"

#include <gtest/gtest.h>

namespace ashlar::sim {
namespace {

using ReachableNodes = std::vector<ReachableNode>;

const ReachableNode complete_replica{"east", ring::both_sides, true};
const ReachableNode rebuilding_replica{"east", ring::both_sides};
const ReachableNode empty_fallback{"east"};
const ReachableNode fallback_with_value{"east", 0, false, true};
const ring::Needs two_of_three{{Need{"", 2, 3}}, 2};

TEST(AvailabilityRule, AWriteNeedsWNodesAndAStrictOneWReplicas) {
    EXPECT_TRUE(can_write(ReachableNodes{empty_fallback, empty_fallback}, two_of_three, false));
    EXPECT_FALSE(can_write(ReachableNodes{complete_replica}, two_of_three, false));
    EXPECT_FALSE(can_write(ReachableNodes{complete_replica, empty_fallback}, two_of_three, true));
    EXPECT_TRUE(can_write(ReachableNodes{complete_replica, rebuilding_replica}, two_of_three, true));
}

TEST(AvailabilityRule, AFallbackNodeWithoutRoomForHintsTakesNoWrite) {
    const ReachableNode full{"east", 0, false, false, false};
    EXPECT_FALSE(can_write(ReachableNodes{complete_replica, full}, two_of_three, false));
}

TEST(AvailabilityRule, AReadNeedsRNodesOneOfWhichKnowsTheKey) {
    EXPECT_TRUE(can_read(ReachableNodes{complete_replica, empty_fallback}, two_of_three, false));
    EXPECT_TRUE(can_read(ReachableNodes{fallback_with_value, empty_fallback}, two_of_three, false));
    EXPECT_FALSE(can_read(ReachableNodes{rebuilding_replica, empty_fallback}, two_of_three, false));
    EXPECT_FALSE(can_read(ReachableNodes{complete_replica}, two_of_three, false));
}

TEST(AvailabilityRule, AStrictReadNeedsRCompleteReplicas) {
    EXPECT_TRUE(can_read(ReachableNodes{complete_replica, complete_replica}, two_of_three, true));
    EXPECT_FALSE(
        can_read(ReachableNodes{complete_replica, rebuilding_replica, fallback_with_value}, two_of_three, true));
}

TEST(AvailabilityRule, ALocalLevelCountsOnlyItsDataCentre) {
    const ring::Needs local{{Need{"east", 2, 3}}, 2};
    const ReachableNode remote{"west", ring::both_sides, true};
    EXPECT_FALSE(can_write(ReachableNodes{complete_replica, remote}, local, false));
    EXPECT_FALSE(can_read(ReachableNodes{empty_fallback, empty_fallback, remote}, local, false));
    EXPECT_TRUE(can_read(ReachableNodes{complete_replica, empty_fallback, remote}, local, false));
}

TEST(AvailabilityRule, AWriteToAMovingPartitionNeedsBothRings) {
    const ring::Needs both{{Need{"", 2, 3}, Need{"", 2, 3}}, 2, 1};
    const ReachableNode leaving{"east", ring::present_side, true}, arriving{"east", ring::wanted_side};
    EXPECT_FALSE(can_write(ReachableNodes{complete_replica, leaving}, both, true));
    EXPECT_TRUE(can_write(ReachableNodes{complete_replica, leaving, arriving}, both, true));
}

}  // namespace
}  // namespace ashlar::sim
