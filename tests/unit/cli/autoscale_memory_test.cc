// Tests over simulated hours how the autoscaler handles racks that supply no machines and machines that never join.
#include <gtest/gtest.h>

#include "autoscale/memory.h"
#include "autoscale_scene.h"

namespace ashlar::cli::autoscale {
namespace {

using Asked = std::vector<std::string>;

/// The data centre `east` with a simulated cloud provider and an autoscaler that polls once a minute. `racks` says what
/// happens when a machine is requested in each rack.
struct Cloud : East {
    enum class Does { works, fails, hangs, never_joins };

    Cloud(Rules wished, std::int32_t wanted) : East(3), rules(wished), scale(wished) { set_advice("short", 3, wanted); }

    void pass(std::int64_t minutes) {
        for (const std::int64_t end = minute + minutes; minute < end; ++minute) {
            for (const auto& [name, since] : hanging)
                if (minute - since == 10) (void)scale.added(name, false, "with a timeout after 10 min", now());
            for (const Step& step : scale.next(seen, now())) carry_out(step);
        }
    }
    /// Restarts the autoscaler as after a reboot, which resets its monotonic clock.
    void restart() {
        const std::int64_t time_of_day = 1'800'000'000;
        const std::string text = memory_text(scale.memory(), now(), time_of_day);
        began = -60 * minute;
        scale = Autoscale(rules);
        scale.recall(memory_of(text, now(), time_of_day));
    }
    std::int64_t now() const { return began + 60 * minute; }
    std::string status() const { return scale.troubles(seen, now())["east"]; }
    void kill(std::size_t node) {
        seen.nodes[node].state = "down";
        seen.nodes[node].heard_ms_ago = 700'000;
        seen.advice[0].down.push_back(seen.nodes[node].name);
        set_advice("blocked", 3, 3);
    }

    void carry_out(const Step& step) {
        said += step.sentence + "\n";
        if (step.kind == Kind::none) return;
        const std::string& name = step.nodes.front();
        const std::string when = std::to_string(minute) + " ";
        if (step.kind == Kind::remove) {
            asked.push_back(when + "return " + name + " " + step.rack);
            return scale.returned(name, step.is_own && returns_well, now());
        }
        if (step.kind == Kind::join) return join(step);
        asked.push_back(when + name + " " + step.rack);
        const Does does = racks.contains(step.rack) ? racks.at(step.rack) : Does::works;
        if (does == Does::hangs) return hanging.push_back({name, minute});
        said += scale.added(name, does != Does::fails, "with exit code 1 after 2 s", now()).sentence + "\n";
        if (does == Does::works) add(name, false).rack = step.rack;
    }
    void join(const Step& step) {
        std::erase_if(seen.nodes, [&](const auto& node) { return node.name == step.dead; });
        for (thrift::NodeStanding& node : seen.nodes)
            node.member = node.member || std::ranges::count(step.nodes, node.name) != 0;
        if (!step.dead.empty()) scale.gave_up(step.dead, now());
        seen.advice[0].waiting.clear();
        seen.advice[0].down.clear();
        const auto have =
            static_cast<std::int32_t>(std::ranges::count(seen.nodes, true, &thrift::NodeStanding::member));
        const std::int32_t wanted = seen.advice[0].wanted;
        set_advice(have < wanted ? "short" : "steady", have, wanted);
    }

