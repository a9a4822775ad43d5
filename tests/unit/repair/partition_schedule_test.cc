// The order of anti-entropy comparisons and the time since the last verification, for groups of partitions and for
// partitions that are compared on their own.
#include "repair/scheduler/partition_schedule.h"

#include <gtest/gtest.h>

namespace ashlar::repair {
namespace {

using Place = PartitionSchedule::Place;
using Next = PartitionSchedule::Next;

constexpr TableId table{7}, other_table{9};
constexpr Duration interval = seconds(20);
constexpr Instant start{1'000'000};
Instant after(std::int64_t s) {
    return start + seconds(s);
}

/// Builds partitions that begin at these tokens. Those with the same replicas form one group, which spans all tables.
PartitionGroups groups_of(const std::vector<std::pair<Token, std::vector<NodeId>>>& partitions,
                          const std::vector<TableId>& tables = {table, other_table}) {
    PartitionGroups out;
    auto ring = std::make_shared<Ring>();
    out.replications.emplace_back().tables = tables;
    for (const TableId one : tables) out.by_table[one] = 0;
    for (const auto& [first, owners] : partitions) {
        const auto partition = static_cast<std::uint32_t>(ring->claims.size());
        ring->claims.push_back(Claim{first, owners.front()});
        auto group = std::ranges::find(out.groups, owners, &PartitionGroup::owners);
        if (group == out.groups.end()) {
            group = out.groups.insert(group, PartitionGroup{});
            group->owners = owners;
        }
        group->partitions.push_back(partition);
        out.replications[0].at.push_back(static_cast<std::uint32_t>(group - out.groups.begin()));
    }
    out.ring = ring;
    return out;
}

const std::vector<NodeId> us{NodeId{1}, NodeId{2}}, them{NodeId{1}, NodeId{3}};

/// Returns a schedule with two groups. The first has the tokens [0, 99] and [200, ...), and the second [100, 199].
PartitionSchedule two() {
    PartitionSchedule schedule;
    schedule.follow(groups_of({{0, us}, {100, them}, {200, us}}), start);
    return schedule;
}

bool always(const Comparison&) {
    return true;
}

Next group(std::uint32_t index) {
    return Next{index, {}};
}
Next alone(Token first) {
    return Next{PartitionGroups::none, {table, first}};
}

TEST(PartitionSchedule, TheGroupThatWasVerifiedLongestAgoIsComparedNext) {
    PartitionSchedule schedule = two();
    EXPECT_FALSE(schedule.next(after(19), interval, false, always));
    schedule.proven(0, after(10), Epoch{1}, {}, after(10));
    EXPECT_EQ(schedule.next(after(40), interval, false, always), group(1));
    schedule.proven(1, after(40), Epoch{1}, {}, after(40));
    EXPECT_EQ(schedule.next(after(60), interval, false, always), group(0));
    EXPECT_EQ(schedule.oldest(after(60)), seconds(50));
}

TEST(PartitionSchedule, NoPartitionIsScheduledIndividuallyWhileAHundredTablesAreInSync) {
    std::vector<TableId> tables;
    for (std::uint32_t id = 1; id <= 100; ++id) tables.push_back(TableId{id});
    PartitionSchedule schedule;
    schedule.follow(groups_of({{0, us}, {100, them}, {200, us}}, tables), start);
    EXPECT_EQ(schedule.groups().size(), 2u);
    EXPECT_TRUE(schedule.apart().empty());
    Convergence told;
    schedule.report_convergence(told, after(5));
    EXPECT_EQ(told.tables.size(), 100u);
    EXPECT_EQ(told.tables[99].partitions, 3u);
}

TEST(PartitionSchedule, ADifferingPartitionIsDueAtOnceAndLaterRejoinsItsGroup) {
    PartitionSchedule schedule = two();
    GroupCells differing;
    differing.add(table, 1);  // This is the partition that begins at token 200.
    schedule.set_apart(0, differing, true);
    schedule.proven(0, after(10), Epoch{1}, differing, after(10));
    ASSERT_EQ(schedule.apart().size(), 1u);
    EXPECT_EQ(schedule.next(after(11), interval, false, always), alone(200));
    EXPECT_EQ(schedule.oldest(after(11)), seconds(11)) << "it was not proven with the others";
    PartitionState& state = *schedule.find(Place{table, 200});
    PartitionSchedule::equal(state, after(11));
    state.differs = false;
    EXPECT_FALSE(schedule.next(after(12), interval, false, always));
    schedule.proven(0, after(30), Epoch{1}, {}, after(30));
    EXPECT_TRUE(schedule.apart().empty());
}

/// A comparison that left a partition out says nothing about that partition.
TEST(PartitionSchedule, APartitionLeftOutOfAComparisonKeepsItsLastVerificationTime) {
    PartitionSchedule schedule = two();
    GroupCells written;
    written.add(other_table, 0);
    schedule.proven(0, after(10), Epoch{1}, written, after(10));
    schedule.proven(0, after(30), Epoch{1}, written, after(30));
    EXPECT_EQ(schedule.state_of({other_table, 0})->equal_at, start);
    EXPECT_EQ(schedule.state_of({table, 0})->equal_at, after(30));
    EXPECT_FALSE(schedule.state_of({other_table, 0})->proven);
}

TEST(PartitionSchedule, PriorityRepairsGoFirstAndAlsoRunOutsideTheRepairWindow) {
    PartitionSchedule schedule = two();
    schedule.prioritise(table, {150, 150}, after(1));
    EXPECT_EQ(schedule.next(after(1), interval, true, always), alone(100));
    EXPECT_EQ(schedule.next(after(30), interval, false, always), alone(100));
    schedule.find(Place{table, 100})->prioritised = false;
    EXPECT_FALSE(schedule.next(after(30), interval, true, always));
    schedule.prioritise(TableId{}, {150, 150}, after(30));
    EXPECT_EQ(schedule.next(after(31), interval, true, always), group(1));
}

TEST(PartitionSchedule, VerifyingAGroupDoesNotCancelThePriorityRepairOfOneOfItsPartitions) {
    PartitionSchedule schedule = two();
    schedule.prioritise(table, {0, 0}, after(1));
    schedule.proven(0, after(5), Epoch{1}, {}, after(5));
    EXPECT_EQ(schedule.next(after(6), interval, true, always), alone(0));
}

TEST(PartitionSchedule, APriorityRepairIsNotStarvedWhileOtherReplicasKeepVerifyingItsPartition) {
    PartitionSchedule schedule = two();
    schedule.prioritise(table, {0, 199}, after(1));
    int begun = 0;
    for (int second = 2; second < 40; ++second) {
        PartitionSchedule::equal(*schedule.find(Place{table, 100}), after(second));
        const auto next = schedule.next(after(second), interval, true, always);
        ASSERT_TRUE(next);
        if (next->place.second == 100) ++begun;
        schedule.find(next->place)->not_before = after(second + 1);
    }
    EXPECT_GE(begun, 15);
}

TEST(PartitionSchedule, DuePartitionsRunOldestFirstAndAPriorityRepairJumpsTheQueue) {
    constexpr Token count = 300;
    std::vector<std::pair<Token, std::vector<NodeId>>> all;
    for (Token token = 0; token < count; ++token) all.emplace_back(token, us);
    PartitionSchedule schedule;
    schedule.follow(groups_of(all), start);
    for (Token token = 0; token < count; ++token)
        PartitionSchedule::equal(*schedule.set_apart(Place{table, token}),
                                 after(static_cast<std::int64_t>(count - token)));
    schedule.groups()[0].running = true;
    std::vector<Token> order;
    for (int round = 0; round < 200; ++round) {
        if (round == 10) schedule.prioritise(table, {7, 7}, after(1000));
        const auto next = schedule.next(after(1000), interval, false, always);
        ASSERT_TRUE(next);
        order.push_back(next->place.second);
        schedule.find(next->place)->running = true;
    }
    std::vector<Token> wanted;
    for (Token token = count; wanted.size() < 200; --token) {
        if (wanted.size() == 10) wanted.push_back(7);
        wanted.push_back(token - 1);
    }
    EXPECT_EQ(order, wanted);
}

TEST(PartitionSchedule, RunningAndPostponedComparisonsAreSkipped) {
    PartitionSchedule schedule = two();
    schedule.groups()[0].running = true;
    schedule.groups()[1].not_before = after(50);
    EXPECT_FALSE(schedule.next(after(49), interval, false, always));
    EXPECT_EQ(schedule.next(after(50), interval, false, always), group(1));
    EXPECT_FALSE(schedule.next(after(50), interval, false, [](const Comparison&) { return false; }));
}

/// The interval of 8 hours is that of a convergence target of one day.
TEST(PartitionSchedule, AFailedPriorityRepairIsRetriedWithABackoffFromSecondsToMinutes) {
    constexpr Duration hours = seconds(8 * 3600);
    PartitionSchedule schedule = two();
    PartitionState& state = *schedule.set_apart(Place{table, 0});
    PartitionSchedule::failed(state, after(1), hours, true, seconds(2));
    EXPECT_EQ(state.not_before, after(1) + hours);
    schedule.prioritise(table, {0, 0}, after(5));
    EXPECT_LE(state.not_before, after(6));
    std::int64_t now = 10;
    int tries = 0;
    for (; now < 3600; now = (state.not_before - start).us / 1'000'000, ++tries) {
        EXPECT_EQ(schedule.next(after(now), hours, true, always), alone(0));
        PartitionSchedule::failed(state, after(now), hours, true, seconds(2));
        EXPECT_LE(state.not_before, after(now + (tries == 0 ? 5 : 300)));
    }
    EXPECT_LT(tries, 25);
}

TEST(PartitionSchedule, APriorityRepairThatFailedOnADownReplicaIsRetriedWhenThatReplicaReturns) {
    constexpr Duration hours = seconds(8 * 3600);
    PartitionSchedule schedule = two();
    schedule.prioritise(table, {0, 0}, after(1));
    PartitionSchedule::failed(*schedule.find(Place{table, 0}), after(2), hours, false, seconds(2));
    EXPECT_FALSE(schedule.has_priority_work(after(1000)));
    schedule.returned({NodeId{3}}, after(1000));
    EXPECT_FALSE(schedule.next(after(1000), hours, false, always));
    schedule.returned({NodeId{2}}, after(1000));
    EXPECT_TRUE(schedule.has_priority_work(after(1000)));
    EXPECT_EQ(schedule.next(after(1000), hours, false, always), alone(0));
    schedule.find(Place{table, 0})->running = true;
    EXPECT_FALSE(schedule.next(after(1000), hours, false, always));
}

TEST(PartitionSchedule, ARingChangeKeepsTheVerificationTimesOfUnchangedPartitions) {
    PartitionSchedule schedule = two();
    schedule.proven(0, after(10), Epoch{1}, {}, after(10));
    schedule.proven(1, after(15), Epoch{1}, {}, after(15));
    schedule.set_apart(Place{table, 100});
    schedule.set_apart(Place{table, 200});
    schedule.follow(groups_of({{0, us}, {100, them}, {200, them}, {300, us}}), after(30));
    EXPECT_EQ(schedule.state_of({table, 0})->equal_at, after(10)) << "[300, ...) is new, and as old at most";
    EXPECT_FALSE(schedule.state_of({table, 0})->proven) << "of which nothing is proven";
    EXPECT_EQ(schedule.state_of({table, 100})->equal_at, after(15));
    EXPECT_TRUE(schedule.state_of({table, 100})->proven);
    EXPECT_EQ(schedule.find(Place{table, 200}), nullptr) << "it ends elsewhere now";
    EXPECT_FALSE(schedule.state_of({table, 250}));
}

TEST(PartitionSchedule, ANewReplicaMakesAPartitionUnverified) {
    PartitionSchedule schedule = two();
    schedule.proven(1, after(10), Epoch{1}, {}, after(10));
    schedule.set_apart(Place{table, 100});
    schedule.follow(groups_of({{0, us}, {100, {NodeId{1}, NodeId{4}}}, {200, us}}), after(30));
    EXPECT_FALSE(schedule.find(Place{table, 100})->proven);
    EXPECT_FALSE(schedule.state_of({other_table, 100})->proven);
}

TEST(PartitionSchedule, ReportsConvergenceForEachTable) {
    PartitionSchedule schedule = two();
    GroupCells written;
    written.add(table, 0);
    schedule.proven(0, after(10), Epoch{1}, written, after(10));
    schedule.find(Place{table, 0})->waiting_tombstones = 4;
    Convergence told;
    schedule.report_convergence(told, after(30));
    ASSERT_EQ(told.tables.size(), 2u);
    EXPECT_EQ(told.tables[0].partitions, 3u);
    EXPECT_EQ(told.tables[0].never_proven, 2u);
    EXPECT_EQ(told.tables[1].never_proven, 1u);
    EXPECT_EQ(told.tables[0].waiting_tombstones, 4u);
    EXPECT_EQ(told.oldest, seconds(30));
}

}  // namespace
}  // namespace ashlar::repair
