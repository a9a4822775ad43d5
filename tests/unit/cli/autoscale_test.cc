// Tests the autoscaler's decisions in individual scenarios.
#include <gtest/gtest.h>

#include "autoscale/memory.h"
#include "autoscale_scene.h"

namespace ashlar::cli::autoscale {
namespace {

TEST(Autoscale, AddsWaitingNodesInOnePlan) {
    East east(3);
    Autoscale scale({.most = 9});
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
    for (const char* name : {"a", "b", "c"}) east.add(name, false);
    east.set_advice("short", 3, 5);
    const std::vector<Step> steps = scale.next(east.seen, 15);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::join);
    EXPECT_EQ(steps[0].nodes, (std::vector<std::string>{"a", "b"}));
    EXPECT_EQ(steps[0].sentence, "east needs 5 nodes and has 3: adding a, b");
}

TEST(Autoscale, AddsOnlyOneOfTwoNodesWithTheSameName) {
    East east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    ASSERT_EQ(scale.next(east.seen, 0).size(), 1u);
    (void)scale.added("east-4", true, "", 5);
    for (const char* digits : {"9a11c0de55aa0b17", "0f3c5d0b7a1e4c22"}) east.add("east-4", false).node = digits;
    east.seen.advice[0].waiting.clear();  // The cluster does not list nodes with duplicate names as waiting.
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "one may be the former self of the other";
    const std::vector<Step> steps = scale.next(east.seen, 75);
    ASSERT_EQ(steps.size(), 2u) << sentences(steps);
    EXPECT_EQ(steps[0].sentence, "several nodes are named east-4: adding 0f3c5d0b7a1e4c22. Stop 9a11c0de55aa0b17");
    EXPECT_EQ(steps[1].kind, Kind::join);
    EXPECT_EQ(steps[1].nodes, std::vector<std::string>{"0f3c5d0b7a1e4c22"});
    // The second node named east-4 is still waiting, but must not block the request for the next machine.
    east.seen.nodes.back().member = true;
    east.set_advice("short", 4, 5);
    EXPECT_EQ(scale.next(east.seen, 600).at(0).nodes.front(), "east-5");
}

TEST(Autoscale, NeverExceedsMaxNodes) {
    East east(3);
    Autoscale scale({.most = 4, .adds = true});
    east.set_advice("short", 3, 8);
    std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 2u);
    EXPECT_EQ(steps[0].sentence, "east needs 8 nodes and has 3, but --max-nodes is 4");
    EXPECT_EQ(steps[1].nodes.front(), "east-4");
    East full(4);
    full.set_advice("short", 4, 8);
    for (const Step& step : scale.next(full.seen, 15)) EXPECT_EQ(step.kind, Kind::none);
}

TEST(Autoscale, ADryRunReportsTheMachineItWouldRequestEachTimeTheClusterNeedsANode) {
    East east(3);
    Autoscale scale(growing);
    for (const std::int64_t now : {0, 3600}) {
        east.set_advice("short", 3, 4);
        ASSERT_EQ(scale.next(east.seen, now).size(), 1u);
        scale.forget("east-4");
        east.set_advice("steady", 3, 3);
        EXPECT_TRUE(scale.next(east.seen, now + 15).empty());
    }
}

TEST(Autoscale, RemovesASurplusNodeUnlessMinNodesRequiresIt) {
    East east(4);
    east.set_advice("ample", 4, 3);
    east.seen.advice[0].leave = "east-4";
    east.seen.advice[0].removable = {"east-4"};
    Autoscale careful({.most = 9, .least = 4});
    EXPECT_TRUE(careful.next(east.seen, 0).empty());
    Autoscale scale({.most = 9});
    const std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::leave);
    EXPECT_EQ(steps[0].sentence, "east needs only 3 nodes: removing east-4");
}

TEST(Autoscale, RemovesNoNodeOnTheAdviceOfAReleaseThatIgnoresTheDisks) {
    East east(4);
    east.set_advice("ample", 4, 3);
    east.seen.advice[0].leave = "east-4";
    Autoscale scale({.most = 9});
    const std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::none);
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "the reason is logged once";
}

