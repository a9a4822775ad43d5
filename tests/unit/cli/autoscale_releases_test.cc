// Tests when the autoscaler releases a machine, and when it keeps one.
#include <gtest/gtest.h>

#include "autoscale/memory.h"
#include "autoscale_scene.h"

namespace ashlar::cli::autoscale {
namespace {

TEST(AutoscaleReleases, ReleasesTheMachineOfANodeWhoseRemovalBeganBeforeTheAutoscalerStarted) {
    East east(5);
    for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = 7;
    east.seen.nodes[4].member = false;
    east.seen.epoch = 6;
    EXPECT_TRUE(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).empty()) << "it may have joined since";
    east.seen.epoch = 7;
    east.seen.moves = true;
    Autoscale scale({.most = 9, .least = 3});
    EXPECT_TRUE(scale.next(east.seen, 0).empty());
    east.seen.moves = false;
    std::vector<Step> steps = scale.next(east.seen, 15);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].kind, Kind::remove);
    EXPECT_EQ(steps[0].nodes.front(), "east-5");
    EXPECT_TRUE(scale.next(east.seen, 30).empty()) << "its command runs, or has failed";
    EXPECT_EQ(scale.next(east.seen, 15 + 1800).size(), 1u) << "it is still there";
    // Neither a machine that an operator named nor a node that is waiting to join is released.
    east.seen.nodes[4].name = "spare";
    east.add("east-6", false);
    EXPECT_TRUE(Autoscale({.most = 9, .least = 3}).next(east.seen, 0).empty());
}

TEST(AutoscaleReleases, RetriesAndReportsAFailedReleaseEvenIfTheNodeHasStopped) {
    East east(4);
    east.seen.nodes[3].member = false;
    east.seen.nodes[3].epoch = east.seen.epoch = 2;
    east.set_advice("steady", 3, 3);
    Autoscale scale({.most = 5, .adds = true, .returns = true});
    ASSERT_EQ(scale.next(east.seen, 0).at(0).kind, Kind::remove);
    scale.returned("east-4", false, 5);
    east.seen.nodes.pop_back();
    EXPECT_TRUE(scale.next(east.seen, 15).empty());
    EXPECT_NE(scale.troubles(east.seen, 15).at("east").find("could not release"), std::string::npos);
    const Step again = scale.next(east.seen, 1800).at(0);
    EXPECT_TRUE(again.kind == Kind::remove && again.is_own && again.nodes.front() == "east-4");
    scale.returned("east-4", true, 1805);
    EXPECT_TRUE(scale.next(east.seen, 7200).empty());
    EXPECT_TRUE(scale.troubles(east.seen, 7200).empty());
}

TEST(AutoscaleReleases, ReusesANameOnlyAfterItsRemoveCommandHasSucceeded) {
    for (const bool has_ended : {false, true}) {
        const Rules rules{.most = 5, .adds = true, .returns = true};
        East east(4);
        east.seen.nodes[3].member = false;
        east.seen.nodes[3].epoch = east.seen.epoch = 2;
        east.set_advice("steady", 3, 3);
        Autoscale scale(rules), successor(rules);
        ASSERT_EQ(scale.next(east.seen, 0).at(0).kind, Kind::remove);
        if (has_ended) scale.returned("east-4", true, 5);
        east.seen.nodes[3].state = "down";
        successor.recall(memory_of(memory_text(scale.memory(), 0, 1000), 0, 1000));
        EXPECT_EQ(sentences(successor.next(east.seen, 15)), has_ended ? "" : "east-4 has left the cluster\n");
        east.set_advice("short", 3, 4);
        EXPECT_EQ(scale.next(east.seen, 60).at(0).nodes.front(), has_ended ? "east-4" : "east-5");
    }
}

TEST(AutoscaleReleases, TheNameOfAForceRemovedNodeIsNeverRequested) {
    for (const bool is_requested_by_another : {false, true}) {
        East east(3);
        east.seen.force_removed = {"east-4"};
        if (is_requested_by_another) east.seen.others.requested = {"east-4"};
        east.set_advice("short", 3, 4);
        const std::vector<Step> steps = Autoscale({.most = 5, .adds = true, .returns = true}).next(east.seen, 60);
        ASSERT_EQ(steps.size(), 1u) << sentences(steps);
        EXPECT_EQ(steps[0].nodes.at(0), "east-5");
    }
}

