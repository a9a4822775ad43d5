// Tests that one table cannot take all request slots or scan memory of a node, even while a replica hangs.
#include <gtest/gtest.h>

#include "base/budget.h"
#include "base/fair_slots.h"
#include "node/interfaces.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

constexpr TableId greedy{1}, modest{2};

TEST(FairSlots, BusyTablesConvergeOnEqualSharesOfTheSlotsAndLeaveSomeForAThirdTable) {
    constexpr std::size_t limit = 10'000;
    base::FairSlots slots;
    std::deque<TableId> in_flight;
    const auto offer = [&](TableId table) {
        if (!slots.admits(table, 1, in_flight.size(), limit)) return false;
        slots.add(table);
        in_flight.push_back(table);
        return true;
    };
    while (offer(greedy)) continue;
    EXPECT_EQ(in_flight.size(), 9000u);
    EXPECT_TRUE(slots.admits(modest, 1000, in_flight.size(), limit));
    EXPECT_FALSE(slots.admits(modest, 1001, in_flight.size(), limit));
    for (std::size_t ended = 0; ended < 10 * limit; ++ended) {
        while (offer(greedy) || offer(modest)) continue;
        slots.remove(in_flight.front());
        in_flight.pop_front();
    }
    EXPECT_NEAR(static_cast<double>(std::ranges::count(in_flight, greedy)), 4737, 50);
    EXPECT_NEAR(static_cast<double>(std::ranges::count(in_flight, modest)), 4737, 50);
    EXPECT_TRUE(slots.admits(TableId{3}, 500, in_flight.size(), limit));
}

TEST(SharedBudget, OnlyATableWithLowUsageMayExceedTheBudgetAndOnlyByAQuarter) {
    base::Budget budget(64);
    const base::Budget::Share all = budget.take(greedy, 64);
    EXPECT_FALSE(budget.take(greedy, 1).given());
    EXPECT_FALSE(budget.take(modest, 17).given());
    const base::Budget::Share little = budget.take(modest, 10);
    EXPECT_TRUE(little.given());
    EXPECT_FALSE(budget.take(TableId{3}, 7).given());
    EXPECT_TRUE(budget.take(TableId{3}, 6).given());
    EXPECT_EQ(budget.used_by(TableId{3}), 0u);
}

/// A cluster of three nodes with the tables `default` and `other`.
class TwoTables {
public:
    explicit TwoTables(const port::Limits& limits, const std::string& resolver = "dotted_version_vector")
        : cluster(ClusterOptions{3, 3, resolver, 1, limits}) {
        port::CreateTable other = new_table("other");
        const port::Ticket ticket = cluster.at(1).ask({other});
        cluster.run(seconds(1));
        EXPECT_TRUE(cluster.at(1).take(ticket).value().ok());
    }
    /// Sends a request many times, and returns the errors of those that were rejected at once.
    std::vector<Error> flood(const port::Request& request, int times, std::uint32_t node = 1) {
        std::vector<Error> errors;
        for (int i = 0; i < times; ++i) {
            const Bytes key = kit::text("key ", ++keys_);
            port::Request one = request;
            one.item.key = key;
            const auto answer = cluster.at(node).take(cluster.at(node).send(one));
            if (answer) errors.push_back(answer->failure.value().error);
        }
        return errors;
    }
    /// Whether a request to the other table succeeds long before the first timeout.
    bool other_serves(port::Request request, std::uint32_t node = 1) {
        request.table = "other";
        const port::Ticket ticket = cluster.at(node).send(request);
        cluster.run(milliseconds(200));
        const auto answer = cluster.at(node).take(ticket);
        return answer && answer->ok();
    }

    TestCluster cluster;

private:
    int keys_ = 0;
};

port::Limits hundred_slots() {
    port::Limits limits;
    limits.requests_in_flight = 100;
    return limits;
}

