// Tests that the background verification finds entries that an engine has lost, and stays within its limits.
#include <gtest/gtest.h>

#include "kit/text.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

class BackgroundVerification : public testing::Test {
protected:
    static constexpr TableId first_table{1};

    void begin() {
        options.limits.convergence_target = seconds(3);
        options.limits.keys_per_bucket = 16;
        cluster.emplace(options);
    }
    static Bytes name_of(int key) { return kit::text("key ", key); }
    void put_keys(int keys, std::size_t value_bytes = 10, const std::string& table = "default") {
        const Bytes value(value_bytes, 'v');
        for (int key = 0; key < keys; ++key) {
            const Bytes name = name_of(key);
            port::Request put = TestNode::put_request(name, value);
            put.table = table;
            put.consistency = all;
            ASSERT_TRUE(cluster->call(1, put).ok());
        }
    }
    /// Makes the engine of node 2 drop a key without the node's knowledge.
    void drop(int key, TableId table = first_table) {
        const Token token = kit::hash64(name_of(key));
        ASSERT_TRUE(holds(key, table));
        ASSERT_TRUE(cluster->at(2).engine->retire(Retirement{{token, token}, table, true}));
    }
    bool holds(int key, TableId table = first_table) {
        const Bytes name = name_of(key);
        return cluster->at(2).engine->get({kit::hash64(name), table, name})->state == Found::State::present;
    }
    std::int64_t count(const std::string& name) { return cluster->at(2).host->meter().value("repair_" + name); }
    /// Returns how much a counter of node 2 grows during `time`.
    std::int64_t growth(const std::string& name, Duration time) {
        const std::int64_t before = count(name);
        cluster->run(time);
        return count(name) - before;
    }
    std::size_t reported_losses() {
        return static_cast<std::size_t>(std::ranges::count_if(cluster->at(2).host->log().lines(), [](const auto& line) {
            return line.first == LogLevel::error && line.second.find("have disappeared") != std::string::npos;
        }));
    }

    ClusterOptions options;
    std::optional<TestCluster> cluster;
};

TEST_F(BackgroundVerification, FindsKeysThatTheEngineHasLostAndAntiEntropyRestoresThem) {
    options.limits.verify_interval = seconds(20);
    begin();
    put_keys(300);
    cluster->run(seconds(5));
    for (int key = 0; key < 300; key += 30) drop(key);
    cluster->run(seconds(10));
    EXPECT_FALSE(holds(0)) << "comparisons alone do not find the loss";
    cluster->run(seconds(30));
    for (int key = 0; key < 300; ++key) EXPECT_TRUE(holds(key)) << key;
    EXPECT_EQ(count("lost_keys"), 10);
    EXPECT_GT(reported_losses(), 0u);
}

TEST_F(BackgroundVerification, FindsLostKeysInEveryTable) {
    options.limits.verify_interval = seconds(15);
    begin();
    std::vector<TableId> tables{first_table};
    put_keys(20);
    for (const std::string name : {"second", "empty", "third"}) {
        port::AdminRequest request{new_table(name)};
        request.deadline = cluster->at(1).now.steady + seconds(10);
        const port::Ticket ticket = cluster->at(1).ask(request);
        cluster->run(seconds(2));
        if (name == "empty") continue;
        tables.push_back(cluster->at(1).take(ticket).value().table.value().id);
        put_keys(20, 10, name);
    }
    cluster->run(seconds(4));
    for (const TableId table : tables)
        for (int key = 0; key < 20; ++key) drop(key, table);
    cluster->run(seconds(30));
    for (const TableId table : tables)
        for (int key = 0; key < 20; ++key) EXPECT_TRUE(holds(key, table)) << table.value << ", " << key;
}

TEST_F(BackgroundVerification, ReadsAllKeysEvenlyOverTheVerifyInterval) {
    options.limits.verify_interval = seconds(20);
    begin();
    put_keys(1000);
    cluster->run(seconds(20));
    EXPECT_NEAR(static_cast<double>(growth("verified_keys", seconds(10))), 500, 60);
    EXPECT_NEAR(static_cast<double>(growth("verified_keys", seconds(20))), 1000, 60);
}

TEST_F(BackgroundVerification, StaysWithinItsLimitOfBytesPerSecond) {
    constexpr std::int64_t budget = 200'000;
    options.limits.verify_interval = seconds(1);
    options.limits.verify_bytes_per_second = budget;
    begin();
    put_keys(500, 9000);
    cluster->run(seconds(5));
    const std::int64_t bytes = growth("scanned_bytes", seconds(20));
    EXPECT_LT(bytes, 22 * budget);
    EXPECT_GT(bytes, 15 * budget);
}

TEST_F(BackgroundVerification, RunsOnlyWithinTheRepairWindow) {
    options.limits.verify_interval = seconds(2);
    options.limits.repair_window = port::DayWindow{22 * 60, 23 * 60};
    begin();
    const auto pass_hours = [this](std::int64_t hours) {
        for (const std::uint32_t node : {1u, 2u, 3u}) cluster->at(node).now.wall.us += hours * 3'600'000'000;
    };
    put_keys(50);
    EXPECT_GT(growth("verified_keys", seconds(8)), 0);
    pass_hours(2);
    EXPECT_EQ(growth("verified_keys", seconds(8)), 0);
    pass_hours(22);
    EXPECT_GT(growth("verified_keys", seconds(8)), 0);
}

/// After a restart, an engine may purge tombstones under a cutoff from before the restart, although the Merkle trees
/// still count them. That must not be reported as a loss.
TEST_F(BackgroundVerification, ReportsNoLossForExpiredOrPurgedKeys) {
    options.limits.verify_interval = seconds(10);
    begin();
    put_keys(40);
    for (int key = 0; key < 20; ++key)
        ASSERT_TRUE(cluster->call(1, TestNode::order_of(port::Call::remove, name_of(key))).ok());
    for (int key = 40; key < 80; ++key) {
        const Bytes name = name_of(key);
        port::Request put = TestNode::put_request(name, "value");
        put.item.has_ttl = true;
        put.item.ttl = seconds(key < 60 ? 3 : key - 50);
        ASSERT_TRUE(cluster->call(1, put).ok());
    }
    cluster->run(seconds(6));
    for (int key = 0; key < 20; ++key) {
        drop(key);
        drop(key + 40);
    }
    EXPECT_GT(growth("verified_keys", seconds(30)), 80);
    EXPECT_EQ(count("lost_keys"), 0);
    EXPECT_EQ(reported_losses(), 0u);
}

}  // namespace
}  // namespace ashlar::test
