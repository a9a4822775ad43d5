// Tests the decisions of the commands under `ashlar pod`.
#include <gtest/gtest.h>

#include <set>

#include "kubernetes/hook_decision.h"
#include "kubernetes/start_decision.h"
#include "kubernetes/stop_decision.h"
#include "pod_scene.h"

namespace ashlar::cli::kubernetes {
namespace {

using PodNames = std::vector<std::string>;

TEST(PodRelease, OnlyTheExactNameOfAPodHasAnOrdinal) {
    EXPECT_EQ(db.ordinal("db-12"), 12);
    for (const char* name : {"db", "db-", "db-01", "db--1", "db-x-1", "other-1", "db-99999999999999999999", ""})
        EXPECT_EQ(db.ordinal(name), -1) << name;
    for (const char* name : {"", "..", "a/b", "a?b", "A", "a b"}) EXPECT_FALSE(is_object_name(name)) << name;
}

/// The pod db-2 is terminating while db-0 is down.
StopFacts unsafe_stop() {
    Nodes nodes = members(3);
    nodes[0].state = "down";
    StopFacts out;
    out.status = status_at(nodes, 2);
    out.check.emplace().reasons = {"no quorum"};
    out.check->__set_passing_reasons({"no quorum"});
    out.check->__set_only_in_memory(false);
    out.set = settled_set(3);
    return out;
}

/// Returns the second at which the pod stops if the facts do not change, or -1 if it waits for a whole day.
std::int64_t stop_time(const StopFacts& facts) {
    StopDecision decision(0);
    for (std::int64_t now = 0; now < 86'400; now += 10)
        if (decision.next(facts, now).stops) return now;
    return -1;
}

TEST(PodStop, WaitsForTheQuorumEvenIfNoPodIsReadyOrTheApiServerIsSilent) {
    StopFacts facts = unsafe_stop();
    facts.set->ready = 0;
    EXPECT_EQ(stop_time(facts), -1);
    facts.set.reset();
    EXPECT_EQ(stop_time(facts), -1);
    facts.check->reasons.clear();
    EXPECT_EQ(stop_time(facts), 0);
}

TEST(PodStop, DoesNotWaitInVainUnlessItMayHoldTheLastCopyInMemory) {
    StopFacts facts = unsafe_stop();
    facts.check->lasting = true;
    EXPECT_EQ(stop_time(facts), -1);
    facts.check->passing_reasons.clear();
    EXPECT_EQ(stop_time(facts), 0);
    facts.check->only_in_memory = true;
    EXPECT_EQ(stop_time(facts), -1);
}

TEST(PodStop, StopsOnceTheClusterHasBeenUnwantedForAWholeMinute) {
    StopFacts zero = unsafe_stop(), gone = unsafe_stop();
    zero.set->replicas = 0;
    gone.is_uninstalled = true;
    EXPECT_EQ(stop_time(zero), 60);
    EXPECT_EQ(stop_time(gone), 60);
    StopDecision decision(0);
    for (std::int64_t now = 10; now < 600; now += 10)
        EXPECT_FALSE(decision.next(now % 50 ? gone : unsafe_stop(), now).stops);
}

TEST(PodStop, ANodeOutsideTheRingWaitsOnlyForItsHints) {
    StopFacts facts = unsafe_stop();
    facts.status = status_at({new_node(3)}, 0);
    EXPECT_EQ(stop_time(facts), 0);
    Nodes nodes = members(4);
    nodes[3].member = false;
    facts.status = status_at(nodes, 3);
    EXPECT_EQ(stop_time(facts), 0);
    facts.check->reasons.clear();
    facts.status->nodes[3].hints_kept = 1;
    EXPECT_EQ(stop_time(facts), -1);
    facts.status->nodes.pop_back();
    EXPECT_EQ(stop_time(facts), -1);
}

TEST(PodStop, AnUnresponsiveNodeIsJudgedByAnotherOne) {
    StopFacts facts;
    EXPECT_EQ(stop_time(facts), 120);
    facts.peer_sees_it_running = true;
    EXPECT_EQ(stop_time(facts), -1);
    facts.peer_says_safe = true;
    EXPECT_EQ(stop_time(facts), 0);
}

TEST(PodStop, ANodeThatIsCutOffStopsOnlyIfOthersAreReadyAndItsDataIsOnDisk) {
    StopFacts facts = unsafe_stop();
    facts.status->nodes[1].state = "down";
    EXPECT_EQ(stop_time(facts), 30);
    facts.set->ready = 1;
    EXPECT_EQ(stop_time(facts), -1);
    facts.set->ready = 3;
    facts.check->only_in_memory = true;
    EXPECT_EQ(stop_time(facts), -1);
}

TEST(PodStop, PodsCheckAtDifferentTimes) {
    std::set<std::int64_t> half_seconds;
    for (int ordinal = 0; ordinal < 10; ++ordinal) {
        const std::int64_t now = 1'800'000'001'234, turn = now + ms_until_turn(ordinal, now);
        EXPECT_EQ(ms_until_turn(ordinal, turn), 10'000);
        half_seconds.insert(turn % 10'000 / 500);
    }
    EXPECT_EQ(half_seconds.size(), 10u);
}

class PodStart : public testing::Test {
protected:
    using Kind = StartStep::Kind;
    PodStart() {
        Nodes nodes = members(3);
        nodes.push_back(new_node(3));
        facts.status = status_at(nodes, 3);
        facts.view = status_at(nodes, 0);
        facts.is_ring_at_rest = true;
        facts.pods = 4;
    }
    StartStep next() const { return next_start_step(settings, facts); }

    PodSettings settings{db, "db-3", true, false, "rack1", "simple", 3};
    StartFacts facts;
};

TEST_F(PodStart, NewPodsJoinTogetherWithoutThoseThatAreBeingDeleted) {
    facts.pods = 5;
    EXPECT_EQ(next().kind, Kind::none);
    facts.view->nodes.insert(facts.view->nodes.end(), {new_node(4), new_node(5)});
    EXPECT_EQ(next().names, (PodNames{"db-3", "db-4"}));
    facts.pods = 9;
    facts.is_patient = false;
    EXPECT_EQ(next().names, (PodNames{"db-3", "db-4", "db-5"}));
}

TEST_F(PodStart, NoPodJoinsAfterOneThatMightNeverStart) {
    facts.pods = 6;
    facts.is_patient = false;
    facts.view->nodes.push_back(new_node(5));
    EXPECT_EQ(next().names, PodNames{"db-3"});
    settings.pod = "db-5";
    EXPECT_EQ(next().kind, Kind::none);
    EXPECT_TRUE(next().sentence.starts_with("waiting for db-4"));
}

TEST_F(PodStart, DoesNotJoinBesideAMemberThatHasJustStopped) {
    facts.view->nodes[1].heard_ms_ago = 3000;
    EXPECT_EQ(next().sentence, "waiting to join until db-1 responds");
}

TEST_F(PodStart, DoesNotJoinDuringRebalancingOrAnOutageOrIfTheOperatorPlans) {
    EXPECT_EQ(next().kind, Kind::join);
    facts.is_ring_at_rest = false;
    EXPECT_EQ(next().kind, Kind::none);
    facts.is_ring_at_rest = true;
    settings.joins = false;
    EXPECT_EQ(next().kind, Kind::none);
    settings.joins = true;
    facts.view->nodes[1].state = "down";
    EXPECT_EQ(next().kind, Kind::none);
}

TEST_F(PodStart, AnEmptyNodeAdoptsTheReplicatorAndTheRackOfItsPredecessor) {
    facts.cluster_replicator = "datacentre_aware";
    EXPECT_EQ(next().kind, Kind::restart_with_replicator);
    settings.replicator = "datacentre_aware";
    facts.view->nodes = members(4);
    EXPECT_EQ(next().kind, Kind::none);
    facts.view->nodes[3].rack = "old hall, 100%";
    facts.view->members.emplace_back().rack = "another";
    EXPECT_EQ(next().names, PodNames{"old hall, 100%"});
    settings.has_zone = true;
    EXPECT_EQ(next().kind, Kind::none);
}

TEST_F(PodStart, RestartsIfTheSizeChangesBeforeTheClusterHasFormed) {
    facts.view.reset();
    EXPECT_EQ(next().kind, Kind::none);
    facts.recorded_replicas = 1;
    EXPECT_EQ(next().kind, Kind::restart);
}

TEST_F(PodStart, AMemberIsAdmittedOnlyOnceItsRingIsLikelyToBeCurrent) {
    facts.status = status_at(members(4), 3);
    EXPECT_TRUE(next().admits);
    facts.status.nodes[0].epoch += 1;
    EXPECT_FALSE(next().admits);
}

TEST_F(PodStart, OnlyANewPodRejoinsAfterItsNodeHasLeft) {
    Nodes nodes = members(4);
    nodes[3].member = false;
    facts.status = status_at(nodes, 3);
    EXPECT_EQ(next().kind, Kind::restart_empty);
    EXPECT_FALSE(next().admits);
    facts.was_admitted = true;
    EXPECT_EQ(next().kind, Kind::none);
    facts.is_admitted = true;
    EXPECT_EQ(next().kind, Kind::restart);
    facts.status.nodes[3].hints_kept = 1;
    EXPECT_EQ(next().kind, Kind::none);
}

TEST(PodJobs, TheShrinkJobDecommissionsOnlyWhatTheReleaseAskedFor) {
    using Kind = HookStep::Kind;
    const HookFacts five{members(5), true};
    EXPECT_EQ(next_shrink_step(db, {3, 5, true, false}, five).nodes, (PodNames{"db-3", "db-4"}));
    EXPECT_EQ(next_shrink_step(db, {3, 4, true, false}, five).kind, Kind::refuse);
    EXPECT_EQ(next_shrink_step(db, {3, 5, false, false}, five).kind, Kind::refuse);
    EXPECT_EQ(next_shrink_step(db, {3, 5, false, true}, five).kind, Kind::refuse);
    EXPECT_EQ(next_shrink_step(db, {5, 3, false, true}, five).kind, Kind::pass);
}

TEST(PodJobs, TheShrinkJobPassesOnlyOnceTheDataAndTheHintsHaveMoved) {
    using Kind = HookStep::Kind;
    HookFacts facts;
    const auto next = [&facts] { return next_shrink_step(db, {3, 4, true, false}, facts).kind; };
    EXPECT_EQ(next(), Kind::blocked);
    facts.nodes = members(4);
    EXPECT_EQ(next(), Kind::wait);
    facts.nodes->front().state = "down";
    EXPECT_EQ(next(), Kind::blocked);
    facts.nodes->back().member = false;
    EXPECT_EQ(next(), Kind::wait);
    facts.is_ring_at_rest = true;
    EXPECT_EQ(next(), Kind::pass_if_confirmed);
    facts.nodes->back().hints_kept = 1;
    EXPECT_EQ(next(), Kind::blocked);
}

TEST(PodJobs, TheCheckNeedsAPodForEveryMember) {
    using Kind = HookStep::Kind;
    HookFacts facts{members(4), true};
    EXPECT_EQ(next_check_step(db, 4, false, {}).kind, Kind::blocked);
    EXPECT_EQ(next_check_step(db, 3, false, facts).kind, Kind::refuse);
    EXPECT_EQ(next_check_step(db, 4, true, facts).kind, Kind::pass);
    facts.nodes->back().member = false;
    EXPECT_EQ(next_check_step(db, 4, true, facts).kind, Kind::blocked);
}

}  // namespace
}  // namespace ashlar::cli::kubernetes
