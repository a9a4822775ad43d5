// Each rule of the serial protocol has a script here (a "play") with the order of events that makes the rule necessary.
// SerialStage checks that the result is linearizable. Each script must pass with its rule and fail without it.
//
// The first argument of a request says which messages arrive. {0, {1}} means that machine 0 leads and reaches only
// machine 1. {0, {1}, {}} means that its read reaches machine 1, but its write reaches no other machine.
//
// In the second argument of a write, {2, 1} stores 2 if the value is 1, and {0} removes the key. ASHLAR_SIM_VERBOSE=1
// prints every event.
#include <gtest/gtest.h>

#include <cstdlib>

#include "features/serial/key_changes.h"
#include "kit/invariant.h"
#include "serial_model/protocol.h"
#include "serial_stage.h"

namespace ashlar::sim {
namespace {

using Move = SerialStage::Move;
const SerialStage::Places everybody{0, 1, 2, 3, 4, 5};

// Scripts with power failures and lost disks

void all_lose_power(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.restart({0, 1, 2});
    stage.get({0, everybody});
}

void power_fails_after_a_read(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.at(1).stall_syncs();
    stage.at(2).stall_syncs();
    stage.write({0, everybody}, {2});
    stage.get({0, everybody});
    stage.restart({1, 2});
    stage.get({1, {2}});
}

/// Makes machine 2 the leader without machine 0 noticing. Only machine 1, the witness, knows of the new ballot.
void overtake_the_leader(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({2, {1}}, {2, 1});
}

/// Lets machine 0 write under its old ballot. It first reads another key, which makes machine 1 store an upper bound
/// for its Paxos promises on disk. Without that bound, machine 1 would refuse the write anyway and so hide the bug.
void let_the_old_leader_write(SerialStage& stage) {
    stage.get_another({0, {1}});
    stage.write({0, {1}}, {3, 1});
}

void the_witness_restarts(SerialStage& stage) {
    overtake_the_leader(stage);
    stage.restart({1});
    let_the_old_leader_write(stage);
}

void the_witness_loses_its_disk(SerialStage& stage) {
    overtake_the_leader(stage);
    stage.at(1).wipe();
    stage.start_all();
    let_the_old_leader_write(stage);
}

void the_witness_is_set_back(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.at(1).keep_image();
    stage.restart({1});
    stage.write({2, {1}}, {2, 1});
    stage.at(1).roll_back();
    stage.start_all();
    let_the_old_leader_write(stage);
}

void an_empty_owner_is_read(SerialStage& stage) {
    overtake_the_leader(stage);
    stage.at(1).wipe();
    stage.start_all();
    stage.get({0, {1}});
}

// Scripts with competing leaders

void the_old_leader_writes_after_a_read(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({2, {1}, {}}, {2, 1});
    stage.write({0, {1}}, {3, 1});
    stage.get({2, {1}});
}

void the_old_leader_is_read(SerialStage& stage) {
    overtake_the_leader(stage);
    stage.get({0, {}});
}

void the_new_leader_has_missed_a_write(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({0, {1}}, {2});
    stage.get({2, {1}});
}

void an_unfinished_write_is_read(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({0, {}}, {2});
    stage.get({0, {1}});
    stage.get({2, {1}});
}

void the_earlier_of_two_unfinished_writes_is_copied(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({0, {}}, {2, 1});
    stage.write({2, {1}, {}}, {3, 1});
    stage.copy(0, 1);
    stage.get({1, {0}});
    stage.get({2, {1}});
}

// Scripts with rebalancing

/// Writes the value 1, and begins to move the key from the replicas 0, 1 and 2 to 0, 3 and 4, which get a copy.
void begin_move(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    server::RingRequest plan;
    plan.action = server::RingRequest::Action::plan;
    plan.join = {"n3", "n4"};
    plan.leave = {"n1", "n2"};
    stage.change_ring(plan);
    stage.compare(everybody);
}

/// Advances the move until writes go to both the old and the new replicas, and verifies them in sync. Anti-entropy does
/// not run again before reads switch to the new replicas.
void prove_joint(SerialStage& stage) {
    begin_move(stage);
    stage.let_move(Move::joint);
    stage.compare(everybody);
}

void a_joint_write_misses_the_next_owners(SerialStage& stage) {
    prove_joint(stage);
    stage.write({0, {1, 2}}, {2});
    stage.let_move(Move::arrived);
    stage.get({3, {4}});
}

void a_write_that_missed_the_next_owners_is_read(SerialStage& stage) {
    prove_joint(stage);
    stage.write({0, {1, 2}}, {2});
    stage.get({0, {1, 2}});
    stage.let_move(Move::arrived);
    stage.get({3, {4}});
}

void a_write_follows_the_copy(SerialStage& stage) {
    begin_move(stage);
    stage.write({0, everybody}, {2});
    stage.let_move(Move::arrived);
    stage.get({3, {4}});
}

/// Reduces five replicas to 0, 1 and 2, of which only 2 has the last write.
void the_owners_that_stay_have_missed_a_write(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    stage.write({2, {3, 4}}, {2});
    server::RingRequest plan;
    plan.action = server::RingRequest::Action::plan;
    plan.replication.emplace_back("seats", Replication{}).second.replicas = 3;
    stage.change_ring(plan);
    stage.let_move(Move::arrived);
    stage.get({0, {1}});
}

void former_owners_miss_the_switch(SerialStage& stage) {
    prove_joint(stage);
    stage.get({1, everybody});
    stage.keep_ignorant({1, 2});
    stage.let_move(Move::arrived);
    stage.write({3, {0, 4}}, {2});
    stage.get({1, {2}});
}

/// Machine 1 keeps an unfinished write because it never learns that it stopped being a replica, and then becomes a
/// replica again when the ring change is cancelled.
void a_former_owner_returns_with_a_later_write(SerialStage& stage) {
    prove_joint(stage);
    stage.write({0, everybody, {3, 4}}, {2, 1});
    stage.write({1, {2}, {}}, {3, 1});
    stage.let_move(Move::switched);
    stage.keep_ignorant({1});
    stage.let_move(Move::arrived);
    stage.restart({0});
    stage.get({0, {3, 4}});
    server::RingRequest cancel;
    cancel.action = server::RingRequest::Action::cancel;
    stage.change_ring(cancel);
    stage.keep_ignorant({});
    stage.compare(everybody);
}

// Scripts with late messages and wrong clocks

void a_write_arrives_after_the_purge(SerialStage& stage) {
    stage.write({0, {1}}, {1});
    stage.write({0, everybody}, {0});
    stage.purge();
    stage.deliver_late_write(2);
    stage.get({2, everybody});
}

void a_first_try_follows_its_repeat(SerialStage& stage) {
    const OwnedOrder first_try = stage.repeat({0, everybody}, {1});
    stage.write({0, everybody}, {2});
    stage.arrive({0, everybody}, first_try);
}

void a_first_try_follows_its_refusal(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    const OwnedOrder first_try = stage.repeat({0, everybody}, {2, 0});
    stage.write({0, everybody}, {0});
    stage.arrive({0, everybody}, first_try);
}

void a_first_try_outlives_its_record(SerialStage& stage) {
    const OwnedOrder first_try = stage.repeat({1, everybody}, {1});
    stage.wait(serial::RequestLog::young);
    for (std::uint64_t i = 0; i < serial::RequestLog::records_least; ++i) stage.write({1, everybody}, {2 + i});
    stage.wait(seconds(2));
    stage.arrive({0, {2}}, first_try);
}

void a_first_try_arrives_after_the_purge(SerialStage& stage) {
    const OwnedOrder first_try = stage.repeat({0, everybody}, {1});
    stage.write({0, everybody}, {0});
    stage.purge();
    stage.restart({0});
    stage.arrive({0, everybody}, first_try);
}

void the_next_leader_has_a_slower_clock(SerialStage& stage) {
    stage.write({0, everybody}, {1, {}, seconds(30)});
    stage.at(0).jump_clock(seconds(40));
    stage.get({0, everybody});
    stage.get({1, {2}});
}

void a_first_try_arrives_after_months(SerialStage& stage) {
    stage.write({0, everybody}, {1});
    const OwnedOrder first_try = stage.repeat({0, everybody}, {2, 0});
    stage.write({0, everybody}, {0});
    for (std::size_t place = 0; place < 4; ++place) stage.at(place).jump_clock(seconds(200 * 86'400));
    stage.arrive({0, everybody}, first_try);
}

void a_client_with_a_fast_clock_fills_the_records(SerialStage& stage) {
    for (std::uint64_t i = 0; i <= serial::RequestLog::records_max; ++i)
        stage.write({0, everybody}, {.value = 1 + i, .clock_lead = seconds(3600)});
    stage.expect_service({0, everybody}, 1'000);
}

void a_purge_happens_while_all_clocks_are_fast(SerialStage& stage) {
    for (std::size_t place = 0; place < 4; ++place) stage.at(place).jump_clock(seconds(86'400));
    stage.write({0, everybody}, {1});
    stage.write({0, everybody}, {0});
    stage.purge();
    for (std::size_t place = 0; place < 4; ++place) stage.at(place).jump_clock(seconds(-86'400));
    stage.wait(seconds(5));
    stage.expect_service({0, everybody}, 2);
}

/// Machine 1 is restored from a copy that is too recent to be detected, so only machine 2 has the last write. Reading
/// another key first leaves machine 2 as the only replica that must still store its promise.
void the_only_complete_replica_is_not_ready(SerialStage& stage) {
    stage.write({2, everybody}, {1});
    stage.at(1).heal();
    stage.at(1).keep_image();
    stage.at(0).crash(Loss::nothing);
    stage.write({2, {1}}, {2});
    stage.at(1).roll_back();
    stage.start_all();
    for (int reads = 0; reads < 2; ++reads) stage.get_another({0, {1}});
    stage.wait(seconds(2));  // A leader does not wait for a replica that has just been silent.
    stage.get({0, everybody});
}

/// Every request is a retry, so only markers show whether an entry continues a replica's history. Machine 1 misses a
/// request and all entries that record it, and is then asked about that request.
void a_replica_misses_records_of_a_busy_key(SerialStage& stage) {
    std::uint64_t value = 0;
    const auto fill_the_records = [&](const SerialStage::Places& reached) {
        for (std::size_t i = 0; i < serial::RequestLog::records_max + 8; ++i) stage.repeat({0, reached}, {++value});
    };
    fill_the_records(everybody);
    OwnedOrder missed = stage.repeat({0, {2}}, {.value = ++value, .is_timed = true});
    fill_the_records({2});
    stage.repeat({0, everybody}, {++value});
    missed.repeated = true;
    stage.arrive({1, {2}}, missed);
}

struct Staged {
    const char* name;
    winner::Mistake of_model;
    Sabotage planted;
    void (*play)(SerialStage&);
    SerialStage::Cast cast{};
};

void PrintTo(const Staged& row, std::ostream* out) {
    *out << row.name;
}

constexpr SerialStage::Cast two_join{3, 2}, five_owners{5, 0};

#define STAGED(mistake, planted, ...)                                      \
    Staged {                                                               \
#mistake, winner::Mistake::mistake, Sabotage::planted, __VA_ARGS__ \
    }
/// Pairs each Mistake of the protocol model with the equivalent injected bug and the play that detects that bug.
constexpr Staged staged[] = {
    STAGED(write_not_synced, acknowledge_before_sync, all_lose_power),
    STAGED(promise_not_synced, forget_promises, the_witness_restarts),
    STAGED(read_not_synced, show_unsynced, power_fails_after_a_read),
    STAGED(read_without_promise, read_without_promise, the_old_leader_writes_after_a_read),
    STAGED(leader_answers_alone, answer_alone, the_old_leader_is_read),
    STAGED(leader_reads_nothing_first, read_nothing_first, the_new_leader_has_missed_a_write),
    STAGED(minority_value_shown, show_minority, an_unfinished_write_is_read),
    STAGED(majority_value_shown, show_majority, the_earlier_of_two_unfinished_writes_is_copied),
    STAGED(joint_write_needs_one_side, write_one_side, a_joint_write_misses_the_next_owners, two_join),
    STAGED(joint_read_needs_one_side, show_one_side, a_write_that_missed_the_next_owners_is_read, two_join),
    STAGED(switched_before_the_copy, switch_unproven, a_write_follows_the_copy, two_join),
    STAGED(only_newcomers_compared, compare_only_new, the_owners_that_stay_have_missed_a_write, five_owners),
    STAGED(former_owners_let_go_early, release_early, former_owners_miss_the_switch, two_join),
    STAGED(gap_counts_for_reads, count_gap, an_empty_owner_is_read),
    STAGED(earlier_owners_trusted, trust_earlier_owners, a_former_owner_returns_with_a_later_write, two_join),
    STAGED(repeats_forgotten, forget_repeats, a_first_try_outlives_its_record),
    STAGED(empty_disk_votes, vote_when_wiped, the_witness_loses_its_disk),
    STAGED(older_disk_votes, trust_old_copy, the_witness_is_set_back),
    STAGED(purged_under_an_open_ballot, forget_tombstones_early, a_write_arrives_after_the_purge),
    STAGED(ids_forgotten, forget_ids, a_first_try_follows_its_repeat),
    STAGED(ids_purged, forget_purge, a_first_try_arrives_after_the_purge),
    STAGED(refusal_not_noted, forget_refusal, a_first_try_follows_its_refusal),
    STAGED(expiry_not_written, skip_expiry, the_next_leader_has_a_slower_clock),
};
#undef STAGED

/// The names of the invariants that the last play has violated, one on each line.
std::string violated_invariants;

void note_violation(const char* name, kit::SourceLine) {
    if (violated_invariants.find(name) == std::string::npos) violated_invariants.append(name).push_back('\n');
}

/// Returns a part of the name of the kernel's invariant that a bug violates. It is empty for most bugs.
View invariant_against(Sabotage planted) {
    if (planted == Sabotage::forget_promises) return "lease on serial ballots";
    if (planted == Sabotage::skip_expiry) return "higher sequence number";
    return planted == Sabotage::trust_earlier_owners || planted == Sabotage::forget_purge ? "higher epoch" : "";
}

SerialStage::Outcome perform(void (*play)(SerialStage&), Sabotage planted, SerialStage::Cast cast = {}) {
    // Continue after violated invariants while a bug is injected, to show that the play itself detects the bug.
    violated_invariants.clear();
    kit::on_broken_invariant = kit::stop_at_invariant;
    if (planted != Sabotage::none) kit::on_broken_invariant = note_violation;
    SerialStage stage(cast, planted, std::getenv("ASHLAR_SIM_VERBOSE") != nullptr);
    play(stage);
    return stage.end();
}

class ScriptedSerialScenario : public testing::TestWithParam<Staged> {};

TEST_P(ScriptedSerialScenario, IsLinearizableWithoutTheInjectedBug) {
    const auto outcome = perform(GetParam().play, Sabotage::none, GetParam().cast);
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
}

TEST_P(ScriptedSerialScenario, IsNotLinearizableWithTheInjectedBug) {
    const auto outcome = perform(GetParam().play, GetParam().planted, GetParam().cast);
    EXPECT_NE(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
    EXPECT_NE(violated_invariants.find(invariant_against(GetParam().planted)), std::string::npos);
    RecordProperty("anomaly", outcome.anomaly);
}

INSTANTIATE_TEST_SUITE_P(All, ScriptedSerialScenario, testing::ValuesIn(staged),
                         [](const auto& param) { return std::string(param.param.name); });

/// Checks a play for a rule that the protocol model does not have.
void expect_to_detect(void (*play)(SerialStage&), Sabotage planted) {
    for (const Sabotage bug : {Sabotage::none, planted}) {
        const auto outcome = perform(play, bug);
        EXPECT_EQ(outcome.anomaly.empty(), bug == Sabotage::none) << outcome.anomaly;
        EXPECT_EQ(outcome.trouble, "");
    }
}

TEST(SerialScripts, AFirstAttemptIsNotAppliedMonthsAfterItsRetryWasRefused) {
    expect_to_detect(a_first_try_arrives_after_months, Sabotage::forget_distant_ids);
}

TEST(SerialScripts, AClientWithAFastClockDoesNotKeepOthersFromSettling) {
    expect_to_detect(a_client_with_a_fast_clock_fills_the_records, Sabotage::one_mark_for_ids);
}

TEST(SerialScripts, APurgeTimeInTheFutureDoesNotKeepClientsFromWriting) {
    expect_to_detect(a_purge_happens_while_all_clocks_are_fast, Sabotage::trust_purge_time);
}

TEST(SerialScripts, ALeaderWaitsForAReplicaThatIsStoringItsPromise) {
    expect_to_detect(the_only_complete_replica_is_not_ready, Sabotage::not_yet_is_no);
}

TEST(SerialScripts, AReplicaThatMissedRecordsDoesNotApplyARetryAgain) {
    expect_to_detect(a_replica_misses_records_of_a_busy_key, Sabotage::reuse_marker);
}

TEST(SerialScripts, ALeaderAsksAgainForVotesThatWereLost) {
    const auto outcome = perform(
        [](SerialStage& stage) {
            stage.restart({0});
            stage.get_another({0, {1, 2}});  // This gets the replicas to store a promise for the restarted node.
            stage.lose_votes(2);
            stage.expect_service({0, {1, 2}}, 1);
            stage.lose_votes(2);
            EXPECT_TRUE(stage.read({0, {1, 2}})) << "the leader has only its ballot to confirm";
        },
        Sabotage::none);
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
}

TEST(SerialScripts, TwoLeadersOfABusyKeyLetEachOtherFinish) {
    // A write that a takeover has interrupted can drop out of the key's request history before it is retried. That
    // happens to a fifth of the 500 writes if each leader takes the lead back at once.
    const auto outcome = perform([](SerialStage& stage) { EXPECT_LE(stage.compete(seconds(10)), 10u); }, Sabotage::none,
                                 {.link_delay_max = milliseconds(50)});
    EXPECT_EQ(outcome.trouble, "");
}

TEST(SerialScripts, EveryMistakeInTheProtocolModelHasAScriptedTest) {
    ASSERT_EQ(std::size(staged) + 1, winner::mistake_names.size());
    for (std::size_t i = 0; i < std::size(staged); ++i) EXPECT_EQ(static_cast<std::size_t>(staged[i].of_model), i + 1);
}

/// Two safeguards keep a node with an empty disk from voting: it has a new ID, and it waits for a new epoch. The bug
/// `vote_when_wiped` removes both. `keep_id_when_wiped` removes only the first, so it must be harmless.
TEST(SerialScripts, AWipedNodeThatKeepsItsIdStillDoesNotVoteBeforeANewEpoch) {
    const auto outcome = perform(the_witness_loses_its_disk, Sabotage::keep_id_when_wiped);
    EXPECT_EQ(outcome.anomaly, "");
    EXPECT_EQ(outcome.trouble, "");
}

TEST(SerialScripts, RunningAScriptTwiceProducesTheSameTrace) {
    const auto first = perform(the_witness_is_set_back, Sabotage::none);
    EXPECT_EQ(perform(the_witness_is_set_back, Sabotage::none).trace_hash, first.trace_hash);
}

}  // namespace
}  // namespace ashlar::sim
