// Tests how the autoscaler requests and releases machines, also when the commands that do so fail or hang.
#include <gtest/gtest.h>

#include "autoscale/machine_commands.h"
#include "autoscale_scene.h"

namespace ashlar::cli::autoscale {
namespace {

TEST(AutoscaleMachines, RequestsTheMissingMachinesAndAddsThemInOnePlan) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 5);
    std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 2u) << sentences(steps);
    EXPECT_EQ(steps[0].kind, Kind::add);
    EXPECT_EQ(steps[0].nodes.front(), "east-4");
    EXPECT_EQ(steps[0].rack, "r1");
    EXPECT_EQ(steps[1].nodes.front(), "east-5");
    EXPECT_EQ(steps[1].rack, "r2");
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "both are under way";
    EXPECT_EQ(scale.added("east-4", true, "", 20).sentence, "");
    east.add("east-4", false);
    EXPECT_TRUE(scale.next(east.seen, 30).empty()) << "one plan for both";
    EXPECT_EQ(scale.added("east-5", true, "", 40).sentence, "");
    east.add("east-5", false);
    steps = scale.next(east.seen, 45);
    ASSERT_EQ(steps.size(), 1u) << sentences(steps);
    EXPECT_EQ(steps[0].nodes, (std::vector<std::string>{"east-4", "east-5"}));
}

TEST(AutoscaleMachines, AFailedAddCommandIsRetriedWithTheSameNodeNameAndBackoff) {
    East east(3);
    for (thrift::NodeStanding& node : east.seen.nodes) node.rack = "r1";
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    std::int64_t now = 0;
    for (const std::int64_t pause : {60, 120, 240, 480, 960, 1800, 1800}) {
        const std::vector<Step> steps = scale.next(east.seen, now);
        ASSERT_FALSE(steps.empty());
        EXPECT_EQ(steps[0].kind, Kind::add);
        EXPECT_EQ(steps[0].nodes.front(), "east-4");
        const std::string said = scale.added("east-4", false, "with exit code 3 after 12 s", now).sentence;
        EXPECT_NE(said.find("retrying this rack within " + time_text(pause)), std::string::npos) << said;
        for (const Step& step : scale.next(east.seen, now + pause - 1)) EXPECT_EQ(step.kind, Kind::none);
        now += pause;
    }
}

TEST(AutoscaleMachines, RequestsNoSecondMachineWhileTheNewNodeIsNotYetListedAsWaiting) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    ASSERT_EQ(scale.next(east.seen, 0).size(), 1u);
    (void)scale.added("east-4", true, "", 5);
    east.add("east-4", false);
    east.seen.advice[0].waiting.clear();
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "no machine east-5";
}

TEST(AutoscaleMachines, ReportsANodeThatNeverAppearsAfterASuccessfulAddCommand) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    ASSERT_EQ(scale.next(east.seen, 0).size(), 1u);
    (void)scale.added("east-4", true, "", 10);
    EXPECT_TRUE(scale.next(east.seen, 900).empty());
    const std::vector<Step> steps = scale.next(east.seen, 910);
    ASSERT_FALSE(steps.empty());
    EXPECT_EQ(steps[0].sentence,
              "east-4 is still not waiting to join 15 min after its add command (attempt 1 in rack r1): trying other "
              "racks first, otherwise retrying this rack within 1 min. Check that machine's log, then stop it");
}

TEST(AutoscaleMachines, AWaitingNodeIsAddedEvenIfTheRequestForAnotherMachineFails) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 5);
    east.add("spare", false);
    ASSERT_EQ(scale.next(east.seen, 0).front().kind, Kind::add);
    (void)scale.added("east-4", false, "with exit code 1 after 1 s", 5);
    const std::vector<Step> steps = scale.next(east.seen, 15);
    ASSERT_EQ(steps.size(), 1u) << sentences(steps);
    EXPECT_EQ(steps[0].kind, Kind::join);
    EXPECT_EQ(steps[0].nodes, std::vector<std::string>{"spare"});
}

