// Whoever dies for good while partitions move, and whatever operators have done since: giving the node up ends the
// move, and no partition loses its last living copy on the way.
//
// The cluster is its agreed state alone. Between two epochs every member that is up has heard of the latest, has been
// sent what it will own, and has compared what it is asked to; so each step is taken that can be taken at all.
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

/// Both at all nodes; `usual` is the one that they were set up with.
ring::Replicators replicators(const std::string& usual) {
    static const datacentre_aware::DatacentreAware by_datacentre;
    static const simple::Simple next_nodes;
    return {usual, {{"datacentre_aware", {&by_datacentre, "1", ""}}, {"simple", {&next_nodes, "1", ""}}}};
}

class Town {
public:
    explicit Town(std::uint32_t replicas, const std::string& replicator = "datacentre_aware", std::uint32_t centres = 1)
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

    /// Another table, with so many replicas.
    void add_table(std::uint32_t replicas) {
        port::Table more = state_.tables.front();
        more.id = TableId{++state_.last_table};
        more.name = "u";
        more.replication.replicas = replicas;
        state_.tables.push_back(more);
    }

    /// Another table, which lies only in this data centre.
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
            return begin_move(next, *wanted, true);
        });
    }
    Result<void> cancel() {
        return change([&](ledger::Agreed& next) -> Result<void> {
            auto back = plan_back(next, partitioner_, replicators_);
            if (!back) return back.error();
            return begin_move(next, *back, true);
        });
    }
    /// False: nothing can be done now.
    bool step() {
        return change([&](ledger::Agreed& next) -> Result<void> {
                   if (take_steps(next, replicators_, reports(), false).changed) return {};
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
        return take_steps(next, replicators_, reports(), false).waits_for;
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
    /// Who owns a partition no more drops it; who will is sent it by those that are up.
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
    std::map<NodeId, Epoch> dead_;  ///< with the last one that it has heard of
    std::map<std::uint32_t, std::set<NodeId>> copies_;
    std::uint32_t lost_ = 0;
};

/// With two data centres, dc1 consists of the nodes 2 and 4.
TEST(WayOut, ATableThatLayOnlyInALostDataCentreDoesNotHoldUpTheOthers) {
    Town town(2, "datacentre_aware", 2);
    town.add_table_in("dc1");
    RingEdit edit;
    edit.dead = {NodeId{2}, NodeId{4}};
    for (const NodeId node : edit.dead) town.die(node, true);
    ASSERT_TRUE(town.plan(edit));
    town.run();
    EXPECT_FALSE(town.state().move.any()) << town.waits_for();
    EXPECT_EQ(town.lost(), 0u);
}

TEST(WayOut, ADataCentreThatLeavesKeepsTheLastCopyOfATableAndSaysSo) {
    Town town(2, "datacentre_aware", 2);
    town.add_table_in("dc1");
    RingEdit edit;
    edit.leave = {NodeId{2}, NodeId{4}};
    ASSERT_TRUE(town.plan(edit));
    town.run();
    EXPECT_EQ(town.waits_for(),
              "table 'u' would have no replicas on the remaining nodes: move it with `ashlar table alter u --replicas "
              "DATACENTRE=N`, or drop it");
    RingEdit altered;
    altered.replication = {{TableId{2}, Replication{2, {{"dc2", 2}}}}};
    ASSERT_TRUE(town.plan(altered));
    town.run();
    EXPECT_FALSE(town.state().move.any()) << town.waits_for();
}

RingEdit replicas(std::uint32_t count) {
    RingEdit out;
    out.replication = {{table, Replication{count, {}}}};
    return out;
}

struct Change {
    const char* name;
    RingEdit edit;
    const char* replicator = "datacentre_aware";  ///< before
    std::uint32_t centres = 1;
    /// Of a key that the dead node alone owned, copies that were sent ahead go when other nodes shall own it: its plan
    /// is refused for that.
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

/// What operators do once a node is dead, before they give it up.
const std::vector<std::pair<const char*, std::function<void(Town&)>>> meddling = {
    {"nothing", [](Town&) {}},
    {"cancel", [](Town& town) { (void)town.cancel(); }},
    {"cancel twice",
     [](Town& town) {
         (void)town.cancel();
         town.run();
         (void)town.cancel();
     }},
    {"alter", [](Town& town) { (void)town.plan(replicas(4)); }},
    {"alter and cancel",
     [](Town& town) {
         (void)town.plan(replicas(4));
         town.run();
         (void)town.cancel();
     }},
    {"another plan",
     [](Town& town) {
         RingEdit edit;
         edit.leave = {NodeId{4}};
         (void)town.plan(edit);
     }},
};

TEST(WayOut, GivingUpWhoeverDiedInWhateverStageEndsTheMove) {
    // All scenes take a quarter of an hour under a sanitizer.
    const std::size_t one_in = std::getenv("ASHLAR_BRIEF") == nullptr ? 1 : 29;
    std::size_t scenes = 0, tried = 0, overtaken = 0;
    for (const Change& change : changes()) {
        for (int steps = 0; steps < 20; ++steps) {
            Town begun(std::max(1 + static_cast<std::uint32_t>(steps % 2), change.replicas), change.replicator,
                       change.centres);
            ASSERT_TRUE(begun.plan(change.edit)) << change.name;
            for (int i = 0; i < steps / 2; ++i) begun.step();
            if (!begun.state().move.any()) break;
            for (const NodeId dead : begun.members()) {
                for (const auto& [what, meddle] : meddling) {
                    for (const bool has_heard : {true, false}) {
                        if (scenes++ % one_in != 0) continue;
                        Town town = begun;
                        const std::string scene = std::string(change.name) + ", " + std::to_string(steps / 2) +
                                                  " steps, n" + std::to_string(dead.value) + " dies, " + what;
                        SCOPED_TRACE(scene);
                        town.die(dead, has_heard);
                        town.run();
                        meddle(town);
                        town.run();
                        // With one replica some is gone with it, and nothing more when it is given up.
                        const std::uint32_t lost = town.lost();
                        if (steps % 2 == 1) {
                            ASSERT_EQ(lost, 0u);
                        }
                        if (town.state().member(dead) == nullptr) continue;
                        if (town.state().move.any()) {
                            EXPECT_EQ(town.waits_for(), "n" + std::to_string(dead.value) + " is down");
                        }
                        RingEdit give_up;
                        give_up.dead = {dead};
                        const auto given_up = town.plan(give_up);
                        ASSERT_TRUE(given_up) << given_up.error().detail;
                        overtaken += std::ranges::any_of(town.state().move.spans, [](const port::RingSpan& span) {
                            return span.towards != port::RingSpan::wanted;
                        });
                        ASSERT_EQ(town.lost(), lost);
                        town.run();
                        EXPECT_FALSE(town.state().move.any()) << town.waits_for();
                        EXPECT_EQ(town.state().member(dead), nullptr);
                        EXPECT_EQ(town.lost(), lost);
                        ++tried;
                    }
                }
            }
        }
    }
    EXPECT_GT(tried, 500u / one_in);
    EXPECT_GT(overtaken, 100u / one_in) << "some die while their partitions change owners";
}

TEST(WayOut, ACancelledMoveLeavesWhatOthersHaveAlteredMeanwhile) {
    for (int steps = 0; steps < 5; ++steps) {
        Town town(2);
        const std::set<NodeId> before = town.members();
        ASSERT_TRUE(town.plan(changes()[0].edit));
        for (int i = 0; i < steps; ++i) town.step();
        if (!town.state().move.any()) break;
        ASSERT_TRUE(town.plan(replicas(3)));
        town.step();
        ASSERT_TRUE(town.cancel());
        const auto again = town.cancel();
        ASSERT_FALSE(again);
        EXPECT_NE(again.error().detail.find("already been cancelled"), std::string::npos) << again.error().detail;
        town.run();
        EXPECT_FALSE(town.state().move.any());
        EXPECT_EQ(town.members(), before);
        EXPECT_EQ(town.state().tables[0].replication.replicas, 3u) << "after " << steps << " steps";
    }
}

/// Of every partition, whom it says to own it.
std::vector<std::set<NodeId>> all_holders(const Town& town) {
    std::vector<std::set<NodeId>> out;
    for (std::uint32_t p = 0; p < partitions; ++p) out.push_back(town.holders(p));
    return out;
}

TEST(WayOut, AnotherReplicatorTakesOverAndGivesBack) {
    RingEdit by_datacentre, next_nodes;
    by_datacentre.replicator = "datacentre_aware";
    next_nodes.replicator = "simple";
    for (int steps = 0; steps < 8; ++steps) {
        SCOPED_TRACE(steps);
        Town town(2, "simple", 2);
        const auto before = all_holders(town);
        ASSERT_FALSE(town.plan(next_nodes)) << "it is that already";
        ASSERT_TRUE(town.plan(by_datacentre));
        EXPECT_EQ(town.state().replicator, "datacentre_aware");
        EXPECT_EQ(town.state().move.former.at(0).replicator, "simple") << "whatever the nodes are set up with by then";
        for (int i = 0; i < steps; ++i) town.step();
        if (town.state().move.any()) {
            Town cancelled = town;
            ASSERT_TRUE(cancelled.cancel());
            cancelled.run();
            EXPECT_FALSE(cancelled.state().move.any());
            EXPECT_EQ(cancelled.state().replicator, "simple");
            EXPECT_EQ(all_holders(cancelled), before);
        }
        town.run();
        ASSERT_FALSE(town.state().move.any());
        for (const std::set<NodeId>& owners : all_holders(town)) {
            std::map<std::string, int> centres;
            for (const NodeId owner : owners) ++centres[town.state().member(owner)->datacentre];
            EXPECT_EQ(centres, (std::map<std::string, int>{{"dc1", 2}, {"dc2", 2}}));
        }
        ASSERT_TRUE(town.plan(next_nodes));
        town.run();
        for (const std::set<NodeId>& owners : all_holders(town)) EXPECT_EQ(owners.size(), 2u);
    }
}

TEST(WayOut, ATableThatTheOtherReplicatorCannotPlaceIsNamed) {
    Town town(2, "datacentre_aware", 2);
    RingEdit named, next_nodes;
    named.replication = {{table, Replication{0, {{"dc1", 2}, {"dc2", 1}}}}};
    next_nodes.replicator = "simple";
    ASSERT_TRUE(town.plan(named));
    town.run();
    const auto refused = town.plan(next_nodes);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("table 't' could not be served with simple: "), std::string::npos)
        << refused.error().detail;
}

/// The dead do not come back, and what somebody altered meanwhile is no part of that plan.
TEST(WayOut, CancellingAPlanForTheDeadLeavesTables) {
    Town town(2);
    town.add_table(3);  // so the ring is the same with other replicas of the first
    town.die(NodeId{3}, true);
    RingEdit give_up;
    give_up.dead = {NodeId{3}};
    ASSERT_TRUE(town.plan(give_up));
    ASSERT_TRUE(town.plan(replicas(3)));
    EXPECT_FALSE(town.cancel());
    EXPECT_EQ(town.state().tables[0].replication.replicas, 3u);
}

TEST(WayOut, WhereOnlyATableMovesItGetsItsReplicasBack) {
    Town town(2);
    ASSERT_TRUE(town.plan(replicas(3)));
    ASSERT_TRUE(town.cancel());
    town.run();
    EXPECT_FALSE(town.state().move.any());
    EXPECT_EQ(town.state().tables[0].replication.replicas, 2u);
}

}  // namespace
}  // namespace ashlar::balance