TEST(Autoscale, RemovesNoNodeWhileHintsArePending) {
    East east(4);
    east.set_advice("ample", 4, 3);
    east.seen.advice[0].leave = "east-4";
    east.seen.advice[0].removable = {"east-4"};
    east.seen.nodes[1].hints_owed = 7;
    Autoscale scale({.most = 9, .least = 3});
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
}

TEST(Autoscale, RemovesANodeOnlyIfEveryMemberHasJustShownASignOfLife) {
    East east(4);
    east.set_advice("ample", 4, 3);
    east.seen.advice[0].leave = "east-4";
    east.seen.advice[0].removable = {"east-4"};
    east.seen.nodes[3].heard_ms_ago = 3000;
    Autoscale scale({.most = 9, .least = 3});
    const std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::none);
    EXPECT_EQ(steps[0].sentence, "not scaling down until east-4 responds");
    east.seen.nodes[3].heard_ms_ago = 900;
    east.seen.nodes[1].heard_ms_ago = 3000;
    EXPECT_EQ(scale.next(east.seen, 5).at(0).kind, Kind::none);
    east.seen.nodes[1].heard_ms_ago = 900;
    EXPECT_EQ(scale.next(east.seen, 15).at(0).kind, Kind::leave);
}

TEST(Autoscale, IgnoresAdviceFromANodeWithAnOlderRing) {
    East east(3);
    Autoscale scale({.most = 9});
    east.seen.epoch = 7;
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
    east.add("spare", false);
    east.set_advice("short", 3, 4);
    east.seen.epoch = 6;
    const std::vector<Step> steps = scale.next(east.seen, 15);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::none) << "another node may have taken it in already";
    east.seen.epoch = 7;
    EXPECT_EQ(scale.next(east.seen, 30).at(0).kind, Kind::join);
}

TEST(Autoscale, AcceptsAnOlderRingThatAllRunningNodesHaveKeptForAMinute) {
    East east(3);
    Autoscale scale({.most = 9});
    scale.agreed(7);
    scale.leaves("east-4");
    east.add("spare", false);
    east.set_advice("short", 3, 4);
    east.seen.epoch = 6;
    east.seen.nodes[1].epoch = 7;
    EXPECT_EQ(scale.next(east.seen, 0).at(0).kind, Kind::none);
    EXPECT_TRUE(scale.next(east.seen, 100).empty()) << "one node has the newer ring";
    east.seen.nodes[1].state = east.seen.nodes[2].state = "down";
    for (const std::int64_t now : {200, 300}) EXPECT_TRUE(scale.next(east.seen, now).empty()) << "the node is cut off";
    east.seen.nodes[1].state = east.seen.nodes[2].state = "alive";
    east.seen.nodes[1].epoch = 6;
    for (const std::int64_t now : {400, 459}) EXPECT_TRUE(scale.next(east.seen, now).empty());
    const std::vector<Step> steps = scale.next(east.seen, 460);
    ASSERT_EQ(steps.size(), 2u) << "east-4 must not be released: " << sentences(steps);
    EXPECT_EQ(steps[1].kind, Kind::join);
}

TEST(Autoscale, CancelsTheRemovalOfANodeThatIsNeededAgain) {
    East east(4);
    Autoscale scale({.most = 9, .least = 3});
    (void)scale.next(east.seen, 0);
    scale.leaves("east-4");
    east.seen.moves = true;
    east.set_advice("moving", 3, 4);
    east.seen.advice[0].leaving = {"east-4"};
    EXPECT_EQ(scale.next(east.seen, 15).at(0).sentence, "keeping east-4, because the load has risen again");
    const std::vector<Step> steps = scale.next(east.seen, 30);
    ASSERT_EQ(steps.size(), 1u) << "nobody has agreed yet";
    EXPECT_EQ(steps[0].kind, Kind::cancel);
    EXPECT_EQ(steps[0].sentence, "") << "once";
    const auto after_restart = [&](std::int32_t most) {
        Autoscale next({.most = most});
        next.recall(memory_of(memory_text(scale.memory(), 30, 1000), 0, 1010));
        return next.next(east.seen, 0);
    };
    EXPECT_EQ(after_restart(9).at(0).kind, Kind::cancel);
    EXPECT_TRUE(after_restart(3).empty());
}

