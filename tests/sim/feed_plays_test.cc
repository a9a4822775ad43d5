// Each rule of watches and change feeds has a script here (a "play") with the order of events that makes the rule
// necessary. The script must pass with the rule, and must fail the expected check when an injected bug breaks the rule.
//
// Machines 0, 1 and 2 are the key's replicas, and 3 to 5 may join. ASHLAR_SIM_VERBOSE=1 prints every event.
#include <gtest/gtest.h>

#include <cstdlib>

#include "feed_stage.h"
#include "serial_stage.h"
#include "verdict.h"

namespace ashlar::sim {
namespace {

const KeyStage::Places everybody{0, 1, 2, 3, 4, 5, 6};

bool is_verbose() {
    return std::getenv("ASHLAR_SIM_VERBOSE") != nullptr;
}

/// Returns a request to plan a ring change. Nodes that are resized to a capacity of 0 hand over all their partitions,
/// but stay members and keep their change logs.
server::RingRequest plan_of(std::vector<std::string> join, std::vector<std::string> leave,
                            const std::vector<std::string>& resized = {}, std::uint32_t capacity = 0) {
    server::RingRequest request;
    request.action = server::RingRequest::Action::plan;
    request.join = std::move(join);
    request.leave = std::move(leave);
    for (const std::string& name : resized) request.capacity.emplace_back(name, capacity);
    return request;
}

/// Writes only to replica 0, and makes the follower miss the write: the feed finds the log record, but then reads the
/// key from replicas that lack it. Only a later record from replica 1 or 2 can now deliver the write.
void miss_first_record(FeedStage& stage) {
    stage.put({0});
    stage.follow({1, 2, 3, 4});
}

void deliver_late_writes(FeedStage& stage, const KeyStage::Places& places) {
    for (const std::size_t place : places) stage.deliver_late_write(place);
}

// Scripts with crashes and lost disks

void two_replicas_crash(FeedStage& stage) {
    miss_first_record(stage);
    deliver_late_writes(stage, {1, 2});
    stage.restart({1, 2});
}

void two_replicas_crash_in_turn(FeedStage& stage) {
    miss_first_record(stage);
    stage.deliver_late_write(1);
    stage.restart({1});
    stage.follow(everybody);
    stage.deliver_late_write(2);
    stage.restart({2});
}

void the_only_copy_is_read_and_lost(FeedStage& stage) {
    stage.at(0).stall_syncs();
    stage.put({0}, Sync::never);
    stage.follow({0, 1});
    stage.restart({0});
}

void one_replica_is_rebuilt_and_one_crashes(FeedStage& stage) {
    miss_first_record(stage);
    stage.at(1).wipe();
    stage.start_all();
    stage.follow(everybody);
    stage.copy(0, 1);
    stage.copy(0, 2);
    stage.restart({2});
}

void two_replicas_restart_and_then_crash(FeedStage& stage) {
    miss_first_record(stage);
    stage.restart_cleanly({1, 2});
    deliver_late_writes(stage, {1, 2});
    stage.restart({1, 2});
}

// Scripts with unreachable nodes

void a_write_quorum_is_silent(FeedStage& stage) {
    stage.put_at_quorum({0, 1});
    stage.follow_without({0, 1}, everybody);
}

void one_writer_crashes_and_one_is_silent(FeedStage& stage) {
    stage.put_at_quorum({0, 1});
    stage.restart({0});
    stage.follow_without({1}, everybody);
}

void two_of_five_are_down(FeedStage& stage) {
    stage.change_ring(plan_of({"n3", "n4"}, {}));
    stage.finish_move();
    stage.write_while_down({0, 1});
}

void a_key_cannot_be_read_for_a_while(FeedStage& stage) {
    stage.put({0, 1, 2});
    stage.follow_without({}, {});
}

// Scripts with rebalancing

void a_write_reaches_only_the_next_replicas(FeedStage& stage) {
    stage.change_ring(plan_of({"n3", "n4"}, {}, {"n1", "n2"}));
    stage.move_until_verified();
    miss_first_record(stage);
    deliver_late_writes(stage, {3, 4});
    stage.follow({1, 2, 3, 4});
    stage.let_move(KeyStage::Move::arrived);
}

void two_replicas_leave_unread(FeedStage& stage) {
    miss_first_record(stage);
    deliver_late_writes(stage, {1, 2});
    stage.change_ring(plan_of({"n3", "n4"}, {"n1", "n2"}));
    stage.finish_move();
}

void three_nodes_come_and_go(FeedStage& stage) {
    stage.change_ring(plan_of({"n3", "n4", "n5"}, {}, {"n0", "n1", "n2"}));
    stage.finish_move();
    stage.put({3, 4, 5});
    stage.change_ring(plan_of({}, {"n3", "n4", "n5"}, {"n0", "n1", "n2"}, 1));
    stage.finish_move();
}

void two_replicas_part_and_then_crash(FeedStage& stage) {
    miss_first_record(stage);
    deliver_late_writes(stage, {1, 2});
    stage.change_ring(plan_of({"n3"}, {}, {"n2"}));
    stage.finish_move();
    stage.restart({1, 2});
}

// Scripts with actions of clients and operators

void a_value_is_touched(FeedStage& stage) {
    stage.put({0, 1, 2});
    stage.follow(everybody);
    stage.touch();
}

void the_table_is_recreated(FeedStage& stage) {
    stage.put({0, 1, 2});
    stage.follow(everybody);
    stage.recreate_table();
}

void a_write_falls_between_read_and_wait(FeedStage& stage) {
    stage.begin_watch();
    stage.put({0, 1, 2});
    stage.continue_watch();
}

void a_watcher_loses_its_permission(FeedStage& stage) {
    stage.revoke_during_wait(port::Call::wait_for_write);
}

void a_follower_loses_its_permission(FeedStage& stage) {
    stage.revoke_during_wait(port::Call::changes);
}

struct FeedScript {
    const char* name;
    Sabotage planted;
    void (*play)(FeedStage&);
    const char* anomaly;            ///< The beginning of the failure message that the bug must cause.
    std::uint64_t later_snapshots;  ///< How many further snapshots the follower needs without the bug.
    std::uint32_t newcomers = 0;
};

constexpr const char* missed_write = "it holds nothing for key";
constexpr const char* caught_up_early = "a page is caught up without the acknowledged write";
constexpr const char* outlived = "a wait outlives its revoked permission";

#define SCRIPT(bug, play, ...)                                \
    FeedScript {                                              \
#bug "_when_" #play, Sabotage::bug, play, __VA_ARGS__ \
    }
const FeedScript feed_scripts[] = {
    SCRIPT(tolerate_two_gaps, two_replicas_crash, missed_write, 1),
    SCRIPT(heal_gap_unverified, two_replicas_crash_in_turn, missed_write, 1),
    SCRIPT(skip_write_back, the_only_copy_is_read_and_lost, "it holds value", 0),
    SCRIPT(read_former_replicas, a_write_reaches_only_the_next_replicas, missed_write, 0, 2),
    SCRIPT(record_only_when_read, a_write_reaches_only_the_next_replicas, missed_write, 0, 2),
    SCRIPT(refill_unrecorded, one_replica_is_rebuilt_and_one_crashes, missed_write, 0),
    SCRIPT(ignore_departed_log, two_replicas_leave_unread, missed_write, 1, 2),
    SCRIPT(ignore_unseen_members, three_nodes_come_and_go, missed_write, 1, 3),
    SCRIPT(judge_by_present_ring, two_replicas_part_and_then_crash, missed_write, 1, 1),
    SCRIPT(seal_outlives_start, two_replicas_restart_and_then_crash, missed_write, 1),
    SCRIPT(ignore_unread_logs, a_write_quorum_is_silent, caught_up_early, 0),
    SCRIPT(trust_log_with_gap, one_writer_crashes_and_one_is_silent, caught_up_early, 0),
    SCRIPT(stop_at_unreadable_key, two_of_five_are_down, "a readable key is not delivered", 1, 2),
    SCRIPT(forget_unreadable_key, a_key_cannot_be_read_for_a_while, missed_write, 0),
    SCRIPT(touch_unrecorded, a_value_is_touched, "it holds value", 0),
    SCRIPT(accept_dropped_position, the_table_is_recreated, "the position of a dropped table was accepted", 0),
    SCRIPT(ignore_mark, a_write_falls_between_read_and_wait, "the watcher was not woken", 0),
    SCRIPT(wait_outlives_epoch, a_watcher_loses_its_permission, outlived, 0),
    SCRIPT(wait_outlives_epoch, a_follower_loses_its_permission, outlived, 0),
};
#undef SCRIPT

class ScriptedFeedScenario : public testing::TestWithParam<FeedScript> {};

TEST_P(ScriptedFeedScenario, PassesWithoutTheInjectedBug) {
    FeedStage stage(GetParam().newcomers, Sabotage::none, is_verbose());
    GetParam().play(stage);
    const auto outcome = stage.end();
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
    EXPECT_EQ(stage.counts().later_snapshots, GetParam().later_snapshots);
}

TEST_P(ScriptedFeedScenario, FailsWithTheInjectedBug) {
    FeedStage stage(GetParam().newcomers, GetParam().planted, is_verbose());
    GetParam().play(stage);
    const auto outcome = stage.end();
    EXPECT_TRUE(outcome.anomaly.starts_with(GetParam().anomaly)) << "the anomaly is: " << outcome.anomaly;
    EXPECT_EQ(outcome.trouble, "");
    RecordProperty("anomaly", outcome.anomaly);
}

INSTANTIATE_TEST_SUITE_P(All, ScriptedFeedScenario, testing::ValuesIn(feed_scripts),
                         [](const auto& param) { return std::string(param.param.name); });

void expect_clean_end(FeedStage& stage) {
    const auto outcome = stage.end();
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
}

/// Plans a join that moves every partition, so that no partition follows the new ring until the script allows it.
void begin_two_joins(FeedStage& stage) {
    stage.change_ring(plan_of({"n3", "n4"}, {}, {"n1", "n2"}));
}

void cancel_two_joins(FeedStage& stage) {
    stage.cancel_move();
    EXPECT_EQ(stage.at(0).agreed().departures.list.size(), 2u);
}

TEST(FeedFollowers, NeedNoSnapshotIfAJoinIsCancelledBeforeTheNewNodesReceiveWrites) {
    FeedStage stage(2, Sabotage::none, is_verbose());
    begin_two_joins(stage);
    stage.follow(everybody);
    stage.put({0, 1, 2});
    cancel_two_joins(stage);
    expect_clean_end(stage);
    EXPECT_EQ(stage.counts().later_snapshots, 0u);
}

TEST(FeedFollowers, TakeASnapshotIfAJoinIsCancelledWhileTheNewNodesReceiveWrites) {
    FeedStage stage(2, Sabotage::none, is_verbose());
    begin_two_joins(stage);
    stage.move_until_joint();
    miss_first_record(stage);
    deliver_late_writes(stage, {3, 4});
    cancel_two_joins(stage);
    expect_clean_end(stage);
    EXPECT_EQ(stage.counts().later_snapshots, 1u);
}

TEST(FeedFollowers, ManyPendingFeedCallsNeitherDelayAWriteNorUseUpItsRateLimit) {
    FeedStage stage(0, Sabotage::none, is_verbose());
    stage.alter_table("requests-a-second", "50");
    const Duration alone = stage.put({0, 1, 2});
    stage.crowd_with_followers(0, 200);
    EXPECT_LT(stage.put({0, 1, 2}).us, (alone + milliseconds(20)).us) << "in virtual time";
    expect_clean_end(stage);
}

TEST(FeedFollowers, GetARetryableErrorFromANodeThatDoesNotKnowTheTableWasRecreated) {
    FeedStage stage(0, Sabotage::none, is_verbose());
    stage.recreate_table({2});
    EXPECT_EQ(stage.call(stage.follower(), 3).failure.error.code, Code::conflict);
    EXPECT_TRUE(stage.call(stage.follower(), 3).followed.snapshot_begins);
    EXPECT_EQ(stage.call(stage.follower(), 2).failure.error.code, Code::unavailable);
    expect_clean_end(stage);
}

/// Machine 3 is not notified of a write. It then serves a second follower, which has already received the write from
/// another machine. Machine 3 must not conclude that the first follower is up to date too.
TEST(FeedFollowers, ReceiveAWriteEvenIfItsNotificationWasLost) {
    FeedStage stage(0, Sabotage::none, is_verbose());
    const Duration wait = milliseconds(100);
    stage.call(stage.follower(), 3, wait);
    stage.lose_notices();
    stage.put({0, 1, 2});
    FeedCopy second = stage.follower();
    EXPECT_EQ(stage.call(second, 0).items.size(), 1u);
    stage.call(second, 3, wait);
    stage.call(stage.follower(), 3, wait);
    expect_clean_end(stage);
}

/// A feed writes a value back to replicas that lack it, and each such write is logged as a change. If the write-back to
/// a full disk were repeated, the follower would receive the key forever.
TEST(FeedFollowers, ReceiveAWriteOnlyOnceWhileAReplicaHasAFullDisk) {
    FeedStage stage(0, Sabotage::none, is_verbose());
    stage.at(1).exhaust_disk();
    stage.wait(seconds(10));
    ASSERT_FALSE(stage.at(1).writable());
    stage.put({0, 2});
    stage.follow(everybody);
    for (const std::size_t place : {0u, 1u, 3u}) {
        stage.call(stage.follower(), place);
        stage.put({0, 2});
        EXPECT_EQ(stage.call(stage.follower(), place).items.size(), 1u) << place;
        stage.wait(seconds(1));
        EXPECT_EQ(stage.call(stage.follower(), place).items.size(), 0u) << place;
    }
    stage.at(1).heal();
    expect_clean_end(stage);
}

TEST(FeedFollowers, ReplicasSendNoFeedMessagesToASubscribedNodeThatIsDown) {
    FeedStage stage(0, Sabotage::none, is_verbose());
    stage.call(stage.follower(), 2, milliseconds(100));
    stage.at(2).crash(Loss::nothing);
    stage.wait(seconds(20));
    const std::uint64_t before = stage.at(0).feed_messages();
    stage.wait(seconds(10));
    EXPECT_EQ(stage.at(0).feed_messages(), before);
    stage.start_all();
    expect_clean_end(stage);
}

/// Takes a snapshot of a serial table while only machine 0 holds an uncommitted second value. The snapshot must omit
/// that value, as the later get does, although a scan of all replicas would find it.
KeyStage::Outcome snapshot_meets_unfinished_write(Sabotage planted) {
    SerialStage stage({.has_feed = true}, planted, is_verbose());
    stage.write({0, everybody}, {1});
    stage.write({0, {}}, {2});
    stage.read_snapshot({1, {2}});
    stage.get({1, {2}});
    return stage.end();
}

TEST(SerialTableFeed, ASnapshotOmitsAnUncommittedWrite) {
    const auto outcome = snapshot_meets_unfinished_write(Sabotage::none);
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
}

TEST(SerialTableFeed, DetectsAnInjectedBugThatPutsAnUncommittedWriteInASnapshot) {
    const auto outcome = snapshot_meets_unfinished_write(Sabotage::deliver_scanned_value);
    EXPECT_TRUE(outcome.anomaly.starts_with("no order explains")) << "the anomaly is: " << outcome.anomaly;
    EXPECT_EQ(outcome.trouble, "");
}

}  // namespace
}  // namespace ashlar::sim