TEST(AutoscaleReleases, AMachineThatNeverJoinsIsKeptIfItMayBeThatOfAForceRemovedNode) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale scale({.most = 9, .adds = true, .returns = true});
    std::set<std::string> released;
    for (std::int64_t now = 0; now < 3 * 3600; now += 15) {
        for (const Step& step : scale.next(east.seen, now)) {
            if (step.kind == Kind::add) (void)scale.added(step.nodes.at(0), true, "", now);
            if (step.kind != Kind::remove) continue;
            released.insert(step.nodes.at(0));
            scale.returned(step.nodes.at(0), true, now);
        }
        east.seen.force_removed = {"east-4"};  // The first poll lacked this name, which has thus been requested.
    }
    EXPECT_TRUE(released.contains("east-5"));
    EXPECT_FALSE(released.contains("east-4"));
}

TEST(AutoscaleReleases, EveryReleaseOfAMachineThatNeverJoinedSaysWhenItWasFirstRequested) {
    for (const bool restarts : {false, true}) {
        // The machine counts towards the limit while its release fails, so it is requested again.
        const Rules rules{.most = 4, .adds = true, .returns = true};
        East east(3);
        east.set_advice("short", 3, 4);
        Autoscale scale(rules);
        int requests = 0, releases = 0;
        for (std::int64_t now = 600; now < 3 * 3600; now += 15) {
            for (const Step& step : scale.next(east.seen, now)) {
                if (step.kind == Kind::add) {
                    ++requests;
                    (void)scale.added(step.nodes.at(0), true, "", now + 10);
                }
                if (step.kind != Kind::remove) continue;
                ++releases;
                EXPECT_EQ(step.requested, 600) << step.nodes.at(0) << " at " << now;
                scale.returned(step.nodes.at(0), false, now);
            }
            if (!restarts) continue;
            const std::string note = memory_text(scale.memory(), now + 10, 1'000'000);
            scale = Autoscale(rules);
            scale.recall(memory_of(note, now + 10, 1'000'000));
        }
        EXPECT_GT(requests, 1);
        EXPECT_GT(releases, 1);
    }
}

TEST(AutoscaleReleases, AForgottenMachineThatRunsCountsOnceTowardsTheLimit) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale scale({.most = 5, .adds = true, .returns = true});
    std::vector<std::string> requested;
    for (std::int64_t now = 0; now < 1500; now += 15) {
        for (const Step& step : scale.next(east.seen, now)) {
            if (step.kind == Kind::remove) scale.returned(step.nodes.at(0), false, now);
            if (step.kind != Kind::add) continue;
            requested.push_back(step.nodes.at(0));
            (void)scale.added(step.nodes.at(0), true, "", now);
        }
        if (now > 0) continue;
        east.add("east-4", false).epoch = east.seen.epoch = 2;
        east.seen.advice[0].waiting.clear();
        east.seen.unconfirmed = {"east-4"};
    }
    EXPECT_EQ(requested, (std::vector<std::string>{"east-4", "east-5"}));
}

TEST(AutoscaleReleases, ANodeThatSomebodyElseHasRemovedIsReleasedOnlyIfItConfirmsItsHandover) {
    enum class Then { confirms, goes_down, was_own_removal };
    for (const Then then : {Then::confirms, Then::goes_down, Then::was_own_removal}) {
        East east(4);
        east.seen.nodes[3].member = false;
        east.seen.nodes[3].epoch = east.seen.epoch = 2;
        east.seen.unconfirmed = {"east-4"};
        east.set_advice("steady", 3, 3);
        Autoscale scale({.most = 5, .adds = true, .returns = true});
        for (std::int64_t now = 0; now < 7200; now += 15) ASSERT_EQ(sentences(scale.next(east.seen, now)), "");
        EXPECT_TRUE(scale.troubles(east.seen, 7200)["east"].contains("has not released east-4"));
        if (then == Then::goes_down) east.seen.nodes[3].state = "down";
        if (then == Then::was_own_removal)
            scale.leaves("east-4");
        else
            east.seen.unconfirmed.clear();
        EXPECT_EQ(sentences(scale.next(east.seen, 7215)),
                  then == Then::goes_down ? "" : "east-4 has left the cluster\n");
        EXPECT_TRUE(scale.troubles(east.seen, 7215).empty());
    }
}

