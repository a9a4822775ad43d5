// If any node dies during a rebalancing, force-removing it completes the rebalancing, whatever operators have done
// since, and no partition loses its last surviving copy.
//
// The cluster is modelled by its metadata alone. Between two epochs, every live member learns the latest epoch,
// receives its data and completes its comparisons, so every possible step is taken.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <set>

#include "balance/move_steps.h"
#include "balance/ring_plan.h"
#include "datacentre_aware.h"
#include "equal_partitions.h"
#include "server/planning/ring_cancel.h"
#include "simple.h"
#include "tables/catalogue.h"

namespace ashlar::balance {
namespace {

constexpr std::uint32_t partitions = 16;
constexpr std::uint32_t newcomer = 6;
constexpr TableId table{1};

Member member_of(std::uint64_t node) {
    return Member{NodeId{node}, "dc1", "r" + std::to_string(node), 1};
}

/// Returns the two replicators that every node has loaded. `usual` names the configured one.
ring::Replicators replicators(const std::string& usual) {
    static const datacentre_aware::DatacentreAware by_datacentre;
    static const simple::Simple next_nodes;
    return {usual, {{"datacentre_aware", {&by_datacentre, "1", ""}}, {"simple", {&next_nodes, "1", ""}}}};
}

class ModelCluster {
public:
    explicit ModelCluster(std::uint32_t replicas, const std::string& replicator = "datacentre_aware",
                          std::uint32_t centres = 1)
        : replicators_(replicators(replicator)) {
        port::Table first;
        first.id = table;
        first.name = "t";
        first.replication.replicas = replicas;
        state_.tables = {first};
        state_.last_table = 1;
        std::vector<Member> members;
        for (std::uint64_t node = 1; node < newcomer; ++node) {
            members.push_back(member_of(node));
            members.back().datacentre = "dc" + std::to_string(1 + node % centres);
        }
        PlanRequest request;
        request.members = members;
        request.replicas = replicas;
        state_.ring = *partitioner_.plan(request);
        for (std::uint32_t p = 0; p < partitions; ++p) copies_[p] = holders(p);
    }

    /// Adds a table with this many replicas.
    void add_table(std::uint32_t replicas) {
        port::Table more = state_.tables.front();
        more.id = TableId{++state_.last_table};
        more.name = "u";
        more.replication.replicas = replicas;
        state_.tables.push_back(more);
    }

    /// Adds a table that is stored only in this data centre.
    void add_table_in(const std::string& datacentre) {
        add_table(2);
        state_.tables.back().replication.per_datacentre = {{datacentre, 2}};
    }

    const ledger::Agreed& state() const { return state_; }
    std::set<NodeId> members() const {
        std::set<NodeId> out;
        for (const Member& member : state_.members()) out.insert(member.node);
        return out;
    }

    Result<void> plan(const RingEdit& edit) {
        return change([&](ledger::Agreed& next) -> Result<void> {
            auto wanted = plan_ring(next, edit, partitioner_, replicators_);
            if (!wanted) return wanted.error();
            return begin_move(next, *wanted);
        });
    }
    Result<void> cancel() {
        return change([&](ledger::Agreed& next) -> Result<void> {
            auto back = server::plan_back(next, partitioner_, replicators_);
            if (!back) return back.error();
            return begin_move(next, *back);
        });
    }
    /// Takes the next step of the rebalancing, and returns false if none is possible.
    bool step() {
        return change([&](ledger::Agreed& next) -> Result<void> {
                   if (advance_moves(next, replicators_, reports(), false).changed) return {};
                   return fail(Code::conflict, "no step");
               })
            .has_value();
    }
    void run() {
        int steps = 0;
        while (step()) ASSERT_LT(++steps, 100) << "it goes round in circles";
    }
    void die(NodeId node, bool has_heard) {
        dead_[node] = has_heard ? state_.epoch() : Epoch{state_.epoch().value - 1};
        look_at_copies();
    }
    std::string waits_for() const {
        ledger::Agreed next = state_;
        return advance_moves(next, replicators_, reports(), false).waits_for;
    }
    /// Partitions of which no living node has a copy.
    std::uint32_t lost() const { return lost_; }
    std::set<NodeId> holders(std::uint32_t partition) const {
        tables::Catalogue catalogue(replicators_, {}, {});
        catalogue.replace(state_);
        const Token token = (~Token{0} / partitions + 1) * partition;
        const auto nodes = catalogue.find(table)->placement->holders(token, true);
        return {nodes.begin(), nodes.end()};
    }

private:
    Result<void> change(const std::function<Result<void>(ledger::Agreed&)>& edit) {
        ledger::Agreed next = state_;
        if (auto done = edit(next); !done) return done;
        next.ring.epoch.value = state_.epoch().value + 1;
        const auto again = ledger::decode_agreed(ledger::encode_agreed(next));
        EXPECT_TRUE(again && *again == next) << "members could not read it";
        state_ = next;
        look_at_copies();
        return {};
    }
    MemberReports reports() const {
        MemberReports out;
        for (const NodeId node : members()) {
            const auto dead = dead_.find(node);
            const Epoch epoch = dead == dead_.end() ? state_.epoch() : dead->second;
            out[node] = MemberReport{"n" + std::to_string(node.value), dead == dead_.end(), epoch, epoch, 0, 0};
        }
        return out;
    }
    /// Updates the modelled copies: a former replica drops a partition, and a new replica receives it if a live node
    /// has it.
    void look_at_copies() {
        lost_ = 0;
        for (auto& [partition, copies] : copies_) {
            const std::set<NodeId> now = holders(partition);
            std::erase_if(copies, [&](NodeId node) { return !now.contains(node) || dead_.contains(node); });
            if (copies.empty()) ++lost_;
            for (const NodeId node : now)
                if (!copies.empty() && !dead_.contains(node)) copies.insert(node);
        }
    }