    Rules rules;
    Autoscale scale;
    std::map<std::string, Does> racks;
    bool returns_well = true;
    std::int64_t began = 5000, minute = 0;
    std::vector<std::pair<std::string, std::int64_t>> hanging;
    Asked asked;  ///< The requests so far, as "MINUTE NAME RACK", or "MINUTE return NAME RACK" for a release.
    std::string said;
};
using Does = Cloud::Does;
const Rules returning{.most = 9, .adds = true, .replace_dead_after = 600, .returns = true};

TEST(AutoscaleFailures, ARackThatSuppliesNoMachinesIsAvoidedAfterThreeAttempts) {
    Cloud cloud(growing, 4);
    cloud.racks["r1"] = Does::fails;
    cloud.pass(3);
    EXPECT_EQ(cloud.status(), "") << "two failures may be chance";
    cloud.pass(7);
    EXPECT_EQ(cloud.asked, (Asked{"0 east-4 r1", "1 east-4 r1", "3 east-4 r1", "4 east-4 r2"}));
    EXPECT_EQ(cloud.seen.advice[0].have, 4);
    EXPECT_EQ(cloud.status(),
              "autoscale cannot start nodes in rack r1 (the add command for east-4 ended with exit code 1 after 2 s) "
              "and is trying the other racks first");
    cloud.asked.clear();
    cloud.set_advice("short", 4, 6);
    cloud.pass(5);
    EXPECT_EQ(cloud.asked, (Asked{"10 east-5 r3", "10 east-6 r2"})) << "the next rise does not wait for it again";
}

TEST(AutoscaleFailures, AFailedRackIsRetriedOnceAfterAPauseAndUsedAgainWhenItRecovers) {
    Cloud cloud(growing, 4);
    cloud.racks["r1"] = Does::fails;
    cloud.pass(40);
    EXPECT_EQ(cloud.status(), "");
    cloud.asked.clear();
    cloud.set_advice("short", 4, 5);
    cloud.pass(40);
    cloud.racks.clear();
    cloud.set_advice("short", 5, 6);
    cloud.pass(5);
    EXPECT_EQ(cloud.asked, (Asked{"40 east-5 r1", "41 east-5 r3", "80 east-6 r1"}));
    EXPECT_EQ(memory_text(cloud.scale.memory(), 0, 0), "") << "all is forgiven";
}

TEST(AutoscaleFailures, AMachineIsRequestedInAThirdRackAfterTwoRacksFailedToSupplyANode) {
    const auto asked = [](Does first, Does second) {
        Cloud cloud(returning, 4);
        cloud.racks = {{"r1", first}, {"r2", second}};
        cloud.pass(120);
        EXPECT_EQ(cloud.seen.advice[0].have, 4) << cloud.said;
        return cloud.asked;
    };
    EXPECT_EQ(asked(Does::fails, Does::fails), (Asked{"0 east-4 r1", "1 east-4 r1", "3 east-4 r1", "4 east-4 r2",
                                                      "5 east-4 r2", "7 east-4 r2", "8 east-4 r3"}));
    EXPECT_EQ(asked(Does::hangs, Does::never_joins),
              (Asked{"0 east-4 r1", "10 east-4 r2", "25 return east-4 r2", "25 east-5 r3"}));
}

TEST(AutoscaleFailures, AnUntriedRackIsPreferredToRacksWhoseMachinesNeverJoined) {
    Cloud cloud(returning, 6);
    for (const char* name : {"a", "b"}) cloud.add(name, true);
    cloud.set_advice("short", 5, 6);
    for (const char* rack : {"r1", "r2", "r3", "r4"}) cloud.racks[rack] = Does::never_joins;
    cloud.pass(65);
    EXPECT_EQ(cloud.asked.back(), "60 east-8 r5");
}

TEST(AutoscaleFailures, SimultaneousFailedRequestsInARackCountAsOneAttemptForTheBackoff) {
    Cloud cloud(growing, 6);
    for (thrift::NodeStanding& node : cloud.seen.nodes) node.rack = "r1";
    cloud.racks["r1"] = Does::fails;
    cloud.pass(2);
    EXPECT_EQ(cloud.asked,
              (Asked{"0 east-4 r1", "0 east-5 r1", "0 east-6 r1", "1 east-4 r1", "1 east-5 r1", "1 east-6 r1"}));
}

TEST(AutoscaleFailures, IfAllRacksFailEachIsRetriedTwiceAnHourUntilARequestSucceeds) {
    Cloud cloud(growing, 4);
    cloud.racks = {{"r1", Does::fails}, {"r2", Does::fails}, {"r3", Does::fails}};
    cloud.pass(180);
    cloud.asked.clear();
    cloud.pass(60);
    EXPECT_EQ(cloud.asked.size(), 6u);
    EXPECT_EQ(cloud.status(),
              "autoscale cannot start nodes in racks r1, r2, r3 (the add command for east-4 ended with exit code 1 "
              "after 2 s) and has no other rack to try: see the autoscaler's log");
    cloud.racks.erase("r3");
    cloud.pass(32);
    EXPECT_EQ(cloud.seen.advice[0].have, 4);
}

TEST(AutoscaleFailures, AMachineThatNeverJoinsIsReleasedAndReplacedUnderANewNameInAnotherRack) {
    Cloud cloud(returning, 4);
    cloud.racks["r1"] = Does::never_joins;
    cloud.pass(80);
    cloud.racks.clear();
    cloud.set_advice("short", 4, 5);
    cloud.pass(2);
    EXPECT_EQ(cloud.asked, (Asked{"0 east-4 r1", "15 return east-4 r1", "15 east-5 r2", "80 east-4 r1"}))
        << "after an hour the name is free again";
}

TEST(AutoscaleFailures, AFailedReleaseOfAMachineIsRetriedEvenWhenNoMoreNodesAreNeeded) {
    Cloud cloud(returning, 4);
    cloud.racks["r1"] = Does::never_joins;
    cloud.returns_well = false;
    cloud.pass(1);
    cloud.set_advice("steady", 3, 3);
    cloud.pass(60);
    EXPECT_EQ(cloud.status(), "autoscale has not released machines that never joined: stop east-4");
    cloud.returns_well = true;
    cloud.pass(120);
    EXPECT_EQ(cloud.asked, (Asked{"0 east-4 r1", "15 return east-4 r1", "45 return east-4 r1", "75 return east-4 r1"}));
    EXPECT_EQ(cloud.status(), "");
}

TEST(AutoscaleFailures, UnreleasedMachinesThatNeverJoinedCountTowardsMaxNodes) {
    Cloud cloud({.most = 5, .adds = true}, 4);
    cloud.racks = {{"r1", Does::never_joins}, {"r2", Does::never_joins}, {"r3", Does::never_joins}};
    cloud.pass(600);
    std::set<std::string> names;
    for (const std::string& one : cloud.asked) names.insert(one.substr(one.find(' ') + 1, 6));
    EXPECT_EQ(names, (std::set<std::string>{"east-4", "east-5"}));
    EXPECT_NE(cloud.status().find("; it has not released machines that never joined: stop "), std::string::npos);
    // Once an operator has fixed one of the machines, its node is added.
    cloud.add("east-5", false);
    cloud.pass(1);
    EXPECT_TRUE(cloud.seen.nodes.back().member);
}

TEST(AutoscaleFailures, AtMaxNodesAMachineThatNeverJoinedIsReleasedBeforeTheNextIsRequested) {
    Cloud cloud({.most = 4, .adds = true, .returns = true}, 4);
    cloud.racks["r1"] = Does::never_joins;
    cloud.pass(20);
    EXPECT_EQ(cloud.asked, (Asked{"0 east-4 r1", "15 return east-4 r1", "16 east-5 r2"}));
}

TEST(AutoscaleFailures, ANodeThatAppearsAfterItsMachineWasReleasedIsNotAdded) {
    Cloud cloud(returning, 4);
    cloud.racks = {{"r1", Does::never_joins}, {"r2", Does::never_joins}};
    cloud.pass(16);
    cloud.add("east-4", false);
    cloud.pass(5);
    EXPECT_FALSE(cloud.seen.nodes.back().member);
}

TEST(AutoscaleFailures, ADeadNodeIsReplacedInAnotherRackWhileItsOwnRackSuppliesNoMachines) {
    Cloud cloud(returning, 3);
    cloud.racks["r3"] = Does::fails;
    cloud.kill(2);
    cloud.pass(24 * 60);
    EXPECT_NE(cloud.said.find("east-3 is down: replacing it with east-4"), std::string::npos) << cloud.said;
    cloud.restart();
    cloud.racks.clear();
    cloud.set_advice("short", 3, 4);
    cloud.pass(2);
    ASSERT_EQ(cloud.asked.size(), 5u);
    EXPECT_EQ(Asked(cloud.asked.begin(), cloud.asked.end() - 1),
              (Asked{"0 east-4 r3", "1 east-4 r3", "3 east-4 r3", "4 east-4 r1"}));
    EXPECT_TRUE(cloud.asked.back().ends_with(" r3")) << "no node stands there, so it is the emptiest";
}

TEST(AutoscaleFailures, TwoDeadNodesAreNotReplacedAndTheStatusSaysWhy) {
    Cloud cloud(returning, 3);
    cloud.kill(1);
    cloud.kill(2);
    cloud.pass(60);
    EXPECT_EQ(cloud.asked, Asked{});
    EXPECT_EQ(cloud.status(),
              "autoscale will not replace east-2, east-3, because several nodes being down may indicate a network "
              "partition: restart or force-remove them");
}

TEST(AutoscaleFailures, RestartingTheAutoscalerEveryMinuteDoesNotChangeItsDecisions) {
    Cloud steady(returning, 4), restless(returning, 4);
    steady.racks = restless.racks = {{"r1", Does::fails}, {"r2", Does::never_joins}};
    steady.pass(25);
    for (int i = 0; i < 25; ++i) {
        restless.pass(1);
        restless.restart();
    }
    EXPECT_EQ(restless.asked, (Asked{"0 east-4 r1", "1 east-4 r1", "3 east-4 r1", "4 east-4 r2", "19 return east-4 r2",
                                     "19 east-5 r3"}));
    EXPECT_EQ(restless.asked, steady.asked);
    EXPECT_EQ(restless.status(), steady.status());
}

TEST(AutoscaleFailures, AnUnfinishedAddCommandIsRunAgainAfterTheAutoscalerRestarts) {
    Cloud cloud(growing, 4);
    cloud.racks["r1"] = Does::hangs;
    cloud.pass(2);
    cloud.restart();
    cloud.pass(1);
    EXPECT_EQ(cloud.asked, (Asked{"0 east-4 r1", "2 east-4 r1"}));
}

TEST(AutoscaleFailures, TheSavedStatePreservesSpecialCharactersAndSkipsInvalidLines) {
    Memory memory;
    memory.ordered.racks[{"east", "hall \"b\" 2"}] = {4, 90, true, "it ended \\ badly"};
    const std::string text = memory_text(memory, 100, 5000);
    const Orders read =
        memory_of("later \"a\" \"b\" 1 \"c\"\nrack \"east\n" + text +
                      "broken \"east\" \"r1\" 4000 \"shop\" 0\nbroken \"east\" \"r1\" 4000 \"east-4\" 7\n"
                      "order \"east\" \"r1\" 9000 \"east-5\"\n",
                  20, 5060)
            .ordered;
    ASSERT_EQ(read.racks.size(), 1u);
    const auto& [where, rack] = *read.racks.begin();
    EXPECT_EQ(where.second, "hall \"b\" 2");
    EXPECT_EQ(std::tuple(rack.tries, rack.failed, rack.is_hopeless), std::tuple(4, -50, true));
    EXPECT_EQ(rack.why, "it ended \\ badly");
    EXPECT_TRUE(read.broken.empty()) << "a machine that people have named, and a state that there is not";
    EXPECT_EQ(read.orders.at("east-5").since, 20) << "by a clock that is ahead";
}

TEST(AutoscaleFailures, TheStatusSaysWhyNoMachineIsRequestedForAsLongAsOneIsNeeded) {
    East east(3);
    const auto status = [&](const Rules& rules) { return Autoscale(rules).troubles(east.seen, 0)["east"]; };
    const std::string because = "autoscale cannot add nodes, because ";
    east.set_advice("short", 3, 5);
    EXPECT_EQ(status(growing), "");
    EXPECT_EQ(status({.most = 3, .adds = true}), because + "--max-nodes is 3");
    EXPECT_EQ(status({.most = 9}), because + "no node is waiting to join, and it has no --add-command");
    east.add("east-4", false).epoch = 2;
    east.seen.advice[0].waiting.clear();
    EXPECT_EQ(status({.most = 4, .adds = true}),
              because + "--max-nodes is 4, which includes the machines of removed nodes: stop east-4");
    east.seen.nodes.back().datacentre = "west";
    EXPECT_EQ(status(growing), because + "east-4 has started in the data centre west: fix or stop that node");
    east.seen.advice[0].down = {"east-2"};
    EXPECT_EQ(status(growing), because + "these nodes are down: east-2");
    east.set_advice("steady", 3, 3);
    EXPECT_EQ(status({.most = 3}), "");
}

TEST(AutoscaleFailures, ALackOfMachinesIsReportedWithoutABreakWhileTheAttemptsGoOn) {
    Cloud cloud(returning, 4);
    for (thrift::NodeStanding& node : cloud.seen.nodes) node.rack = "r1";
    cloud.racks["r1"] = Does::hangs;
    cloud.pass(11);
    for (int minute = 0; minute < 600; ++minute) {
        cloud.pass(1);
        ASSERT_TRUE(cloud.status().starts_with("autoscale cannot start nodes in rack r1")) << minute;
    }
}

TEST(AutoscaleFailures, ARejectedPlanIsShownInTheStatusUntilTheNextPoll) {
    East east(3);
    Autoscale scale(growing);
    scale.refused("east", "a cannot be added: its disk is too small");
    EXPECT_EQ(scale.troubles(east.seen, 0).at("east"),
              "autoscale had a plan rejected: a cannot be added: its disk is too small");
    (void)scale.next(east.seen, 15);
    EXPECT_TRUE(scale.troubles(east.seen, 15).empty());
}

}  // namespace
}  // namespace ashlar::cli::autoscale
