// Tests the report of slow requests (`ashlar slow`) on simulated clusters, where the true cause is known.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>

#include "kit/text.h"
#include "slow_stage.h"

namespace ashlar::sim {
namespace {

using Cause = wire::WaitCause;
using Workload = SlowStage::Workload;

Duration between_ms(SeededRandom& random, std::uint64_t least, std::uint64_t most) {
    return milliseconds(static_cast<std::int64_t>(least + random.below(most - least + 1)));
}

struct Diagnosis {
    std::string fault;      ///< A description of the fault and the workload.
    std::string first_row;  ///< The report's first row, or empty if no request was slow.
    bool is_right = false;
};

/// Slows one disk, link or event loop, and returns whether the report's first row names that cause and its node.
Diagnosis diagnose(std::uint64_t seed, Sabotage sabotage = Sabotage::none) {
    SlowStage stage(seed, sabotage);
    SeededRandom& random = stage.random();
    const bool is_serial = random.one_in(4);
    stage.create_table(is_serial);
    Workload workload;
    workload.clients = static_cast<std::uint32_t>(2 + random.below(6));
    workload.keys = random.one_in(4) ? 30 : 500;
    workload.write_percent = static_cast<std::uint32_t>(20 + random.below(80));
    workload.batch_percent = random.one_in(3) ? 20 : 0;
    workload.scan_percent = random.one_in(4) ? 3 : 0;
    workload.overwrites = random.one_in(3);
    if (!is_serial && random.one_in(2)) workload.level = {Level::all, 0};
    // Send some requests at the level `all`, because quorum requests may never wait for the one slow replica.
    if (!is_serial) workload.all_percent = 10;
    stage.run(workload, milliseconds(500));

    const std::size_t place = random.below(stage.size()),
                      other = (place + 1 + random.below(stage.size() - 1)) % stage.size();
    const std::string name = stage.at(place).name(), other_name = stage.at(other).name();
    const Duration by = between_ms(random, 20, 400);
    const Cause cause = std::array{Cause::disk, Cause::network, Cause::stall}[seed % 3];
    if (cause == Cause::disk) stage.at(place).slow_disk(by);
    if (cause == Cause::network) stage.network().slow(place, other, by);
    if (cause == Cause::stall) stage.stall(place, by, between_ms(random, 50, 500));
    stage.run(workload, seconds(3));
    const server::SlowReport report = stage.report();
    EXPECT_EQ(stage.trouble(), "") << "seed " << seed;

    Diagnosis out;
    out.fault =
        kit::text(wire::name_of(cause), " of ", name, cause == Cause::network ? " to " + other_name : "", " by ",
                  by.us / 1000, " ms, ", stage.size(), " nodes", is_serial ? ", serial" : "",
                  workload.level.level == Level::all ? ", level all" : "", ", ", workload.write_percent, "% writes");
    if (report.groups.empty()) return out;
    const server::SlowRow& first = report.groups.front();
    out.first_row = kit::text(first.count, " ", first.call, ": ", first.waited_for, " (", report.summary, ")");
    const bool is_placed = cause == Cause::network
                               ? std::minmax(first.node, first.from) == std::minmax(name, other_name)
                               : first.node == name;
    out.is_right = first.cause == cause && is_placed && first.table == SlowStage::table && first.client.user == "shop";
    return out;
}

/// ASHLAR_SLOW_SEEDS=300 measures the fraction of correct diagnoses on that many seeds, beginning at ASHLAR_SLOW_FIRST.
TEST(SlowRequests, TheReportsFirstRowNamesTheSlowDiskLinkOrEventLoop) {
    const char *many = std::getenv("ASHLAR_SLOW_SEEDS"), *from = std::getenv("ASHLAR_SLOW_FIRST");
    const std::uint64_t seeds = many == nullptr ? 21 : std::strtoull(many, nullptr, 10);
    const std::uint64_t first = from == nullptr ? 1 : std::strtoull(from, nullptr, 10);
    std::uint64_t right = 0;
    for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
        const Diagnosis found = diagnose(seed);
        right += found.is_right ? 1 : 0;
        if (!found.is_right)
            std::puts(kit::text("seed ", seed, ": ", found.fault, "; first row: ", found.first_row).c_str());
    }
    std::puts(kit::text("the first row was right in ", right, " of ", seeds, " seeds").c_str());
    EXPECT_GE(right * 100, seeds * 95);
}

/// Writes through n0 to all replicas, while the last machine has a slow disk.
server::SlowReport with_a_slow_replica(SlowStage& stage, Duration by = milliseconds(100),
                                       Duration timeout = seconds(5)) {
    stage.at(stage.size() - 1).slow_disk(by);
    stage.run({.clients = 2, .write_percent = 100, .level = {Level::all, 0}, .only_via = 0, .timeout = timeout},
              seconds(1));
    return stage.report();
}

std::string last_name(SlowStage& stage) {
    return stage.at(stage.size() - 1).name();
}

TEST(SlowRequests, ASlowReplicaDiskIsNotReportedAsNetworkDelay) {
    for (const Sabotage bug : {Sabotage::none, Sabotage::disk_counts_as_network}) {
        SlowStage stage(1, bug);
        stage.create_table(false);
        const server::SlowReport report = with_a_slow_replica(stage);
        ASSERT_FALSE(report.groups.empty());
        EXPECT_EQ(report.groups.front().waited_for == "disk of " + last_name(stage), bug == Sabotage::none)
            << report.summary;
    }
}

TEST(SlowRequests, ASpeculativeReadIsAttributedToTheUnresponsiveReplica) {
    for (const Sabotage bug : {Sabotage::none, Sabotage::blame_helper}) {
        SlowStage stage(2, bug);
        stage.create_table(false);
        stage.stall(1, seconds(5), milliseconds(1));
        stage.run({.write_percent = 0, .only_via = 0}, milliseconds(500));
        const server::SlowReport report = stage.report();
        ASSERT_FALSE(report.groups.empty());
        EXPECT_EQ(report.groups.front().waited_for == "unresponsive node n1", bug == Sabotage::none) << report.summary;
    }
}

bool shows_a_key(const server::SlowReport& report) {
    const auto has_key = [](const server::SlowRow& row) { return !row.key.empty(); };
    return std::ranges::any_of(report.groups, has_key) || std::ranges::any_of(report.slowest, has_key);
}

TEST(SlowRequests, KeysAreHiddenFromAUserWhoseReadPermissionWasRevoked) {
    for (const Sabotage bug : {Sabotage::none, Sabotage::show_revoked_keys}) {
        SlowStage stage(3, bug);
        stage.create_table(false, {{"readers", "ann,shop"}, {"writers", "shop"}, {"named-only", "true"}});
        with_a_slow_replica(stage);
        const port::User ann{{"ann", {}, {}}};
        EXPECT_TRUE(shows_a_key(stage.report({}, ann)));
        ASSERT_TRUE(stage.administer({port::AlterTable{SlowStage::table, {{"readers", "-ann"}}, true}}).table);
        const server::SlowReport after = stage.report({}, ann);
        ASSERT_FALSE(after.groups.empty());
        EXPECT_EQ(shows_a_key(after), bug != Sabotage::none);
    }
}

TEST(SlowRequests, AForwardedOrBatchedRequestIsCountedOnlyOnce) {
    SlowStage stage(4);
    stage.create_table(false);
    for (std::size_t place = 0; place < stage.size(); ++place) stage.at(place).slow_disk(milliseconds(50));
    stage.run({.write_percent = 100, .batch_percent = 30}, seconds(1));
    const server::SlowReport report = stage.report();
    EXPECT_EQ(report.slow, stage.sent());
    EXPECT_EQ(report.requests, stage.sent());
    for (const server::SlowRow& row : report.groups) EXPECT_EQ(row.cause, Cause::disk) << row.waited_for;
}

TEST(SlowRequests, ConcurrentWritesOfOneKeyAreReportedAsQueueingForThatKey) {
    SlowStage stage(5);
    stage.create_table(false);
    for (std::size_t from = 0; from < stage.size(); ++from)
        for (std::size_t to = 0; to < stage.size(); ++to) stage.network().slow(from, to, milliseconds(3));
    stage.run({.clients = 30, .keys = 1, .write_percent = 100, .overwrites = true, .only_via = 0}, seconds(1));
    const server::SlowReport report = stage.report();
    ASSERT_FALSE(report.groups.empty());
    EXPECT_EQ(report.groups.front().cause, Cause::queue) << report.summary;
    EXPECT_EQ(report.groups.front().key, "key-0");
}

TEST(SlowRequests, ARequestThatTimesOutNamesTheReplicaThatItWaitedFor) {
    SlowStage stage(1);
    stage.create_table(false);
    const server::SlowReport report = with_a_slow_replica(stage, seconds(10), milliseconds(200));
    ASSERT_FALSE(report.groups.empty());
    EXPECT_EQ(report.groups.front().waited_for, "unresponsive node " + last_name(stage));
    EXPECT_EQ(report.groups.front().failed, report.groups.front().count);
}

TEST(SlowRequests, ASlowLinkIsIdentifiedFromAResponseThatArrivesAfterTheReadHasEnded) {
    SlowStage stage(2);
    stage.create_table(false);
    stage.network().slow(1, 0, milliseconds(300));
    stage.run({.write_percent = 0, .only_via = 0}, milliseconds(200));
    const server::SlowReport report = stage.report();
    ASSERT_FALSE(report.groups.empty());
    EXPECT_EQ(report.groups.front().waited_for, "network from n0 to n1");
    EXPECT_LT(report.groups.front().took, milliseconds(300));
}

TEST(SlowRequests, ASlowScanIsAttributedToTheSlowDiskOfAReplica) {
    SlowStage stage(6);
    stage.create_table(false);
    stage.at(1).slow_disk(milliseconds(100));
    stage.run({.clients = 1, .scan_percent = 100, .level = {Level::all, 0}, .only_via = 0}, seconds(1));
    const server::SlowReport report = stage.report();
    ASSERT_FALSE(report.groups.empty());
    EXPECT_EQ(report.groups.front().call, "scan");
    EXPECT_EQ(report.groups.front().waited_for, "disk of n1");
}

TEST(SlowRequests, TheReportListsNodesThatDidNotRespondOrHaveRestarted) {
    SlowStage stage(7);
    stage.wait(seconds(30));
    stage.at(1).crash(Loss::nothing);
    stage.at(1).start();
    stage.wait(seconds(8));
    stage.at(2).pause(seconds(3));
    const server::SlowReport report = stage.report({.since = seconds(20)});
    EXPECT_EQ(report.restarted, std::vector<std::string>{"n1"});
    EXPECT_EQ(report.silent, std::vector<std::string>{"n2"});
}

TEST(SlowRequests, TheKeysOfADroppedTableAreNotShown) {
    SlowStage stage(1);
    stage.create_table(false);
    ASSERT_TRUE(shows_a_key(with_a_slow_replica(stage)));
    ASSERT_TRUE(stage.administer({port::DropTable{SlowStage::table}}).table);
    stage.create_table(false);
    const server::SlowReport report = stage.report();
    ASSERT_FALSE(report.groups.empty());
    EXPECT_EQ(report.groups.front().table, "");
    EXPECT_FALSE(shows_a_key(report));
    EXPECT_TRUE(stage.report({.table = SlowStage::table}).groups.empty());
}

TEST(SlowRequests, TheTablesSlowMsSettingDecidesWhichRequestsCountAsSlow) {
    SlowStage stage(1);
    stage.create_table(false, {{"slow-ms", "500"}});
    EXPECT_EQ(with_a_slow_replica(stage).slow, 0u);
    const std::uint64_t slow = with_a_slow_replica(stage, milliseconds(600)).slow;
    EXPECT_GT(slow, 0u);
    ASSERT_TRUE(stage.administer({port::AlterTable{SlowStage::table, {{"slow-ms", "0"}}, true}}).table);
    stage.at(0).jump_clock(seconds(7200));
    EXPECT_EQ(with_a_slow_replica(stage, milliseconds(600)).slow, slow);
}

}  // namespace
}  // namespace ashlar::sim