    equal_partitions::EqualPartitions partitioner_{partitions};
    ring::Replicators replicators_;
    ledger::Agreed state_;
    std::map<NodeId, Epoch> dead_;  ///< The last epoch that each dead node had seen.
    std::map<std::uint32_t, std::set<NodeId>> copies_;
    std::uint32_t lost_ = 0;
};

/// With two data centres, dc1 consists of the nodes 2 and 4.
TEST(InterruptedRebalancing, ATableStoredOnlyInALostDataCentreDoesNotBlockTheForceRemoval) {
    ModelCluster cluster(2, "datacentre_aware", 2);
    cluster.add_table_in("dc1");
    RingEdit edit;
    edit.dead = {NodeId{2}, NodeId{4}};
    for (const NodeId node : edit.dead) cluster.die(node, true);
    ASSERT_TRUE(cluster.plan(edit));
    cluster.run();
    EXPECT_FALSE(cluster.state().move.any()) << cluster.waits_for();
    EXPECT_EQ(cluster.lost(), 0u);
}

TEST(InterruptedRebalancing, ADataCentreCannotLeaveWithTheLastCopyOfATable) {
    ModelCluster cluster(2, "datacentre_aware", 2);
    cluster.add_table_in("dc1");
    RingEdit edit;
    edit.leave = {NodeId{2}, NodeId{4}};
    ASSERT_TRUE(cluster.plan(edit));
    cluster.run();
    EXPECT_EQ(cluster.waits_for(),
              "table 'u' would have no replicas on the remaining nodes: move it with `ashlar table alter u --replicas "
              "DATACENTRE=N`, or drop it");
    RingEdit altered;
    altered.replication = {{TableId{2}, Replication{2, {{"dc2", 2}}}}};
    ASSERT_TRUE(cluster.plan(altered));
    cluster.run();
    EXPECT_FALSE(cluster.state().move.any()) << cluster.waits_for();
}

RingEdit replicas(std::uint32_t count) {
    RingEdit out;
    out.replication = {{table, Replication{count, {}}}};
    return out;
}

struct Change {
    const char* name;
    RingEdit edit;
    const char* replicator = "datacentre_aware";  ///< The replicator before the change.
    std::uint32_t centres = 1;
    /// The lowest replica count with which this change is tested. Some changes need more than one replica, because the
    /// dead node would otherwise hold the only copy of some data, and its force-removal would be rejected.
    std::uint32_t replicas = 1;
};

std::vector<Change> changes() {
    std::vector<Change> out(7);
    out[0].name = "join";
    out[0].edit.join = {member_of(newcomer)};
    out[1].name = "leave";
    out[1].edit.leave = {NodeId{2}};
    out[2].name = "capacity";
    out[2].edit.change = {member_of(1)};
    out[2].edit.change[0].capacity = 3;
    out[3].name = "replace";
    out[3].edit.replace = {{NodeId{3}, member_of(newcomer)}};
    out[4] = {"replicas", replicas(3)};
    out[5] = {"replicator", {}, "simple", 2, 2};
    out[5].edit.replicator = "datacentre_aware";
    out[6] = {"replicator and back", {}, "datacentre_aware", 2, 2};
    out[6].edit.replicator = "simple";
    return out;
}

/// The actions that operators may take after a node has died and before they force-remove it.
const std::vector<std::pair<const char*, std::function<void(ModelCluster&)>>> meddling = {
    {"nothing", [](ModelCluster&) {}},
    {"cancel", [](ModelCluster& cluster) { (void)cluster.cancel(); }},
    {"cancel twice",
     [](ModelCluster& cluster) {
         (void)cluster.cancel();
         cluster.run();
         (void)cluster.cancel();
     }},
    {"alter", [](ModelCluster& cluster) { (void)cluster.plan(replicas(4)); }},
    {"alter and cancel",
     [](ModelCluster& cluster) {
         (void)cluster.plan(replicas(4));
         cluster.run();
         (void)cluster.cancel();
     }},
    {"another plan",
     [](ModelCluster& cluster) {
         RingEdit edit;
         edit.leave = {NodeId{4}};
         (void)cluster.plan(edit);
     }},
};

TEST(InterruptedRebalancing, ForceRemovingADeadNodeCompletesARebalancingFromAnyStage) {
    // Sanitizer builds run only one scenario in 29, because all of them would take a quarter of an hour.
    const std::size_t one_in = std::getenv("ASHLAR_BRIEF") == nullptr ? 1 : 29;
    std::size_t scenes = 0, tried = 0, overtaken = 0;
    for (const Change& change : changes()) {
        for (int steps = 0; steps < 20; ++steps) {
            ModelCluster begun(std::max(1 + static_cast<std::uint32_t>(steps % 2), change.replicas), change.replicator,
                               change.centres);
            ASSERT_TRUE(begun.plan(change.edit)) << change.name;
            for (int i = 0; i < steps / 2; ++i) begun.step();
            if (!begun.state().move.any()) break;
            for (const NodeId dead : begun.members()) {
                for (const auto& [what, meddle] : meddling) {
                    for (const bool has_heard : {true, false}) {
                        if (scenes++ % one_in != 0) continue;
                        ModelCluster cluster = begun;
                        const std::string scene = std::string(change.name) + ", " + std::to_string(steps / 2) +
                                                  " steps, n" + std::to_string(dead.value) + " dies, " + what;
                        SCOPED_TRACE(scene);
                        cluster.die(dead, has_heard);
                        cluster.run();
                        meddle(cluster);
                        cluster.run();
                        // With a single replica, some data is lost with the node, but force-removing the node must lose
                        // no further data.
                        const std::uint32_t lost = cluster.lost();
                        if (steps % 2 == 1) {
                            ASSERT_EQ(lost, 0u);
                        }
                        if (cluster.state().member(dead) == nullptr) continue;
                        if (cluster.state().move.any()) {
                            EXPECT_EQ(cluster.waits_for(), "n" + std::to_string(dead.value) + " is down");
                        }
                        RingEdit give_up;
                        give_up.dead = {dead};
                        const auto given_up = cluster.plan(give_up);
                        ASSERT_TRUE(given_up) << given_up.error().detail;
                        overtaken += std::ranges::any_of(cluster.state().move.spans, [](const port::RingSpan& span) {
                            return span.towards != port::RingSpan::wanted;
                        });
                        ASSERT_EQ(cluster.lost(), lost);
                        cluster.run();
                        EXPECT_FALSE(cluster.state().move.any()) << cluster.waits_for();
                        EXPECT_EQ(cluster.state().member(dead), nullptr);
                        EXPECT_EQ(cluster.lost(), lost);
                        ++tried;
                    }
                }
            }
        }
    }
    EXPECT_GT(tried, 500u / one_in);
    EXPECT_GT(overtaken, 100u / one_in) << "some die while their partitions change owners";
}

TEST(InterruptedRebalancing, CancellingARebalancingKeepsTableChangesMadeInTheMeantime) {
    for (int steps = 0; steps < 5; ++steps) {
        ModelCluster cluster(2);
        const std::set<NodeId> before = cluster.members();
        ASSERT_TRUE(cluster.plan(changes()[0].edit));
        for (int i = 0; i < steps; ++i) cluster.step();
        if (!cluster.state().move.any()) break;
        ASSERT_TRUE(cluster.plan(replicas(3)));
        cluster.step();
        ASSERT_TRUE(cluster.cancel());
        const auto again = cluster.cancel();
        ASSERT_FALSE(again);
        EXPECT_NE(again.error().detail.find("already been cancelled"), std::string::npos) << again.error().detail;
        cluster.run();
        EXPECT_FALSE(cluster.state().move.any());
        EXPECT_EQ(cluster.members(), before);
        EXPECT_EQ(cluster.state().tables[0].replication.replicas, 3u) << "after " << steps << " steps";
    }
}

/// Returns the replicas of every partition.
std::vector<std::set<NodeId>> all_holders(const ModelCluster& cluster) {
    std::vector<std::set<NodeId>> out;
    for (std::uint32_t p = 0; p < partitions; ++p) out.push_back(cluster.holders(p));
    return out;
}

TEST(InterruptedRebalancing, TheReplicatorCanBeChangedAndChangedBack) {
    RingEdit by_datacentre, next_nodes;
    by_datacentre.replicator = "datacentre_aware";
    next_nodes.replicator = "simple";
    for (int steps = 0; steps < 8; ++steps) {
        SCOPED_TRACE(steps);
        ModelCluster cluster(2, "simple", 2);
        const auto before = all_holders(cluster);
        ASSERT_FALSE(cluster.plan(next_nodes)) << "it is that already";
        ASSERT_TRUE(cluster.plan(by_datacentre));
        EXPECT_EQ(cluster.state().replicator, "datacentre_aware");
        EXPECT_EQ(cluster.state().move.former.at(0).replicator, "simple")
            << "whatever the nodes are set up with by then";
        for (int i = 0; i < steps; ++i) cluster.step();
        if (cluster.state().move.any()) {
            ModelCluster cancelled = cluster;
            ASSERT_TRUE(cancelled.cancel());
            cancelled.run();
            EXPECT_FALSE(cancelled.state().move.any());
            EXPECT_EQ(cancelled.state().replicator, "simple");
            EXPECT_EQ(all_holders(cancelled), before);
        }
        cluster.run();
        ASSERT_FALSE(cluster.state().move.any());
        for (const std::set<NodeId>& owners : all_holders(cluster)) {
            std::map<std::string, int> centres;
            for (const NodeId owner : owners) ++centres[cluster.state().member(owner)->datacentre];
            EXPECT_EQ(centres, (std::map<std::string, int>{{"dc1", 2}, {"dc2", 2}}));
        }
        ASSERT_TRUE(cluster.plan(next_nodes));
        cluster.run();
        for (const std::set<NodeId>& owners : all_holders(cluster)) EXPECT_EQ(owners.size(), 2u);
    }
}

TEST(InterruptedRebalancing, ChangingTheReplicatorFailsAndNamesATableThatItCouldNotServe) {
    ModelCluster cluster(2, "datacentre_aware", 2);
    RingEdit named, next_nodes;
    named.replication = {{table, Replication{0, {{"dc1", 2}, {"dc2", 1}}}}};
    next_nodes.replicator = "simple";
    ASSERT_TRUE(cluster.plan(named));
    cluster.run();
    const auto refused = cluster.plan(next_nodes);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("table 't' could not be served with simple: "), std::string::npos)
        << refused.error().detail;
}

/// The cancellation must fail, and must not revert the change of the replica count that followed the force-removal.
TEST(InterruptedRebalancing, AForceRemovalCannotBeCancelledAndTheAttemptKeepsALaterReplicaCount) {
    ModelCluster cluster(2);
    cluster.add_table(3);  // With this table, raising the first table to 3 replicas leaves the ring unchanged.
    cluster.die(NodeId{3}, true);
    RingEdit give_up;
    give_up.dead = {NodeId{3}};
    ASSERT_TRUE(cluster.plan(give_up));
    ASSERT_TRUE(cluster.plan(replicas(3)));
    EXPECT_FALSE(cluster.cancel());
    EXPECT_EQ(cluster.state().tables[0].replication.replicas, 3u);
}

TEST(InterruptedRebalancing, CancellingAReplicaCountChangeRestoresTheOldCount) {
    ModelCluster cluster(2);
    ASSERT_TRUE(cluster.plan(replicas(3)));
    ASSERT_TRUE(cluster.cancel());
    cluster.run();
    EXPECT_FALSE(cluster.state().move.any());
    EXPECT_EQ(cluster.state().tables[0].replication.replicas, 2u);
}

}  // namespace
}  // namespace ashlar::balance