TEST(AutoscaleMachines, ACommandThatHangsIsKilledAndCountsAsFailed) {
    MachineCommands commands(std::chrono::seconds(0));
    ASSERT_TRUE(commands.start("sleep 600", true, "east-4", "east", "r1"));
    const std::vector<MachineCommands::Ended> ended = commands.ended();
    ASSERT_EQ(ended.size(), 1u);
    EXPECT_FALSE(ended[0].well);
    EXPECT_EQ(ended[0].how, "with a timeout after 0 s");
    EXPECT_TRUE(commands.ended().empty());
}

TEST(AutoscaleMachines, ANewMachineGoesToTheRackWithTheFewestMembersWaitingNodesAndRequests) {
    East east(3);
    Autoscale scale(growing);
    east.add("spare", false).rack = "r1";
    east.set_advice("short", 3, 5);
    EXPECT_EQ(scale.next(east.seen, 0).at(0).rack, "r2");
    (void)scale.added("east-4", true, "", 5);
    east.set_advice("short", 3, 7);
    const std::vector<Step> steps = scale.next(east.seen, 15);
    ASSERT_EQ(steps.size(), 2u) << sentences(steps);
    EXPECT_EQ(steps[0].rack, "r3");
    EXPECT_EQ(steps[1].rack, "r1");
}

TEST(AutoscaleMachines, MachinesOfRemovedNodesCountTowardsMaxNodes) {
    East east(5);
    for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = 7;
    east.seen.epoch = 7;
    east.seen.nodes[3].member = east.seen.nodes[4].member = false;
    east.set_advice("short", 3, 5);
    Autoscale scale({.most = 6, .adds = true});
    std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 3u) << sentences(steps);
    EXPECT_EQ(steps[0].sentence + steps[1].sentence, "east-4 has left the clustereast-5 has left the cluster");
    EXPECT_EQ(steps[2].nodes.front(), "east-6");
    for (const char* name : {"east-4", "east-5"}) scale.returned(name, true, 0);
    (void)scale.added("east-6", true, "", 5);
    east.add("east-6", false).member = true;
    east.seen.advice[0].waiting.clear();
    east.set_advice("short", 4, 5);
    EXPECT_EQ(sentences(scale.next(east.seen, 15)),
              "east needs 5 nodes and has 4, but --max-nodes is 6. The machines of removed nodes are still running and "
              "count towards it: stop east-4, east-5\n"
              "east needs 5 nodes and has 4, but no node is waiting to join\n");
    EXPECT_TRUE(scale.next(east.seen, 30).empty());
    east.seen.nodes[3].state = "down";
    EXPECT_EQ(scale.next(east.seen, 45).at(0).nodes.front(), "east-4");
}

TEST(AutoscaleMachines, StopsRequestingAfterAMachineStartsInTheWrongDataCentre) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    ASSERT_EQ(scale.next(east.seen, 0).size(), 1u);
    (void)scale.added("east-4", true, "", 5);
    east.add("east-4", false).datacentre = "dc1";
    east.seen.advice[0].waiting.clear();
    EXPECT_EQ(sentences(scale.next(east.seen, 15)),
              "east-4 was requested in east but started in dc1: fix its node.datacentre or stop it. No more machines "
              "will be requested until then\neast needs 4 nodes and has 3, but no node is waiting to join\n");
    EXPECT_TRUE(scale.next(east.seen, 30).empty());
    east.seen.nodes[3].state = "down";
    EXPECT_EQ(scale.next(east.seen, 45).at(0).nodes.front(), "east-4");
}