TEST(AutoscaleReleases, AForceRemovedNodeThatRunsAgainIsNotReleasedWithOrWithoutItsData) {
    for (const bool has_data : {false, true}) {
        East east(4);
        east.seen.epoch = 2;
        east.seen.nodes[3].member = false;
        east.seen.nodes[3].epoch = has_data ? 2 : 0;
        east.set_advice("steady", 3, 3);
        Autoscale scale({.most = 5, .adds = true, .returns = true});
        east.seen.moves = true;
        (void)scale.next(east.seen, 0);  // The polled node has not received the record yet.
        east.seen.moves = false;
        east.seen.force_removed = {"east-4"};
        for (std::int64_t now = 15; now < 7200; now += 15) ASSERT_EQ(sentences(scale.next(east.seen, now)), "");
        EXPECT_TRUE(scale.troubles(east.seen, 7200)["east"].contains(has_data ? "has not released east-4"
                                                                              : "does not need east-4"));
    }
}

TEST(AutoscaleReleases, AMachineIsKeptAfterANewNodeHasJoinedAndLeftUnderAForceRemovedName) {
    for (const bool is_own_removal : {false, true}) {
        East east(4);
        east.seen.force_removed = {"east-4"};
        east.set_advice("steady", 4, 4);
        Autoscale scale({.most = 5, .adds = true, .returns = true});
        (void)scale.next(east.seen, 0);
        EXPECT_TRUE(scale.troubles(east.seen, 0).empty());
        if (is_own_removal) scale.leaves("east-4");
        east.seen.nodes[3].member = false;
        east.seen.nodes[3].epoch = east.seen.epoch = 2;
        east.set_advice("steady", 3, 3);
        for (std::int64_t now = 15; now < 3 * 24 * 3600; now += 600) {
            ASSERT_EQ(sentences(scale.next(east.seen, now)), "");
            ASSERT_TRUE(scale.troubles(east.seen, now)["east"].contains("has not released east-4"));
        }
        east.seen.nodes[3].state = "down";
        EXPECT_TRUE(scale.troubles(east.seen, 3 * 24 * 3600).empty());
    }
}

TEST(AutoscaleReleases, GivesUpAnUnfinishedReleaseAfterARestore) {
    for (const bool has_failed : {false, true}) {
        East east(4);
        for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = east.seen.epoch = 9;
        east.seen.nodes[3].member = false;
        east.set_advice("steady", 3, 3);
        Autoscale scale({.most = 5, .adds = true, .returns = true});
        ASSERT_EQ(scale.next(east.seen, 0).at(0).kind, Kind::remove);
        if (has_failed) scale.returned("east-4", false, 5);
        east.seen.nodes.pop_back();
        for (thrift::NodeStanding& node : east.seen.nodes) node.epoch = east.seen.epoch = 2;
        for (const std::int64_t now : {15, 30}) (void)scale.next(east.seen, now);
        EXPECT_EQ(scale.memory().removed.unreleased.size(), 1u);
        (void)scale.next(east.seen, 90);
        EXPECT_TRUE(scale.memory().removed.unreleased.empty());
        // A command that is still running could delete a new machine of the same name.
        east.set_advice("short", 3, 4);
        EXPECT_EQ(scale.next(east.seen, 105).at(0).nodes.front(), has_failed ? "east-4" : "east-5");
    }
}

