// Plays for the injected bugs of rebalancing, consensus and gossip that random seeds rarely expose (see
// replica_play.h).
#include "kit/machine_word.h"
#include "kit/text.h"
#include "replica_play.h"

namespace ashlar::sim {
namespace {

using Move = ReplicaStage::Move;
using RingAction = server::RingRequest::Action;
using port::Call;

port::AdminRequest creation_of(const char* table, std::uint32_t replicas = 3) {
    port::CreateTable order{{kit::unsaid_table(), {}, table}};
    order.table.replication.replicas = replicas;
    return {std::move(order)};
}

server::RingRequest plan_to(std::vector<std::string> join, std::vector<std::string> leave = {},
                            std::vector<std::string> dead = {}) {
    server::RingRequest plan;
    plan.action = RingAction::plan;
    plan.join = std::move(join);
    plan.leave = std::move(leave);
    plan.dead = std::move(dead);
    plan.allow = {"few-nodes", "one-rack", "fewer-racks", "full-disk", "lost-writes"};
    return plan;
}

/// Lets all partitions move, and returns whether the rebalancing has ended.
bool finish_moving(ReplicaStage& stage) {
    stage.keep_comparing();
    stage.let_move(Move::arrived);
    return stage.wait_until(seconds(60), [&stage] { return !stage.driver().moves(); });
}

/// Makes a ring change, and waits until all partitions have moved.
void rebalance(ReplicaStage& stage, server::RingRequest plan) {
    stage.change_ring(std::move(plan));
    if (!finish_moving(stage)) stage.complain("the move does not end");
    stage.stop_comparing();
}

// Plays with rebalancing

/// Begins to move the key from the replicas 0, 1 and 2 to 0, 3 and 4. Writes then go to both sides, which have been
/// verified in sync, and anti-entropy does not run again.
void move_until_joint(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    stage.change_ring(plan_to({"n3", "n4"}, {"n1", "n2"}));
    stage.compare(stage.all());
    stage.let_move(Move::joint);
    stage.compare(stage.all());
}

void a_joint_write_misses_the_new_replicas(ReplicaStage& stage) {
    move_until_joint(stage);
    stage.withhold<wire::WriteRequest, wire::ReadRequest>({3, 4});
    const OwnedAnswer put = stage.ask(0, stage.order(Call::put, Level::quorum, "milk"));
    stage.withhold_nothing();
    stage.let_move(Move::arrived);
    stage.withhold<wire::ReadRequest>({0});
    stage.expect_values(
        3, Level::quorum,
        put.kind == OwnedAnswer::Kind::reply ? ReplicaStage::Values{"milk", "tea"} : ReplicaStage::Values{"tea"});
}

/// Machine 5 is a member without data, so the move can end although it does not learn of the last steps.
void a_coordinator_has_missed_the_end_of_a_move(ReplicaStage& stage) {
    rebalance(stage, plan_to({"n5"}));
    server::RingRequest drain = plan_to({});
    drain.capacity = {{"n5", 0}};
    rebalance(stage, drain);
    move_until_joint(stage);
    stage.withhold<wire::PushState, wire::Decided>({5});
    stage.let_move(Move::arrived);
    stage.put({0, 3}, "milk");
    stage.withhold<wire::ReadRequest>({0});
    stage.expect_value_or_failure(5, Level::quorum, "milk");
}

void only_the_leaving_replicas_hold_a_write(ReplicaStage& stage) {
    stage.put({1, 2}, "tea");
    rebalance(stage, plan_to({"n3", "n4"}, {"n1", "n2"}));
    stage.expect_values(0, Level::all, {"tea"});
}

void a_replica_has_missed_a_remove_before_a_move(ReplicaStage& stage) {
    let_a_replica_miss_a_remove(stage);
    stage.change_ring(plan_to({"n3", "n4"}, {"n1", "n2"}));
    let_engines_compact(stage);
    if (!finish_moving(stage)) stage.complain("the move does not end");
    stage.expect_values(0, Level::all, {});
}

void a_table_is_altered_during_a_move_that_is_cancelled(ReplicaStage& stage) {
    stage.administer(creation_of("another"));
    server::RingRequest request = plan_to({"n3"});
    stage.change_ring(request);
    stage.let_move(Move::arrived);
    stage.administer({port::AlterTable{"another", {{"replicas", "2"}}}});
    request = {};
    request.action = RingAction::cancel;
    stage.administer({server::ChangeRing{request}});
    stage.wait(seconds(5));
    for (const port::Table& table : stage.driver().agreed().tables)
        stage.expect(table.name != "another" || table.replication.replicas == 2, "a change of a table is undone");
}

void a_node_with_other_settings_makes_a_plan(ReplicaStage& stage) {
    const std::size_t partitions = stage.driver().agreed().ring.claims.size();
    stage.configure("partitions", kit::text(partitions * 2));
    stage.restart({stage.driver().place()});
    stage.change_ring(plan_to({"n3"}));
    stage.expect(stage.driver().agreed().ring.claims.size() == partitions, "a plan changes the number of partitions");
}

/// With two replicas, most walks around the ring meet two nodes of the first rack before they reach the second.
void one_node_stands_in_a_second_rack(ReplicaStage& stage) {
    stage.administer(creation_of("pairs", 2));
    rebalance(stage, plan_to({"n3", "n4"}));
    server::RingRequest plan = plan_to({});
    plan.rack = {{"n3", "second"}};
    plan.replicator = "datacentre_aware";
    stage.change_ring(plan);
}

void a_node_is_replaced(ReplicaStage& stage) {
    stage.at(1).wipe();
    stage.start_all();
}

void a_machine_with_two_nodes_leaves(ReplicaStage& stage) {
    rebalance(stage, plan_to({kit::machine_word("box")}));
    stage.change_ring(plan_to({}, {kit::machine_word("box")}));
    for (const std::size_t place : {3u, 4u})
        stage.expect(stage.driver().agreed().ring.member(stage.at(place).node_id()) == nullptr,
                     "a node stays although its machine leaves");
}

// Plays with consensus and lost members

/// Machine 0 dies as soon as it knows that its proposal was chosen. Machine 1 has heard nothing of it.
void a_proposer_has_missed_a_chosen_value(ReplicaStage& stage) {
    stage.withhold<wire::Prepare, wire::Accept>({1});
    stage.withhold<wire::Decided, wire::PushState>(stage.all());
    const Epoch before = stage.at(0).agreed().epoch();
    stage.at(0).administer(creation_of("first"), [](const OwnedAnswer&) {});
    if (!stage.wait_until(seconds(5), [&] { return stage.at(0).agreed().epoch() > before; }))
        return stage.complain("the first proposal is not chosen");
    const ledger::Agreed chosen = stage.at(0).agreed();
    stage.at(0).crash(Loss::nothing);
    stage.at(1).administer(creation_of("second"), [](const OwnedAnswer&) {});
    if (!stage.wait_until(stage.patience, [&] { return stage.at(1).agreed().epoch() > before; }))
        return stage.complain("the second proposer learns nothing");
    stage.expect(stage.at(1).agreed() == chosen, "two values are chosen for one epoch");
}

void a_dead_member_is_force_removed(ReplicaStage& stage) {
    stage.at(2).crash(Loss::everything);
    stage.wait(found_down);
    stage.change_ring(plan_to({"n3"}, {}, {"n2"}));
    stage.expect(finish_moving(stage), "the move waits for the dead member");
}

void the_only_replica_of_a_table_is_force_removed(ReplicaStage& stage) {
    stage.administer(creation_of("single", 1));
    stage.at(2).crash(Loss::everything);
    stage.wait(found_down);
    server::RingRequest plan = plan_to({"n3"}, {}, {"n2"});
    stage.expect(stage.ask_driver({server::ChangeRing{plan}}).kind == OwnedAnswer::Kind::failure,
                 "a plan gives up the only copies of a table without a warning");
    plan.allow.emplace_back("data-loss");
    stage.administer({server::ChangeRing{plan}});
}

// Plays with gossip and surveys, whose bugs the simulator's audits report

void a_member_of_a_large_cluster_dies(ReplicaStage& stage) {
    stage.at(2).crash(Loss::nothing);
    stage.wait(seconds(30));
}

void a_member_of_a_large_cluster_is_accused_and_returns(ReplicaStage& stage) {
    stage.at(2).pause(seconds(15));
    stage.wait(seconds(40));
}

/// Leaves a tombstone on all replicas, for whose purge they request surveys.
void await_a_purge(ReplicaStage& stage) {
    OwnedOrder put = stage.order(Call::put, Level::all, "tea"), remove = stage.order(Call::remove, Level::all);
    put.item.key = remove.item.key = "removed";
    stage.require(0, put);
    stage.require(0, remove);
    stage.keep_comparing();
}

void a_member_holds_a_hint_during_a_survey(ReplicaStage& stage) {
    stage.at(2).crash(Loss::nothing);
    stage.put({0, 1}, "tea");
    stage.start_all();
    await_a_purge(stage);
    stage.wait(seconds(40));
}

/// The last machine conducts the surveys, and does not learn of the ring that the replicas ask about.
void a_member_is_in_another_ring_during_a_survey(ReplicaStage& stage) {
    await_a_purge(stage);
    stage.withhold<wire::PushState, wire::Decided>({stage.driver().place()});
    stage.at(0).administer(creation_of("another"), [](const OwnedAnswer&) {});
    stage.wait(seconds(40));
}

constexpr ReplicaStage::Cast one_joins{.newcomers = 1}, two_join{.newcomers = 2, .has_hints = false},
    machine_joins{.newcomers = 2, .has_one_new_machine = true}, large{.gossips_large = true};

constexpr ReplicaPlay cluster_plays[] = {
    REPLICA_PLAY(skip_next_owner, a_joint_write_misses_the_new_replicas, two_join),
    REPLICA_PLAY(count_next_early, a_joint_write_misses_the_new_replicas, two_join),
    REPLICA_PLAY(answer_older_term, a_coordinator_has_missed_the_end_of_a_move, {.newcomers = 3, .has_hints = false}),
    REPLICA_PLAY(drop_before_copied, only_the_leaving_replicas_hold_a_write, two_join),
    REPLICA_PLAY(purge_without_next, a_replica_has_missed_a_remove_before_a_move, two_join),
    REPLICA_PLAY(cancel_tables, a_table_is_altered_during_a_move_that_is_cancelled, one_joins),
    REPLICA_PLAY(deal_anew, a_node_with_other_settings_makes_a_plan, one_joins),
    REPLICA_PLAY(miss_rack, one_node_stands_in_a_second_rack, two_join, "other owners than its replicator"),
    REPLICA_PLAY(keep_old_lists, a_node_is_replaced, {}, "other owners than its replicator", "a member of its ring"),
    REPLICA_PLAY(leave_one_of_machine, a_machine_with_two_nodes_leaves, machine_joins),
    REPLICA_PLAY(vote_twice, a_proposer_has_missed_a_chosen_value),
    REPLICA_PLAY(wait_for_dead, a_dead_member_is_force_removed, one_joins),
    REPLICA_PLAY(lose_silently, the_only_replica_of_a_table_is_force_removed, one_joins),
    REPLICA_PLAY(revive_by_old_mark, a_member_of_a_large_cluster_dies, large, "which never sent it"),
    REPLICA_PLAY(keep_withdrawn_accusation, a_member_of_a_large_cluster_is_accused_and_returns, large, "has withdrawn"),
    REPLICA_PLAY(leave_out_member, a_member_holds_a_hint_during_a_survey, large, "was not found clear"),
    REPLICA_PLAY(clear_in_other_ring, a_member_is_in_another_ring_during_a_survey, large, "by another ring"),
};
INSTANTIATE_TEST_SUITE_P(Cluster, ReplicaPlays, testing::ValuesIn(cluster_plays), testing::PrintToStringParamName());

TEST(ReplicaScripts, AMemberThatDiedBeforeItsNameWasStoredCanBeForceRemovedByItsId) {
    ReplicaStage stage(one_joins, Sabotage::none, is_verbose());
    const NodeId newcomer = stage.at(3).node_id();
    const auto commit_of = [&stage](server::RingRequest plan) {
        const OwnedAnswer planned = stage.administer({server::ChangeRing{std::move(plan)}});
        server::RingRequest commit = plan_to({});
        commit.action = RingAction::commit;
        commit.plan = planned.ring ? planned.ring->plan : 0;
        return port::AdminRequest{server::ChangeRing{commit}};
    };
    stage.driver().administer(commit_of(plan_to({"n3"})), [](const OwnedAnswer&) {});
    ASSERT_TRUE(stage.wait_until(stage.patience, [&] { return stage.driver().agreed().member(newcomer) != nullptr; }));
    for (const std::size_t place : stage.all()) stage.at(place).crash(Loss::everything);
    for (const std::size_t place : {0u, 1u, 2u, 4u}) stage.at(place).start();
    stage.wait(found_down);

    EXPECT_EQ(stage.ask_driver({server::ChangeRing{plan_to({}, {}, {"n3"})}}).kind, OwnedAnswer::Kind::failure);
    stage.administer(commit_of(plan_to({}, {}, {kit::hex16(newcomer.value)})));
    EXPECT_TRUE(finish_moving(stage));
    EXPECT_EQ(stage.driver().agreed().member(newcomer), nullptr);
    EXPECT_EQ(stage.outcome().trouble, "");
}

}  // namespace
}  // namespace ashlar::sim
