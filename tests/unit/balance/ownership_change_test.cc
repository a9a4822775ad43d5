// Tests the effects of a new ring on a node: which data it must fetch, and when it needs a new writer ID for vector
// clocks.
#include <gtest/gtest.h>

#include "tables/ownership_change.h"
#include "test_parts.h"

namespace ashlar::test {
namespace {

ledger::Agreed agreed_on(std::vector<std::uint64_t> nodes, std::uint64_t epoch) {
    std::vector<Member> members;
    for (std::uint64_t node : nodes) members.push_back(Member{NodeId{node}, "dc1", "rack1", 1});
    PlanRequest request;
    request.members = members;
    ledger::Agreed agreed;
    agreed.ring = *EightClaims().plan(request);
    agreed.ring.epoch.value = epoch;
    port::Table table;
    table.id = TableId{1};
    table.name = "default";
    table.replication.replicas = 2;
    agreed.tables.push_back(table);
    return agreed;
}

tables::OwnershipChange change(std::uint64_t self, const ledger::Agreed& before, const ledger::Agreed& now) {
    return tables::ownership_change(FirstMembers(), ring::Seat{NodeId{self}, "dc1"}, before, now);
}

TEST(OwnershipChange, ANewReplicaMustFetchTheDataAndNeedsANewWriterId) {
    const ledger::Agreed three = agreed_on({1, 2, 3}, 1);
    const tables::OwnershipChange gained = change(3, three, agreed_on({2, 3}, 2));
    EXPECT_EQ(gained.to_fill, (std::vector{ledger::Gap{{TableId{1}}, {TokenRange{}}}}));
    EXPECT_TRUE(gained.reads_more) << "it may have coordinated for others before";
    const tables::OwnershipChange kept = change(3, agreed_on({2, 3}, 2), agreed_on({3, 4}, 3));
    EXPECT_TRUE(kept.to_fill.empty());
    EXPECT_FALSE(kept.reads_more);
}

/// The node must keep serving reads of the other table, whose data it already holds.
TEST(OwnershipChange, RaisingOneTablesReplicaCountMakesANodeFetchOnlyThatTable) {
    ledger::Agreed before = agreed_on({1, 2, 3}, 1);
    port::Table other = before.tables.front();
    other.id = TableId{2};
    other.name = "other";
    before.tables.push_back(other);
    ledger::Agreed now = before;
    now.ring.epoch.value = 2;
    now.tables[1].replication.replicas = 3;
    now.move.former = {port::FormerRing{before.ring, {{TableId{2}, other.replication}}}};
    now.move.spans = {port::RingSpan{0, 0, port::MoveStage::stable, Epoch{2}}};
    EXPECT_EQ(change(3, before, now).to_fill, (std::vector{ledger::Gap{{TableId{2}}, {TokenRange{}}}}));
    EXPECT_TRUE(change(1, before, now).to_fill.empty());
}

TEST(OwnershipChange, ANewReplicaFetchesItsDataBeforeReadsSwitchToIt) {
    const ledger::Agreed before = agreed_on({1, 2, 3}, 1);
    ledger::Agreed moving = agreed_on({2, 3}, 2);
    moving.move.former = {port::FormerRing{before.ring, {}}};
    moving.move.spans = {port::RingSpan{0, 0, port::MoveStage::stable, Epoch{2}}};
    const tables::OwnershipChange planned = change(3, before, moving);
    EXPECT_EQ(planned.to_fill, (std::vector{ledger::Gap{{TableId{1}}, {TokenRange{}}}}));
    EXPECT_FALSE(planned.reads_more);
    ledger::Agreed switched = moving;
    switched.ring.epoch.value = 4;
    switched.move.spans = {port::RingSpan{0, 0, port::MoveStage::switched, Epoch{4}}};
    EXPECT_TRUE(change(3, moving, switched).to_fill.empty());
    EXPECT_TRUE(change(3, moving, switched).reads_more);
}

}  // namespace
}  // namespace ashlar::test
