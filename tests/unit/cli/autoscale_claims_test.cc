// Tests how an autoscaler claims machine names, and respects the claims of others.
#include <gtest/gtest.h>

#include "autoscale/claims_notice.h"
#include "autoscale_scene.h"

namespace ashlar::cli::autoscale {
namespace {

const Rules with_four_at_most{.most = 4, .adds = true, .returns = true};

/// A data centre of three members that east-4 has just left.
East after_a_removal() {
    East east(4);
    east.seen.nodes[3].member = false;
    east.seen.nodes[3].epoch = east.seen.epoch = 2;
    east.set_advice("steady", 3, 3);
    return east;
}

TEST(AutoscaleClaims, ANameIsNotRequestedWhileAnotherAutoscalerReleasesItsMachine) {
    East east = after_a_removal();
    Autoscale slow(with_four_at_most);
    ASSERT_EQ(slow.next(east.seen, 0).at(0).kind, Kind::remove);
    east.seen.nodes.pop_back();
    east.set_advice("short", 3, 4);
    const auto requested = [&] {
        east.seen.others = slow.claims();
        return Autoscale(with_four_at_most).next(east.seen, 60).at(0).nodes.at(0);
    };
    EXPECT_EQ(requested(), "east-5");
    slow.returned("east-4", true, 30);
    EXPECT_EQ(requested(), "east-4");
}

TEST(AutoscaleClaims, TwoAutoscalersRequestTheSameMachineEvenIfALowerNameHasBecomeFree) {
    East east(3);
    east.set_advice("short", 3, 4);
    east.seen.others.reserved = {"east-4"};
    Autoscale first(with_four_at_most), second(with_four_at_most);
    ASSERT_EQ(first.next(east.seen, 0).at(0).nodes.at(0), "east-5");
    east.seen.others = first.claims();
    east.seen.others.requested.insert("a-1");  // This is meant for another data centre.
    EXPECT_EQ(second.next(east.seen, 5).at(0).nodes.at(0), "east-5");
    EXPECT_EQ(second.claims(), first.claims());
}

TEST(AutoscaleClaims, AFailedReleaseIsNotRepeatedWhileAnotherAutoscalerAwaitsThatName) {
    East east = after_a_removal();
    Autoscale scale(with_four_at_most);
    ASSERT_EQ(scale.next(east.seen, 0).at(0).kind, Kind::remove);
    scale.returned("east-4", false, 5);
    east.seen.nodes.pop_back();
    east.seen.others.requested = {"east-4"};
    EXPECT_EQ(sentences(scale.next(east.seen, 1800)), "");
    east.seen.others = {};
    EXPECT_EQ(sentences(scale.next(east.seen, 1815)), "east-4 has left the cluster\n");
}

TEST(AutoscaleClaims, AMachineThatNeverAppearsIsReleasedOnceBothAutoscalersHaveGivenUp) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale both[] = {Autoscale(with_four_at_most), Autoscale(with_four_at_most)};
    for (std::int64_t now = 0; now < 3600; now += 15) {
        for (int i = 0; i < (now < 600 ? 1 : 2); ++i) {
            east.seen.others = both[1 - i].claims();
            for (const Step& step : both[i].next(east.seen, now)) {
                if (step.kind == Kind::none) continue;
                ASSERT_EQ(step.nodes.at(0), "east-4") << "a second machine would exceed --max-nodes";
                if (step.kind == Kind::remove) {
                    EXPECT_EQ(now, 600 + 15 * 60);
                    return;
                }
                (void)both[i].added("east-4", true, "", now);
            }
        }
    }
    FAIL() << "the machine was never released";
}

TEST(AutoscaleClaims, AWaitingNodeIsNotAddedWhileAnotherAutoscalerReleasesItsMachine) {
    East east(3);
    east.add("east-4", false);
    east.set_advice("short", 3, 4);
    east.seen.others.reserved = {"east-4"};
    for (const Step& step : Autoscale(with_four_at_most).next(east.seen, 0)) EXPECT_NE(step.kind, Kind::join);
}

TEST(AutoscaleClaims, ARequestIsAdoptedEvenIfThisAutoscalerWouldRestThatName) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale scale(with_four_at_most);
    Memory memory;
    memory.ordered.broken["east-4"] = {{"east", "r1"}, Orders::Broken::State::was_returned, 0};
    scale.recall(memory);
    east.seen.others.requested = {"east-4"};
    EXPECT_EQ(scale.next(east.seen, 60).at(0).nodes.at(0), "east-4");
}

TEST(AutoscaleClaims, ClaimsAreRepeatedAtEveryPollAndWithdrawnOnce) {
    ClaimsNotice notice("a", 15);
    EXPECT_EQ(notice.due({}, 0), nullptr);
    const Claims reserving{{}, {"east-4"}}, requesting{{"east-5"}, {}};
    ASSERT_NE(notice.due(reserving, 0), nullptr);
    EXPECT_GT(notice.due(reserving, 0)->claims.at(0).lasts_s, 10 * 60) << "a remove command may run for so long";
    EXPECT_TRUE(notice.due(requesting, 0)->claims.at(0).is_requested);
    EXPECT_EQ(notice.due(requesting, 300)->claims.at(0).lasts_s, 600) << "the machine is then overdue";
    EXPECT_GT(notice.due(requesting, 3600)->claims.at(0).lasts_s, 2 * 15);
    EXPECT_TRUE(notice.due({}, 3600)->claims.empty());
    EXPECT_EQ(notice.due({}, 4200), nullptr);
}

TEST(AutoscaleClaims, TheNameOfAForceRemovedNodeIsNeverAdopted) {
    East east(3);
    east.set_advice("short", 3, 4);
    Autoscale scale(with_four_at_most);
    scale.gave_up("east-4", 0);
    east.seen.others.requested = {"east-4"};
    EXPECT_EQ(scale.next(east.seen, 60).at(0).nodes.at(0), "east-5");
}

}  // namespace
}  // namespace ashlar::cli::autoscale
