// Tests the decisions of `ashlar cluster autoscale --statefulset`.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "kubernetes/scale_decision.h"
#include "pod_scene.h"

namespace ashlar::cli::kubernetes {
namespace {

class PodScaling : public testing::Test {
protected:
    using Kind = ScaleStep::Kind;

    void begin(int count, const char* state, int wanted) {
        facts = {settled_set(count), false, autoscale::Seen{{{}}, members(count), false, ring_epoch}, {}};
        advice().state = state;
        advice().have = count;
        advice().wanted = wanted;
    }
    thrift::CapacityAdvice& advice() { return facts.seen->advice.front(); }
    Nodes& nodes() { return facts.seen->nodes; }
    ScaleStep next(std::int64_t now = 0) { return decision.next(facts, now); }
    /// Returns the number of pods after the next step.
    int count_after(std::int64_t now = 0) {
        const ScaleStep step = next(now);
        return step.kind == Kind::scale ? step.replicas : facts.set.replicas;
    }
    void add_pods(int count, bool are_scheduled) {
        for (int ordinal = facts.set.replicas; ordinal < count; ++ordinal)
            facts.spare[ordinal] = {are_scheduled ? Pod{} : no_room, {}};
        facts.set = settled_set(count);
    }
    /// Takes the next step as Kubernetes would, in a cluster that has no room. Returns the number of pods.
    int settle(std::int64_t now) {
        const int count = count_after(now);
        std::erase_if(facts.spare, [&](const auto& spare) { return spare.first >= count; });
        add_pods(count, false);
        return count;
    }
    /// Gives the pod a machine, and starts its node.
    void start_pod(int ordinal) {
        nodes().push_back(new_node(ordinal));
        facts.spare[ordinal] = {{}, status_at(nodes(), nodes().size() - 1)};
    }
    void begin_to_shrink() {
        begin(6, "ample", 3);
        decision.decommissions(next().nodes);
        facts.seen->moves = true;
        advice().state = "moving";
        advice().have = 3;
        advice().leaving = {"db-3", "db-4", "db-5"};
    }
    void finish_moving() {
        facts.seen->moves = false;
        advice().leaving.clear();
        for (int ordinal = 3; ordinal < 6; ++ordinal) {
            nodes()[ordinal].member = false;
            nodes()[ordinal].state = "alive";
            facts.spare[ordinal] = {{}, status_at(nodes(), ordinal)};
        }
    }