TEST(Autoscale, NeverCancelsAnOperatorsPlan) {
    East east(4);
    Autoscale scale({.most = 9, .least = 3});
    // The autoscaler has removed the same node before, and that removal was cancelled.
    scale.leaves("east-4");
    (void)scale.next(east.seen, 0);
    east.seen.moves = true;
    east.set_advice("moving", 3, 4);
    east.seen.advice[0].leaving = {"east-4"};
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
}

TEST(Autoscale, ReportsARebalancingThatCannotFinish) {
    East east(4);
    Autoscale scale(growing);
    east.seen.moves = true;
    east.set_advice("moving", 4, 4);
    EXPECT_TRUE(scale.troubles(east.seen, 0).empty());
    east.seen.is_paused = true;
    EXPECT_NE(scale.troubles(east.seen, 0).at("east").find("ashlar cluster resume"), std::string::npos);
    east.seen.is_paused = false;
    east.seen.nodes[3].cannot_receive = true;
    EXPECT_NE(scale.troubles(east.seen, 0).at("east").find("east-4 cannot receive its data"), std::string::npos);
    east.seen.nodes[2].state = "down";
    east.seen.advice[0].down = {"east-3"};
    EXPECT_NE(scale.troubles(east.seen, 0).at("east").find("down: east-3"), std::string::npos);
}

TEST(Autoscale, AddsNoNodeWhoseDiskIsFull) {
    East east(3);
    east.add("east-4", false).disk = "full";
    east.add("east-5", false);
    east.set_advice("short", 3, 5);
    Autoscale scale(growing);
    EXPECT_EQ(sentences(scale.next(east.seen, 0)), "east needs 5 nodes and has 3: adding east-5\n");
    EXPECT_NE(scale.troubles(east.seen, 0).at("east").find("the disk of east-4"), std::string::npos);
}

TEST(Autoscale, WaitsLongerForMachinesThatAreKnownToBeSlow) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale scale({.most = 9, .adds = true, .returns = true, .machine_time = 1500});
    (void)scale.added(scale.next(east.seen, 0).at(0).nodes.front(), true, "", 0);
    EXPECT_TRUE(scale.next(east.seen, 2900).empty());
    EXPECT_EQ(std::ranges::count(scale.next(east.seen, 3000), Kind::remove, &Step::kind), 1);
}

TEST(Autoscale, ReportsOnlyOnceThatADownNodeBlocksScaling) {
    East east(4);
    east.set_advice("blocked", 4, 4);
    east.seen.nodes[2].state = "down";
    east.seen.advice[0].down = {"east-3"};
    east.seen.advice[0].sentence = "east: no advice: east-3 is down";
    Autoscale scale(growing);
    EXPECT_EQ(sentences(scale.next(east.seen, 0)), "east: no advice: east-3 is down\n");
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
}

TEST(Autoscale, ADeadNodeIsReplacedOnlyIfReplaceDeadAfterIsSet) {
    East east(4);
    east.set_advice("blocked", 4, 4);
    thrift::NodeStanding& dead = east.seen.nodes[2];
    dead.state = "down";
    dead.heard_ms_ago = 700'000;
    EXPECT_TRUE(Autoscale(growing).next(east.seen, 0).empty());
    const Rules replacing{.most = 9, .adds = true, .replace_dead_after = 600};
    std::vector<Step> steps = Autoscale(replacing).next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::add);
    EXPECT_EQ(steps[0].nodes.front(), "east-5") << "a command finds the machine of east-3, and starts none";
    EXPECT_EQ(steps[0].rack, "r3");
    east.add("spare", false);
    steps = Autoscale(replacing).next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].dead, "east-3");
    EXPECT_EQ(steps[0].nodes, std::vector<std::string>{"spare"});
    // With a second node down, nothing is replaced, because the cause may be a network partition.
    east.seen.nodes[1].state = "down";
    EXPECT_TRUE(Autoscale(replacing).next(east.seen, 0).empty());
}