port::Request scan_at(Consistency level) {
    port::Request request;
    request.call = port::Call::scan;
    request.consistency = level;
    return request;
}

TEST(FairShares, ATableThatWaitsForAHungReplicaLeavesRequestSlotsForOtherTables) {
    TwoTables tables(hundred_slots());
    tables.cluster.silence(1, 3);
    port::Request stuck = TestNode::put_request("", "v");
    stuck.consistency = all;
    const std::vector<Error> errors = tables.flood(stuck, 200);
    ASSERT_EQ(errors.size(), 110u);
    EXPECT_EQ(errors.back().code, Code::overloaded);
    EXPECT_EQ(errors.back().detail,
              "table 'default' has 90 requests in flight, which is its share of the 100 that a node allows "
              "(limits.requests_in_flight); try again in a moment");
    EXPECT_TRUE(tables.other_serves(TestNode::put_request("k", "v")));
    tables.cluster.run(seconds(6));
    EXPECT_EQ(tables.flood(TestNode::put_request("", "v"), 200).size(), 110u) << "every slot was given back";
}

TEST(FairShares, AFloodedSerialTableLeavesQueueSlotsOfItsLeaderForOtherTables) {
    TwoTables tables(hundred_slots(), "serial");
    tables.cluster.hold_back("serial_vote");
    for (const std::uint32_t node : {2u, 3u}) tables.flood(TestNode::put_request("", "v"), 80, node);
    tables.cluster.run(milliseconds(20));
    const auto& waiting = tables.cluster.at(1).host->meter().counter("serial_waiting").value;
    EXPECT_EQ(waiting, 90);
    port::Request other = TestNode::put_request("k", "v");
    other.table = "other";
    tables.cluster.at(2).send(other);
    tables.cluster.run(milliseconds(20));
    EXPECT_EQ(waiting, 91);
}

TEST(FairShares, AReplicaWithASlowDiskDoesNotLetOneTableTakeAllRequestSlots) {
    TwoTables tables(hundred_slots());
    TestNode& replica = tables.cluster.at(1);
    replica.engine->needs_disk = true;
    const wire::Sender from{NodeId{2}, tables.cluster.at(2).ledger->state().life()};
    const Epoch term = replica.node->metadata().catalogue.term({0, 0});
    const auto accepted = [&](TableId table, int requests) {
        const std::size_t before = replica.works.size();
        const wire::Message read = wire::ReadRequest{{}, term, EntryKey{0, table, "k"}, false, seconds(1)};
        for (int i = 0; i < requests; ++i) replica.step(port::Heard{from, port::Channel::link, &read});
        return replica.works.size() - before;
    };
    for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(accepted(greedy, 200), 90u);
        EXPECT_EQ(accepted(modest, 5), 5u);
        replica.settle();
    }
}

TEST(FairShares, FortyHangingScansDoNotDelayTheScanOfAnotherTable) {
    TwoTables tables({});
    tables.cluster.silence(1, 3);
    EXPECT_TRUE(tables.flood(scan_at(all), 40).empty());
    EXPECT_TRUE(tables.other_serves(scan_at({})));
    port::Request short_list = scan_at({});
    short_list.limit = 10;
    EXPECT_TRUE(tables.other_serves(short_list));
}

TEST(FairShares, FreedScanMemoryGoesToTheTableThatUsesLeast) {
    port::Limits limits;
    limits.scan_bytes = 1;  // Only one scan page fits into memory at a time.
    TwoTables tables(limits);
    tables.cluster.silence(1, 3);
    port::Request stuck = scan_at(all);
    stuck.deadline = tables.cluster.at(1).now.steady + milliseconds(100);
    tables.flood(stuck, 1);
    EXPECT_EQ(tables.flood(scan_at(all), 300).size(), 300u - 256) << "each table has its own queue";
    EXPECT_TRUE(tables.other_serves(scan_at({})));
}

}  // namespace
}  // namespace ashlar::test