    const Pod no_room{Pod::Phase::unscheduled, "", "0/4 nodes are available"};
    ScaleFacts facts;
    ScaleDecision decision{db, 3, 12};
};

TEST_F(PodScaling, RaisesTheCountOnceAndNotBeyondTheMaximum) {
    begin(3, "short", 6);
    EXPECT_EQ(count_after(), 6);
    add_pods(6, false);
    EXPECT_EQ(next().kind, Kind::none);
    begin(9, "short", 18);
    EXPECT_EQ(count_after(), 12);
    begin(12, "short", 18);
    EXPECT_EQ(count_after(), 12);
    EXPECT_NE(next().problem, "");
}

TEST_F(PodScaling, GrowsOnlyOnAdviceButAlsoWhileANodeIsDown) {
    begin(3, "rising", 6);
    EXPECT_EQ(count_after(), 3);
    begin(3, "blocked", 4);
    nodes()[1].state = "down";
    EXPECT_EQ(count_after(), 4);
}

TEST_F(PodScaling, AdviceFromBeforeAJoinAddsNoFurtherPods) {
    begin(6, "short", 6);
    advice().have = 3;
    EXPECT_EQ(count_after(), 6);
}

TEST_F(PodScaling, APodBetweenTheMembersThatHasLeftIsNotCounted) {
    begin(5, "short", 5);
    nodes()[1].member = false;
    advice().have = 4;
    EXPECT_EQ(count_after(), 6);
}

TEST_F(PodScaling, ABackupDelaysARemovalButNotGrowth) {
    begin(6, "ample", 3);
    for (const int leaving : {5, 3}) {
        facts.attended = leaving;
        EXPECT_EQ(next().kind, Kind::none);
        EXPECT_NE(next().problem, "");
    }
    facts.attended = 2;
    EXPECT_EQ(next().kind, Kind::decommission);
    begin(6, "short", 8);
    facts.attended = 5;
    EXPECT_EQ(count_after(), 8);
}

TEST_F(PodScaling, APodThatABackupReadsIsKeptEvenIfTheClusterMustGrow) {
    begin_to_shrink();
    finish_moving();
    thrift::Fact& connections = facts.spare[5].status->counters.emplace_back();
    connections.name = "front_admin_open";
    connections.text = "1";
    EXPECT_EQ(count_after(), 3);
    connections.text = "2";
    EXPECT_EQ(count_after(), 6);
    EXPECT_NE(next().problem, "");
    advice().state = "short";
    advice().wanted = 4;
    EXPECT_EQ(count_after(), 6);
    EXPECT_NE(next().problem, "");
}

TEST_F(PodScaling, APodThatDoesNotTerminateIsAProblemOnlyIfTheClusterMustGrow) {
    begin(3, "steady", 3);
    facts.set.existing = 4;
    EXPECT_EQ(next().problem, "");
    advice().state = "short";
    advice().wanted = 6;
    EXPECT_NE(next().problem.find("db-3"), std::string::npos);
}

TEST_F(PodScaling, APausedRebalancingIsAProblem) {
    begin(4, "moving", 4);
    facts.seen->moves = true;
    EXPECT_EQ(next().problem, "");
    facts.seen->is_paused = true;
    EXPECT_NE(next().problem, "");
}

TEST_F(PodScaling, WithZonesEachRoundIsScheduledBeforeTheNext) {
    begin(6, "short", 12);
    advice().__set_step(3);
    EXPECT_EQ(count_after(), 9);
    add_pods(9, false);
    EXPECT_EQ(count_after(), 9);
    for (auto& [ordinal, spare] : facts.spare) spare.pod = {};
    EXPECT_EQ(count_after(), 12);
}

TEST_F(PodScaling, WithdrawsPodsThatFindNoRoomAndTriesOneAgainAfterAPause) {
    const std::string why =
        "the cluster cannot grow, because Kubernetes has not scheduled db-3 (0/4 nodes are available)";
    begin(3, "short", 6);
    EXPECT_EQ(settle(0), 6);
    EXPECT_EQ(next(0).problem, why);
    EXPECT_EQ(settle(299), 6);
    EXPECT_EQ(settle(300), 3);
    EXPECT_EQ(next(301).problem, why + "; trying again later");
    EXPECT_EQ(settle(599), 3);
    EXPECT_EQ(settle(600), 4);
    EXPECT_EQ(settle(602), 4);
    facts.spare[3].pod = {};
    EXPECT_EQ(next(604).problem, "");
    EXPECT_EQ(settle(604), 6);
}

TEST_F(PodScaling, ReportsAnObstacleOnlyWhileTheClusterNeedsMoreNodes) {
    begin(3, "short", 4);
    add_pods(4, false);
    facts.spare[3].pod = {Pod::Phase::missing};
    EXPECT_NE(next(0).problem, "");
    EXPECT_EQ(settle(300), 3);
    EXPECT_NE(next(301).problem.find("has not created db-3 (check the namespace's quota"), std::string::npos);
    begin(3, "steady", 3);
    EXPECT_EQ(next(302).problem, "");
    EXPECT_EQ(next(600).problem, "");
    begin(3, "short", 6);
    EXPECT_EQ(next(601).problem, "");
    EXPECT_EQ(settle(601), 6);
}

TEST_F(PodScaling, NewPodsGiveWayAtOnceToARolloutOrAMemberThatRestarts) {
    const Pod replaced[] = {{Pod::Phase::scheduled, "old"},
                            {Pod::Phase::terminating, "new"},
                            {Pod::Phase::missing},
                            {Pod::Phase::unscheduled, "new"}};
    for (const Pod& member : replaced) {
        decision = ScaleDecision(db, 3, 12);
        begin(3, "short", 6);
        add_pods(6, false);
        start_pod(3);
        facts.set.revision = "new";
        facts.set.rolls_from = 0;
        facts.members[1] = member;
        facts.is_shrink_job_running = facts.seen->moves = true;
        EXPECT_EQ(count_after(0), 3) << &member - replaced;
        facts.is_shrink_job_running = facts.seen->moves = false;
        facts.spare.clear();
        facts.set.replicas = facts.set.existing = 3;
        EXPECT_EQ(count_after(1000), 3);
        EXPECT_NE(next(1000).problem, "");
        facts.members.clear();
        EXPECT_EQ(count_after(1299), 3);
        EXPECT_EQ(count_after(1300), 5);
    }
}

TEST_F(PodScaling, DeletesAWithdrawnPodItselfIfKubernetesCannotCreateAMembersPod) {
    begin(3, "short", 6);
    facts.members[1].phase = Pod::Phase::missing;
    EXPECT_EQ(next().kind, Kind::none);
    facts.surplus = {3};
    EXPECT_EQ(next().kind, Kind::delete_pods);
    facts.set.replicas = 0;
    EXPECT_EQ(next().kind, Kind::none);
}

TEST_F(PodScaling, AnOutdatedPodThatKubernetesWillNotReplaceDoesNotPreventGrowth) {
    begin(3, "short", 6);
    facts.set.revision = "new";
    facts.members[1].revision = "old";
    EXPECT_EQ(count_after(), 6);
    facts.set.rolls_from = 2;
    EXPECT_EQ(count_after(), 6);
    facts.set.rolls_from = 1;
    EXPECT_EQ(next().problem, "the cluster cannot grow, because a rollout is in progress");
}

TEST_F(PodScaling, PodsAreWithdrawnDuringRebalancingAndBelowTheMinimumToo) {
    decision = ScaleDecision(db, 6, 12);
    begin(4, "moving", 4);
    facts.seen->moves = true;
    add_pods(6, false);
    EXPECT_EQ(settle(0), 6);
    EXPECT_EQ(settle(300), 4);
}

TEST_F(PodScaling, IfALaterPodHasWonTheOnlyMachineTheFirstOneGetsItWithoutAPause) {
    begin(3, "short", 6);
    add_pods(6, false);
    start_pod(4);
    EXPECT_EQ(settle(0), 6);
    EXPECT_EQ(settle(300), 3);
    EXPECT_EQ(settle(302), 4);
}

TEST_F(PodScaling, WithdrawsAPodThatDoesNotStartOrJoinUnlessItWaitsForAMemberThatIsDown) {
    begin(3, "short", 5);
    add_pods(5, true);
    start_pod(3);
    facts.spare[4].pod.why = "ImagePullBackOff";
    nodes()[1].state = "down";
    EXPECT_EQ(next(0).problem, "the cluster cannot grow, because these nodes are down: db-1");
    EXPECT_EQ(next(300).sentence, "withdrawing the pods from db-4 on, because db-4 has not started (ImagePullBackOff)");
    EXPECT_EQ(settle(300), 4);
    nodes()[1].state = "alive";
    EXPECT_EQ(settle(599), 4);
    EXPECT_EQ(next(600).sentence, "withdrawing the pods from db-3 on, because db-3 has not joined (see its log)");
}

TEST_F(PodScaling, DeletesTheClaimOfAWithdrawnPodOnlyIfItIsKnownToBeEmpty) {
    const auto claims = [&](std::int64_t every) {
        decision = ScaleDecision(db, 3, 12);
        begin(3, "short", 6);
        EXPECT_EQ(settle(0), 6);
        decision.had_no_claim(4);
        for (std::int64_t now = 0; now < 300; now += every) EXPECT_EQ(settle(now), 6);
        return next(300).claims;
    };
    EXPECT_EQ(claims(2), std::vector{4});
    EXPECT_EQ(claims(100), std::vector<int>{}) << "the node may have been a member between two polls";
}

TEST_F(PodScaling, DecommissionsTheHighestNumbersInOnePlan) {
    begin(12, "ample", 9);
    std::ranges::sort(nodes(), {}, &thrift::NodeStanding::name);
    EXPECT_EQ(member_names(next().nodes), (std::vector<std::string>{"db-9", "db-10", "db-11"}));
    begin(4, "ample", 1);
    EXPECT_EQ(member_names(next().nodes), std::vector<std::string>{"db-3"});
}

TEST_F(PodScaling, DoesNotShrinkBesideAMemberThatHasJustFallenSilent) {
    begin(6, "ample", 3);
    nodes()[1].heard_ms_ago = 3000;
    const auto held = next();
    EXPECT_EQ(held.kind, Kind::none);
    EXPECT_EQ(held.sentence, "not scaling down until db-1 responds");
    nodes()[1].heard_ms_ago = 900;
    EXPECT_EQ(next().kind, Kind::decommission);
}

TEST_F(PodScaling, DoesNotShrinkUnlessEverythingIsCalm) {
    const std::function<void()> troubles[] = {[&] { nodes()[0].state = "down"; },
                                              [&] { nodes()[0].hints_owed = 1; },
                                              [&] { nodes()[0].epoch += 1; },
                                              [&] { facts.set.ready = 5; },
                                              [&] { facts.seen->moves = true; },
                                              [&] { facts.is_shrink_job_running = true; },
                                              [&] { facts.set.is_observed = false; },
                                              [&] { add_pods(7, true); },
                                              [&] { advice().state = "quiet"; },
                                              [&] { facts.seen.reset(); },
                                              [&] { facts.members[1].phase = Pod::Phase::terminating; }};
    for (const auto& trouble : troubles) {
        begin(6, "ample", 3);
        ASSERT_EQ(next().kind, Kind::decommission);
        trouble();
        EXPECT_EQ(next().kind, Kind::none) << &trouble - troubles;
    }
}

TEST_F(PodScaling, ASuccessorVacatesThePodsOnceTheNodesHaveLeft) {
    begin_to_shrink();
    EXPECT_EQ(next().kind, Kind::none);
    finish_moving();
    ScaleDecision successor(db, 3, 12);
    successor.recall("something else\n" + decision.memory());
    const ScaleStep step = successor.next(facts, 0);
    EXPECT_EQ(step.replicas, 3);
    EXPECT_EQ(step.claims, (std::vector{5, 4, 3}));
}

TEST_F(PodScaling, DeletesAClaimOnlyOnceItsPodIsGoneAndBeforeGrowingAgain) {
    begin_to_shrink();
    finish_moving();
    decision.set_vacated(next().claims);
    ScaleDecision successor(db, 3, 12);
    successor.recall(decision.memory() + "vacated nonsense\n");
    begin(3, "short", 6);
    facts.set.existing = 4;
    EXPECT_EQ(successor.next(facts, 0).sentence, "waiting for the pods from db-3 on to terminate");
    facts.set.existing = 3;
    const ScaleStep step = successor.next(facts, 0);
    EXPECT_EQ(step.kind, Kind::delete_claims);
    EXPECT_EQ(step.claims, (std::vector{3, 4, 5}));
    successor.set_vacated({});
    EXPECT_EQ(successor.next(facts, 0).replicas, 6);
}

TEST_F(PodScaling, KeepsTheClaimOfAPodThatHasJoinedAgain) {
    for (const int count : {3, 4}) {
        decision.set_vacated({3});
        begin(4, "steady", 4);
        facts.set = settled_set(count);
        EXPECT_EQ(count_after(), 4);
        begin(4, "steady", 4);
        EXPECT_EQ(next().kind, Kind::none);
        EXPECT_EQ(decision.memory(), "");
    }
}

TEST_F(PodScaling, RemovesANodeOnlyFromOneOfTheLargestZones) {
    const auto shrink = [&](const std::string& zones) {
        begin(static_cast<int>(zones.size()), "ample", 3);
        for (std::size_t ordinal = 0; ordinal < zones.size(); ++ordinal) nodes()[ordinal].rack = zones[ordinal];
        return next();
    };
    EXPECT_EQ(shrink("abccab").nodes.size(), 3U);
    EXPECT_EQ(member_names(shrink("aabbcc").nodes), std::vector<std::string>{"db-5"});
    EXPECT_EQ(shrink("aabbc").kind, Kind::none);
    EXPECT_NE(shrink("aabbc").problem, "");
}

TEST_F(PodScaling, NamesThePodOrNodeThatItIsWaitingFor) {
    begin(3, "short", 5);
    add_pods(5, true);
    facts.spare[4].pod = no_room;
    EXPECT_EQ(next().sentence, "waiting, because Kubernetes has not scheduled db-4 (0/4 nodes are available)");
    begin_to_shrink();
    advice().down = {"db-5"};
    nodes()[5].state = "down";
    EXPECT_TRUE(next().sentence.ends_with("down: db-5"));
}

TEST_F(PodScaling, KeepsAPodUntilItsOwnNodeConfirmsThatItHasLeftWithoutHints) {
    begin_to_shrink();
    finish_moving();
    advice().state = "short";
    advice().wanted = 9;
    nodes()[5].hints_kept = 1;
    facts.spare[5].status = status_at(nodes(), 5);
    EXPECT_EQ(next().kind, Kind::none);
    facts.spare[5].status.reset();
    nodes()[5].state = "down";
    EXPECT_EQ(next().kind, Kind::none);
    EXPECT_EQ(next(86'400).kind, Kind::none);
    facts.spare[5].status = status_at(members(6), 5);
    EXPECT_EQ(next().kind, Kind::none);
}

TEST_F(PodScaling, KeepsTheClaimOfANodeThatHasNotHandedOverItsData) {
    begin_to_shrink();
    finish_moving();
    facts.spare[4].status->handed_over = false;
    EXPECT_EQ(next().claims, (std::vector{5, 3}));
    const ScaleStep of_stranger = ScaleDecision(db, 3, 12).next(facts, 0);
    EXPECT_EQ(of_stranger.replicas, 3);
    EXPECT_TRUE(of_stranger.claims.empty());
}

TEST_F(PodScaling, CancelsItsOwnRemovalIfTheLoadReturnsAndThenForgetsIt) {
    begin_to_shrink();
    advice().wanted = 5;
    EXPECT_EQ(next().kind, Kind::cancel);
    EXPECT_EQ(ScaleDecision(db, 3, 12).next(facts, 0).kind, Kind::none);
    begin(6, "steady", 6);
    EXPECT_EQ(next().kind, Kind::none);
    EXPECT_EQ(decision.memory(), "");
}

TEST_F(PodScaling, RestoresThePodsOfMembersUnlessTheCountIsZero) {
    begin(14, "blocked", 14);
    nodes()[13].state = "down";
    facts.set.replicas = 1;
    EXPECT_EQ(count_after(), 14);
    facts.set.replicas = 0;
    EXPECT_EQ(count_after(), 0);
}

TEST_F(PodScaling, WithoutAMemberItOnlyRaisesTheCountToTheMinimum) {
    facts.set = settled_set(1);
    EXPECT_EQ(count_after(), 3);
    facts.set = settled_set(20);
    EXPECT_EQ(count_after(86'400), 20);
}

}  // namespace
}  // namespace ashlar::cli::kubernetes
