// Tests the advice on how many nodes a load needs, for the scenarios in docs/scaling.md.
#include "capacity_group.h"

namespace ashlar::balance {
namespace {

using State = AdviceState;
using Group = AdvisedGroup;

TEST(CapacityAdvice, AdvisesAddingANodeOnceTheLoadHasStayedHigh) {
    Group east(4);
    east.all_busy(450);
    east.pass(seconds(600));
    expect(east, State::steady, "4 nodes are enough: 45% busy, data fills 10% of the fullest disk");
    east.all_busy(710);
    east.pass(seconds(120));
    EXPECT_EQ(east.advice().state, State::rising) << east.advice().sentence;
    EXPECT_EQ(east.advice().wanted, 4u) << "whoever starts machines by this number would follow each spike";
    east.pass(seconds(240));
    expect(
        east, State::rising,
        "may need to scale up from 4 to 5 nodes: 71% busy for 5 min 45 s (scaling up is advised after 3 min, once the "
        "average over 15 min is too high as well)");
    east.pass(seconds(540));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
    EXPECT_EQ(east.advice().wanted, 5u);
    EXPECT_NE(east.advice().sentence.find("scale up from 4 to 5 nodes: 71% busy, averaged over 15 min. "),
              std::string::npos);
    EXPECT_NE(east.advice().sentence.find("A new node would receive its data in about 10 min"), std::string::npos)
        << east.advice().sentence;
    east.group.waiting = {"n5"};
    EXPECT_NE(east.advice().sentence.find("n5 is waiting to join: ashlar cluster plan --join n5"), std::string::npos);
}

TEST(CapacityAdvice, ALongWaitAveragesTheLoadOfSeveralHours) {
    Group east(4);
    east.rules.short_for = seconds(3600);
    east.all_busy(800);
    east.pass(seconds(3 * 3600 + 2400));
    EXPECT_EQ(east.advice().state, State::rising) << east.advice().sentence;
    east.pass(seconds(600));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
}

TEST(CapacityAdvice, WaitsNearlyThreeMinutesForEachGigabyteOnANodeBeforeScalingDown) {
    Group east(4, 40 * gigabyte);
    east.all_busy(100);
    east.pass(seconds(111 * 60));
    EXPECT_EQ(east.advice().state, State::quiet) << east.advice().sentence;
    east.pass(seconds(4 * 60));
    EXPECT_EQ(east.advice().state, State::ample) << east.advice().sentence;
}

TEST(CapacityAdvice, AShortLoadSpikeDoesNotTriggerScalingUp) {
    Group east(3);
    east.pass(seconds(600));
    east.all_busy(900);
    for (int i = 0; i < 24; ++i) {
        east.pass(seconds(5));
        EXPECT_NE(east.advice().state, State::lacking) << east.advice().sentence;
    }
    east.all_busy(400);
    east.pass(seconds(300));
    EXPECT_EQ(east.advice().state, State::steady) << east.advice().sentence;
}

TEST(CapacityAdvice, UnderLowLoadAdvisesRemovingAQuarterOfTheNodes) {
    Group east(8, gigabyte);
    east.pass(seconds(600));
    east.all_busy(100);
    east.pass(seconds(600));
    EXPECT_EQ(east.advice().state, State::quiet) << east.advice().sentence;
    east.pass(seconds(1800));
    const server::CapacityAdvice found = east.advice();
    EXPECT_EQ(found.state, State::ample) << found.sentence;
    EXPECT_EQ(found.wanted, 6u);
    EXPECT_EQ(found.removable, (std::vector<std::string>{"n8", "n7"}));
    EXPECT_EQ(
        found.sentence,
        "east: scale down from 8 to 6 nodes: at most 10% busy in the last 30 min. To remove n8, n7 and move 2000 MB: "
        "ashlar cluster plan --leave n8 --leave n7");
}

TEST(CapacityAdvice, MachinesAddedByTheAutoscalerLeaveFirst) {
    Group east(5, gigabyte);
    const char* names[] = {"shop-1", "shop-2", "east-1", "east-10", "east-b"};
    for (std::size_t i = 0; i < 5; ++i) {
        east.group.nodes[i].name = names[i];
        east.group.nodes[i].datacentre = "east";
        east.group.nodes[i].rack = names[i];
    }
    east.all_busy(50);
    east.pass(seconds(7200));
    EXPECT_EQ(east.advice().removable.at(0), "east-10") << east.advice().sentence;
    east.group.nodes[0].rack = east.group.nodes[1].rack = "r1";
    EXPECT_EQ(east.advice().removable.at(0), "shop-2") << "replicas stay apart";
}

TEST(CapacityAdvice, NeverShrinksBelowTheReplicaCountOrTheMinimumSize) {
    Group east(3, gigabyte);
    east.all_busy(10);
    east.pass(seconds(7200));
    EXPECT_EQ(east.advice().state, State::steady) << east.advice().sentence;
    Group west(5, gigabyte);
    west.all_busy(10);
    west.rules.least = 5;
    west.pass(seconds(7200));
    EXPECT_EQ(west.advice().state, State::steady) << west.advice().sentence;
}

TEST(CapacityAdvice, AnUnevenLoadOrAHotKeyDoesNotTriggerScalingUp) {
    Group east(4);
    east.all_busy(200);
    east.at(2).busy_milli = 950;
    east.pass(seconds(7200));
    expect(east, State::uneven,
           "n2 is 95% busy while the other nodes average 20%: adding nodes would not help. To move partitions off it: "
           "ashlar cluster plan balance");
    east.at(2).hot_key = "'cart:7' in table orders";
    expect(
        east, State::uneven,
        "n2 is 95% busy because of one hot key, 'cart:7' in table orders: adding nodes or rebalancing would not help");
}

TEST(CapacityAdvice, ADownNodeBlocksScalingDown) {
    Group east(5, gigabyte);
    east.all_busy(50);
    east.pass(seconds(7200));
    east.at(3).is_down = true;
    expect(east, State::blocked, "no advice: n3 is down. Start it, or force-remove it: ashlar cluster plan --dead n3");
}

TEST(CapacityAdvice, DoesNotAdviseAForceRemovalThatWouldLeaveTooFewNodes) {
    Group east(3, gigabyte);
    east.pass(seconds(60));
    east.at(3).is_down = true;
    expect(east, State::blocked, "no advice: n3 is down. Start it, or replace it with a new node of the same name");
}

TEST(CapacityAdvice, DoesNotAdviseForceRemovingARunningIncompatibleNode) {
    Group east(5, gigabyte);
    east.pass(seconds(7200));
    east.at(3).is_refused = true;
    expect(east, State::blocked,
           "no advice: n3 is running with incompatible plugins or an incompatible protocol version; `ashlar status` "
           "shows the mismatch");
    EXPECT_TRUE(east.advice().down.empty());
}

TEST(CapacityAdvice, NamesTheDownNodeThatBlocksARebalancing) {
    Group east(5);
    east.group.moves = true;
    east.pass(seconds(60));
    east.at(3).is_down = true;
    expect(east, State::moving,
           "no advice during rebalancing; n3 is down. Start it, or force-remove it: ashlar cluster plan --dead n3");
    EXPECT_EQ(east.advice().down, std::vector<std::string>{"n3"});
    east.at(1).is_down = east.at(2).is_down = true;
    expect(east, State::moving, "no advice during rebalancing; only 2 of 5 nodes are reachable");
    east.at(5).capacity = 0;
    EXPECT_EQ(east.advice().leaving, std::vector<std::string>{"n5"});
}

TEST(CapacityAdvice, GivesNoAdviceWhileHalfOfTheNodesAreUnreachable) {
    Group east(6);
    east.pass(seconds(600));
    for (const std::size_t node : {1u, 2u, 3u}) east.at(node).is_down = true;
    expect(east, State::blocked, "no advice: only 3 of 6 nodes are reachable");
}

TEST(CapacityAdvice, LoadMeasuredBeforeAJoinDoesNotTriggerFurtherScalingUp) {
    Group east(4);
    east.all_busy(900);
    east.pass(seconds(900));
    ASSERT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
    // Add a node without advancing the time, as if it had joined and received its data between two load samples.
    east.add();
    expect(east, State::moving, "no advice yet: the ring has just changed");
    EXPECT_EQ(east.advice().have, 5u);
    EXPECT_EQ(east.advice().wanted, 5u);
}

TEST(CapacityAdvice, LowLoadDuringRebalancingDoesNotCountTowardsScalingDown) {
    Group east(5, gigabyte);
    east.all_busy(50);
    east.group.moves = true;
    east.pass(seconds(7200));
    // End the rebalancing without advancing the time, so that all load samples are from before its end.
    east.group.moves = false;
    expect(east, State::moving, "no advice yet: the ring has just changed");
    east.pass(seconds(600));
    EXPECT_EQ(east.advice().state, State::quiet) << east.advice().sentence;
    east.pass(seconds(1800));
    EXPECT_EQ(east.advice().state, State::ample) << east.advice().sentence;
}

TEST(CapacityAdvice, FullDisksTriggerScalingUpAndPreventScalingDown) {
    Group east(4, 75 * gigabyte);
    east.all_busy(100);
    east.pass(seconds(7200));
    const server::CapacityAdvice found = east.advice();
    EXPECT_EQ(found.state, State::lacking) << found.sentence;
    EXPECT_EQ(found.wanted, 5u);
    EXPECT_NE(found.sentence.find("data fills 75% of the fullest disk"), std::string::npos) << found.sentence;
    // These nodes are idle, but none may be removed, because the disks of the other three would be more than 56% full.
    Group west(4, 50 * gigabyte);
    west.all_busy(100);
    west.pass(seconds(4 * 3600));
    EXPECT_EQ(west.advice().state, State::steady) << west.advice().sentence;
}

TEST(CapacityAdvice, SlowRequestsOnIdleNodesDoNotTriggerScalingUp) {
    Group east(4);
    east.all_busy(120);
    east.at(4).load_milli = 900;
    east.pass(seconds(600));
    expect(east, State::slow,
           "requests are slow although their coordinators are not busy. Run `ashlar slow` to see where the time goes");
}

TEST(CapacityAdvice, AdvisesNoFurtherNodeIfThePreviouslyAddedNodeDidNotLowerTheLoad) {
    Group east(4);
    east.all_busy(800);
    east.pass(seconds(900));
    ASSERT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
    east.add();
    east.all_busy(800);
    east.group.moves = true;
    east.pass(seconds(300));
    EXPECT_EQ(east.advice().state, State::moving);
    east.group.moves = false;
    east.all_busy(790);
    east.requests = 10'200;
    east.pass(seconds(900));
    expect(east, State::no_relief,
           "adding the last node did not help: nodes were 80% busy at 10000 req/s before, and are 79% busy at 10200 "
           "req/s now. Look for a hot key, or for a table with a replica on every node");
    // A higher request rate justifies another node again.
    east.requests *= 2;
    east.pass(seconds(900));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
}

TEST(CapacityAdvice, GivesNoAdviceWhileNodesHaveNotReportedTheirLoad) {
    Group east(6, gigabyte);
    for (const std::size_t node : {1u, 2u, 3u}) east.at(node).busy_milli = 0;
    for (const std::size_t node : {4u, 5u, 6u}) east.at(node).busy_milli = 100;
    east.pass(seconds(7200));
    expect(east, State::blocked, "no advice: n1 has not reported its load yet");
}

TEST(CapacityAdvice, ARebuildingNodeBlocksOnlyScalingDown) {
    Group east(5, gigabyte);
    east.all_busy(50);
    east.pass(seconds(7200));
    east.at(2).is_refilled = true;
    expect(east, State::blocked, "no advice: n2 is still being rebuilt");
    east.all_busy(900);
    east.pass(seconds(1200));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
}

TEST(CapacityAdvice, AdvisesCancellingARemovalIfTheLoadRises) {
    Group east(5);
    east.all_busy(300);
    east.pass(seconds(600));
    east.at(5).capacity = 0;
    east.group.moves = true;
    east.pass(seconds(30));
    expect(east, State::moving, "no advice during rebalancing");
    east.all_busy(560);
    east.pass(seconds(900));
    expect(east, State::moving, "5 nodes are needed, but n5 is being removed. To keep it: ashlar cluster cancel");
}

TEST(CapacityAdvice, ScalesByTheRequestRateIfATargetIsSet) {
    Group east(3);
    east.all_busy(100);
    east.rules.requests = 1000;
    east.requests = 4500;
    east.pass(seconds(900));
    EXPECT_EQ(east.advice().wanted, 5u);
    EXPECT_NE(east.advice().sentence.find("1500 req/s per node"), std::string::npos) << east.advice().sentence;
}

/// In a large cluster, one more node lowers the load per node only slightly. The advice must not conclude from this
/// that adding nodes is useless.
TEST(CapacityAdvice, ALargeClusterKeepsScalingUpAsItsRequestRateGrows) {
    Group east(14);
    east.all_busy(620);
    east.pass(seconds(900));
    ASSERT_EQ(east.advice().wanted, 15u);
    east.add();
    // With these figures, each request costs 5% more CPU time than before the node was added.
    east.requests = 10'300;
    east.all_busy(625);
    east.pass(seconds(900));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
    EXPECT_EQ(east.advice().wanted, 17u);
}

TEST(CapacityAdvice, WithATargetRequestRateAdvisesMoreNodesEvenIfTheLastDidNotLowerUtilisation) {
    Group east(3);
    east.all_busy(100);
    east.rules.requests = 1000;
    east.requests = 3500;
    east.pass(seconds(900));
    ASSERT_EQ(east.advice().wanted, 4u);
    east.add().busy_milli = 100;
    east.requests = 3800;
    east.pass(seconds(60));
    east.requests = 4100;
    // The new node has not relieved the others, as happens if all nodes run on one machine.
    east.pass(seconds(900));
    EXPECT_EQ(east.advice().state, State::lacking) << east.advice().sentence;
    EXPECT_EQ(east.advice().wanted, 5u);
}

/// The margin between the two directions keeps the size constant while the load swings by 20% below the target.
TEST(CapacityAdvice, AFluctuatingLoadTriggersNoScaling) {
    Group east(5, gigabyte);
    east.pass(seconds(600));
    for (int minute = 0; minute < 24 * 60; ++minute) {
        east.all_busy(minute % 20 < 10 ? 380 : 590);
        east.pass(seconds(60));
        const State state = east.advice().state;
        ASSERT_TRUE(state != State::lacking && state != State::ample) << minute << ": " << east.advice().sentence;
    }
}

TEST(CapacityAdvice, StopsGrowingForADiskThatOtherFilesKeepFull) {
    AdvisedGroup east(3);
    east.other_files = 89 * gigabyte;
    east.pass(seconds(300));
    EXPECT_EQ(east.advice().state, AdviceState::lacking);
    east.add();
    for (server::CapacityNode& node : east.group.nodes) node.data_bytes = 7 * gigabyte + gigabyte / 2;
    east.other_files = 92 * gigabyte;
    east.pass(seconds(3600));
    EXPECT_EQ(east.advice().state, AdviceState::no_relief) << east.advice().sentence;
    // The cluster still grows with its data.
    east.other_files = 0;
    for (server::CapacityNode& node : east.group.nodes) node.data_bytes = 95 * gigabyte;
    east.pass(seconds(300));
    EXPECT_EQ(east.advice().state, AdviceState::lacking);
}

TEST(CapacityAdvice, ReachesARaisedMinimumInOnePlan) {
    AdvisedGroup east(3);
    east.rules.least = 8;
    east.pass(seconds(300));
    EXPECT_EQ(east.advice().wanted, 8u);
}

}  // namespace
}  // namespace ashlar::balance