TEST(AutoscaleMachines, AMachineIsReleasedOnceItsNodeHasLeft) {
    East east(4);
    Autoscale scale({.most = 9, .least = 3});
    scale.leaves("east-4");
    east.seen.moves = true;
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "it is still a member";
    east.seen.moves = false;
    east.seen.epoch = east.seen.nodes[3].epoch = 7;
    east.seen.nodes[3].member = false;
    east.seen.nodes[3].hints_kept = 2;
    EXPECT_TRUE(scale.next(east.seen, 30).empty()) << "it still has hints to deliver";
    east.seen.nodes[3].hints_kept = 0;
    const std::vector<Step> steps = scale.next(east.seen, 45);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::remove);
    EXPECT_TRUE(steps[0].is_own);
    EXPECT_EQ(steps[0].datacentre + " " + steps[0].rack, "east r4");
    EXPECT_TRUE(scale.next(east.seen, 60).empty()) << "once";
}

TEST(AutoscaleMachines, AMachineThatAnOperatorNamedIsNotTreatedAsStartedByTheAutoscaler) {
    East east(4);
    east.seen.nodes[3].name = "shop-4";
    east.seen.nodes[3].member = false;
    east.seen.nodes[3].epoch = east.seen.epoch = 7;
    Autoscale scale({.most = 9, .least = 3});
    scale.leaves("shop-4");
    const std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::remove) << "a playground returns it";
    EXPECT_FALSE(steps[0].is_own);
}

TEST(AutoscaleMachines, AMachineThatReusesARemovedNodesNameIsNotReleased) {
    East east(5);
    for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = 7;
    east.seen.epoch = 7;
    // Add a removed node that was also named east-5. A member that has just started reports such a node as alive.
    thrift::NodeStanding& former = *east.seen.nodes.insert(east.seen.nodes.begin(), east.seen.nodes[4]);
    former.member = false;
    former.epoch = 3;
    EXPECT_TRUE(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).empty()) << "a member";
    east.seen.nodes[5].member = false;
    east.seen.nodes[5].epoch = 0;
    EXPECT_TRUE(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).empty()) << "it waits";
    east.seen.nodes[5].epoch = 8;
    EXPECT_TRUE(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).empty()) << "it has joined a moment ago";
    east.seen.nodes.pop_back();
    EXPECT_EQ(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).at(0).kind, Kind::remove);
}

TEST(AutoscaleMachines, AMachineIsNotReleasedIfItsRemovalIsCancelled) {
    East east(4);
    Autoscale scale({.most = 9, .least = 3});
    scale.leaves("east-4");
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
    // Remove east-4 from the status, as a freshly started member that has not heard of it yet would.
    east.seen.nodes.pop_back();
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
}

TEST(AutoscaleMachines, AMachineIsReleasedOnlyOnceEvenIfItsRemovedNodeReappearsAsAlive) {
    East east(4);
    for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = 7;
    east.seen.epoch = 7;
    east.seen.nodes[3].member = false;
    Autoscale scale({.most = 9, .least = 3});
    EXPECT_EQ(scale.next(east.seen, 0).size(), 1u);
    east.seen.nodes[3].state = "down";
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
    east.seen.nodes[3].state = "alive";
    EXPECT_TRUE(scale.next(east.seen, 30).empty());
}

TEST(AutoscaleMachines, TheNameOfANodeThatHasLeftIsReusedForTheNextMachine) {
    East east(5);
    east.seen.nodes[3].state = "down";  // east-4 is down but still a member, so its name stays taken.
    east.seen.nodes[4].state = "down";
    east.seen.nodes[4].member = false;
    east.set_advice("short", 4, 5);
    EXPECT_EQ(Autoscale(growing).next(east.seen, 0).at(0).nodes.front(), "east-5");
}

TEST(AutoscaleMachines, ARequestedMachineIsNotConfusedWithARemovedNodeOfTheSameName) {
    East east(4);
    east.set_advice("short", 4, 5);
    Autoscale scale(growing);
    EXPECT_EQ(scale.next(east.seen, 0).at(0).nodes.front(), "east-5");
    // Add a removed node that was also named east-5. A member that has just started reports such a node as alive.
    thrift::NodeStanding& former = east.add("east-5", false);
    former.epoch = 3;
    east.seen.epoch = 7;
    east.seen.advice[0].waiting.clear();
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "no second machine";
}

}  // namespace
}  // namespace ashlar::cli::autoscale