TEST(AutoscaleReleases, ReleasesANodeThatDiedWhileNoAutoscalerRanOnlyIfItHadFinishedLeaving) {
    const Rules rules{.most = 5, .adds = true, .returns = true};
    East east(5);
    Autoscale first(rules), second(rules);
    for (const char* name : {"east-4", "east-5"}) first.leaves(name);
    east.seen.moves = true;
    (void)first.next(east.seen, 0);
    second.recall(memory_of(memory_text(first.memory(), 0, 1000), 0, 2000));
    for (thrift::NodeStanding* node : {&east.seen.nodes[3], &east.seen.nodes[4]}) {
        node->member = false;
        node->state = "down";
    }
    east.seen.nodes[3].epoch = east.seen.epoch = 3;
    east.seen.nodes[4].epoch = 2;
    east.seen.moves = false;
    east.set_advice("steady", 3, 3);
    const std::vector<Step> steps = second.next(east.seen, 0);
    ASSERT_EQ(sentences(steps), "east-4 has left the cluster\n");
    EXPECT_TRUE(steps[0].kind == Kind::remove && steps[0].is_own && steps[0].rack == "r4");
    Autoscale third(rules);
    third.recall(memory_of(memory_text(second.memory(), 0, 2000), 0, 2000));
    EXPECT_NE(third.troubles(east.seen, 0).at("east").find("has not released east-5"), std::string::npos);
    // A request under that name would find the old machine, which would be released when no node appeared.
    east.set_advice("short", 3, 5);
    for (const Step& step : third.next(east.seen, 3600)) EXPECT_EQ(std::ranges::count(step.nodes, "east-5"), 0);
    (void)third.next(east.seen, 24 * 3600);
    EXPECT_EQ(third.troubles(east.seen, 24 * 3600)["east"].find("east-5"), std::string::npos);
}

TEST(AutoscaleReleases, ReleasesOnlyItsOwnMachinesThatHaveWaitedForHalfAnHourWithoutBeingNeeded) {
    East east(3);
    east.add("east-4", false);
    east.add("spare", false);
    Autoscale autoscale({.most = 9, .adds = true, .returns = true});
    std::vector<std::string> released;
    auto wait = [&, now = std::int64_t{0}](const char* state, std::int64_t seconds) mutable {
        east.set_advice(state, 3, 3);
        for (const std::int64_t end = now + seconds; now < end; now += 15)
            for (const Step& step : autoscale.next(east.seen, now))
                if (step.kind == Kind::remove) released.push_back(step.nodes.front());
    };
    wait("steady", 1500);
    wait("blocked", 3600);
    wait("steady", 1500);
    EXPECT_TRUE(released.empty());
    wait("steady", 600);
    EXPECT_EQ(released, std::vector<std::string>{"east-4"});
    // The machine may be about to stop, so its node must not be added even if the load returns.
    east.set_advice("short", 3, 4);
    for (const Step& step : autoscale.next(east.seen, 7200)) EXPECT_EQ(std::ranges::count(step.nodes, "east-4"), 0);
}

TEST(AutoscaleReleases, AMachineThatABackupReadsIsKeptEvenIfItPreventsGrowth) {
    const auto is_released = [](std::int32_t wanted) {
        East east(4);
        east.seen.nodes[3].member = false;
        east.seen.nodes[3].epoch = east.seen.epoch = 2;
        east.seen.attended = {"east-4"};
        east.set_advice(wanted > 3 ? "short" : "steady", 3, wanted);
        Autoscale autoscale({.most = 5, .adds = true});
        const bool out = std::ranges::count(autoscale.next(east.seen, 0), Kind::remove, &Step::kind) == 1;
        EXPECT_EQ(autoscale.troubles(east.seen, 0).empty(), out);
        return out;
    };
    EXPECT_FALSE(is_released(3));
    EXPECT_FALSE(is_released(4));
    EXPECT_FALSE(is_released(5));
}

TEST(AutoscaleReleases, NeverAdvisesStoppingAMachineThatABackupReads) {
    East east(4);
    east.seen.nodes[3].member = false;
    east.seen.nodes[3].epoch = east.seen.epoch = 2;
    east.seen.attended = {"east-4"};
    east.set_advice("short", 3, 4);
    Autoscale autoscale({.most = 4, .adds = true});
    const std::string logged = sentences(autoscale.next(east.seen, 0));
    for (const std::string& text : {logged, autoscale.troubles(east.seen, 0).at("east")}) {
        EXPECT_NE(text.find("waiting until no program is connected to east-4"), std::string::npos) << text;
        EXPECT_EQ(text.find("stop"), std::string::npos) << text;
    }
}

}  // namespace
}  // namespace ashlar::cli::autoscale