TEST(Autoscale, MeasuresANodesDowntimeItselfIfTheClusterDoesNotReportIt) {
    East east(4);
    east.set_advice("blocked", 4, 4);
    east.seen.nodes[2].state = "down";
    east.seen.nodes[2].heard_ms_ago = -1;
    const Rules replacing{.most = 9, .adds = true, .replace_dead_after = 600};
    Autoscale scale(replacing);
    EXPECT_TRUE(scale.next(east.seen, 1000).empty());
    EXPECT_TRUE(scale.next(east.seen, 1599).empty());
    EXPECT_EQ(scale.next(east.seen, 1600).size(), 1u);
    // The autoscaler remembers a reported downtime of 400 s, even when a later status no longer reports it.
    Autoscale other(replacing);
    east.seen.nodes[2].heard_ms_ago = 400'000;
    EXPECT_TRUE(other.next(east.seen, 1000).empty());
    east.seen.nodes[2].heard_ms_ago = -1;
    EXPECT_TRUE(other.next(east.seen, 1199).empty());
    EXPECT_EQ(other.next(east.seen, 1200).size(), 1u);
    // If the dead node was up in between, its downtime is counted from zero again.
    Autoscale last(replacing);
    EXPECT_TRUE(last.next(east.seen, 1000).empty());
    east.seen.nodes[2].state = "alive";
    EXPECT_TRUE(last.next(east.seen, 1300).empty());
    east.seen.nodes[2].state = "down";
    EXPECT_TRUE(last.next(east.seen, 1600).empty());
}

TEST(Autoscale, TheReplacementOfADeadNodeIsRequestedOnceAndThenAdded) {
    East east(4);
    east.set_advice("blocked", 4, 4);
    east.seen.nodes[2].state = "down";
    east.seen.nodes[2].heard_ms_ago = 700'000;
    Autoscale scale({.most = 9, .adds = true, .replace_dead_after = 600});
    ASSERT_EQ(scale.next(east.seen, 0).size(), 1u);
    EXPECT_EQ(scale.added("east-5", true, "", 5).sentence, "");
    EXPECT_TRUE(scale.next(east.seen, 15).empty()) << "it starts";
    east.add("east-5", false);
    east.seen.advice[0].waiting.clear();
    EXPECT_TRUE(scale.next(east.seen, 30).empty()) << "the advice names it in a moment";
    east.seen.advice[0].waiting = {"east-5"};
    const std::vector<Step> steps = scale.next(east.seen, 45);
    ASSERT_EQ(steps.size(), 1u) << sentences(steps);
    EXPECT_EQ(steps[0].nodes, std::vector<std::string>{"east-5"});
    EXPECT_EQ(steps[0].sentence, "east-3 is down: replacing it with east-5");
    scale.gave_up("east-3", 0);
    // The name east-3 is not reused. Its machine may still exist, in which case the add command would start no new
    // machine.
    east.seen.nodes[4].member = true;
    east.seen.nodes[2].member = false;
    east.set_advice("short", 4, 5);
    east.seen.advice[0].waiting.clear();
    EXPECT_EQ(scale.next(east.seen, 600).at(0).nodes.front(), "east-6");
    // If the force-removed node comes back, the autoscaler does not release its machine.
    east.seen.nodes[2].state = "alive";
    east.seen.nodes[2].epoch = east.seen.epoch = 7;
    east.set_advice("steady", 4, 4);
    EXPECT_TRUE(scale.next(east.seen, 615).empty()) << "its machine was left to people";
}

TEST(Autoscale, ADeadNodeIsReplacedEvenDuringRebalancing) {
    East east(4);
    east.set_advice("moving", 4, 4);
    east.seen.moves = true;
    east.seen.advice[0].sentence = "east: east-3 is down";
    EXPECT_TRUE(Autoscale(growing).next(east.seen, 0).empty());
    east.seen.nodes[2].state = "down";
    east.seen.nodes[2].heard_ms_ago = 700'000;
    east.seen.advice[0].down = {"east-3"};
    Autoscale scale(growing);
    EXPECT_EQ(sentences(scale.next(east.seen, 0)), "east: east-3 is down\n");
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
    east.add("spare", false);
    const Rules replacing{.most = 9, .adds = true, .replace_dead_after = 600};
    const std::vector<Step> steps = Autoscale(replacing).next(east.seen, 0);
    ASSERT_EQ(steps.size(), 2u) << sentences(steps);
    EXPECT_EQ(steps[1].kind, Kind::join);
    EXPECT_EQ(steps[1].dead, "east-3");
    EXPECT_EQ(steps[1].nodes, std::vector<std::string>{"spare"});
    // The dead node stays a member until its partitions have moved, and another autoscaler must not replace it again.
    east.seen.nodes[4].member = true;
    east.seen.advice[0].waiting.clear();
    east.seen.advice[0].down.clear();
    EXPECT_TRUE(Autoscale(replacing).next(east.seen, 15).empty());
}

TEST(Autoscale, ANodeThatDiesWhileLeavingIsForceRemoved) {
    East east(4);
    Autoscale scale({.most = 9, .least = 3, .adds = true, .replace_dead_after = 600});
    east.set_advice("moving", 3, 3);
    east.seen.moves = true;
    east.seen.advice[0].down = east.seen.advice[0].leaving = {"east-4"};
    east.seen.nodes[3].state = "down";
    east.seen.nodes[3].heard_ms_ago = 700'000;
    const std::vector<Step> steps = scale.next(east.seen, 0);
    ASSERT_EQ(steps.size(), 2u) << sentences(steps);
    EXPECT_EQ(steps[1].dead, "east-4");
    EXPECT_TRUE(steps[1].nodes.empty()) << "it needs no successor";
    scale.gave_up("east-4", 0);
    east.seen.advice[0].down.clear();
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
}

TEST(Autoscale, ReportsOnlyOnceWhyTheClusterCannotGrow) {
    East east(3);
    Autoscale scale({.most = 4});
    east.set_advice("short", 3, 8);
    EXPECT_EQ(sentences(scale.next(east.seen, 0)),
              "east needs 8 nodes and has 3, but --max-nodes is 4\neast needs 8 nodes and has 3, but no node is "
              "waiting to join\n");
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
}

TEST(Autoscale, TheDataCentreThatLacksMoreNodesIsScaledUpFirst) {
    East east(4);
    east.set_advice("short", 4, 5);
    east.add("e", false);
    thrift::CapacityAdvice west;
    west.datacentre = "west";
    west.state = "short";
    west.have = 3;
    west.wanted = 6;
    west.waiting = {"w"};
    east.seen.advice.push_back(west);
    const std::vector<Step> steps = Autoscale({.most = 9}).next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].datacentre, "west");
}

TEST(Autoscale, RemovesAllAdvisedNodesInOnePlanButNotBelowTheMinimum) {
    East east(8);
    east.set_advice("ample", 8, 5);
    east.seen.advice[0].leave = "east-8";
    east.seen.advice[0].removable = {"east-8", "east-7", "east-6"};
    const std::vector<Step> steps = Autoscale({.most = 9, .least = 6}).next(east.seen, 0);
    ASSERT_EQ(steps.size(), 1u) << sentences(steps);
    EXPECT_EQ(steps[0].kind, Kind::leave);
    EXPECT_EQ(steps[0].nodes, (std::vector<std::string>{"east-8", "east-7"}));
}

TEST(Autoscale, RequestsMachinesWhileANodeIsDownAndAddsThemWithItsReplacement) {
    East east(4);
    east.seen.nodes[1].state = "down";
    east.seen.nodes[1].heard_ms_ago = -1;
    east.seen.advice[0].down = {"east-2"};
    east.set_advice("blocked", 4, 6);
    Autoscale autoscale({.most = 9, .adds = true, .replace_dead_after = 600});
    const auto start_machines = [&](std::int64_t now) {
        std::size_t started = 0;
        for (const Step& step : autoscale.next(east.seen, now)) {
            EXPECT_TRUE(step.kind == Kind::add || step.kind == Kind::none) << step.sentence;
            if (step.kind != Kind::add) continue;
            autoscale.added(step.nodes.front(), true, "", now);
            east.add(step.nodes.front(), false);
            ++started;
        }
        return started;
    };
    EXPECT_EQ(start_machines(0), 2u);
    EXPECT_EQ(start_machines(300), 0u);
    const std::vector<Step> steps = autoscale.next(east.seen, 600);
    ASSERT_EQ(steps.size(), 1u) << sentences(steps);
    EXPECT_EQ(steps[0].dead, "east-2");
    EXPECT_EQ(steps[0].nodes, (std::vector<std::string>{"east-5", "east-6"}));
}

}  // namespace
}  // namespace ashlar::cli::autoscale
