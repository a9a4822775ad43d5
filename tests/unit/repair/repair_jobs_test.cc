// What an operator's repair job reports if the ring changes, its table is dropped or it is cancelled.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::AdminRequest in_time(TestNode& stage, port::AdminCall call) {
    return {std::move(call), stage.now.steady + seconds(10)};
}

TEST(RepairJob, AJobContinuesAcrossAChangeOfTheEpoch) {
    TestCluster cluster(3);
    TestNode& stage = cluster.at(1);
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, "key " + std::to_string(i), "value", all).ok());
    port::AdminRequest repair = in_time(stage, server::Repair{"default"});
    const port::Ticket begun = stage.ask(repair);
    cluster.run(milliseconds(1));
    const port::Ticket made = stage.ask(in_time(stage, new_table("extra")));
    cluster.run(seconds(30));
    ASSERT_TRUE(stage.take(made)->table);
    const std::uint64_t number = stage.take(begun)->job;
    for (const server::AdminJob& job : stage.modules->jobs->all()) {
        if (job.number != number) continue;
        EXPECT_EQ(job.state, server::AdminJob::State::done) << job.error.detail;
        EXPECT_EQ(job.repair.partitions_failed, 0u) << job.repair.problem;
        EXPECT_GT(job.repair.partitions_done, 0u);
    }
}

/// Starts a dry-run repair job, and makes the admin call `end` while its first partition is being compared, so that the
/// job ends early.
server::AdminJob ended_by(TestCluster& cluster, port::AdminCall end) {
    TestNode& stage = cluster.at(1);
    const port::Ticket made = stage.ask(in_time(stage, new_table("extra")));
    cluster.run(seconds(2));
    EXPECT_TRUE(stage.take(made)->table);
    cluster.hold_back("hash_response");
    port::AdminRequest verify = in_time(stage, server::Repair{"extra", {}, {}, false, true});
    const port::Ticket begun = stage.ask(verify);
    cluster.run(milliseconds(100));
    const std::uint64_t number = stage.take(begun)->job;
    if (auto* cancel = end.as<server::CancelJob>()) cancel->job = number;
    stage.ask(in_time(stage, end));
    cluster.run(seconds(1));
    cluster.let_go();
    cluster.run(seconds(10));
    for (const server::AdminJob& job : stage.modules->jobs->all())
        if (job.number == number) return job;
    return {};
}

TEST(RepairJob, ACancelledJobReportsHowFarItGot) {
    TestCluster cluster(3);
    const server::AdminJob job = ended_by(cluster, server::CancelJob{});
    EXPECT_EQ(job.state, server::AdminJob::State::cancelled);
    EXPECT_EQ(job.repair.partitions_done, 1u);
    EXPECT_GT(job.repair.partitions, 1u);
}

TEST(RepairJob, AJobReportsThatItsTableWasDropped) {
    TestCluster cluster(3);
    const server::AdminJob job = ended_by(cluster, port::DropTable{"extra"});
    EXPECT_NE(job.repair.problem.find("the table has been dropped"), std::string::npos) << job.repair.problem;
}

/// Many partitions are compared together, but the report counts each of them.
TEST(RepairJob, ADryRunOfManyTablesSendsFewRequestsAndCountsEachPartition) {
    TestCluster cluster(3);
    TestNode& stage = cluster.at(1);
    constexpr int tables = 40;
    for (int i = 0; i < tables; ++i) {
        const std::string name = "table" + std::to_string(i);
        const port::Ticket made = stage.ask(in_time(stage, new_table(name)));
        cluster.run(seconds(1));
        ASSERT_TRUE(stage.take(made)->table);
        port::Request put = TestNode::put_request("key", "value");
        put.table = name;
        put.consistency = all;
        ASSERT_TRUE(cluster.call(1, put).ok());
    }
    port::Request put = TestNode::put_request("other key", "only here");
    put.table = "table7";
    put.consistency = one;
    cluster.isolate(1);
    cluster.call(1, put);
    cluster.isolate(1, false);
    const std::uint64_t before = cluster.said("hash_request");
    port::AdminRequest verify = in_time(stage, server::Repair{"", {}, {}, false, true});
    const port::Ticket begun = stage.ask(verify);
    cluster.run(seconds(5));
    const std::uint64_t number = stage.take(begun)->job;
    for (const server::AdminJob& job : stage.modules->jobs->all()) {
        if (job.number != number) continue;
        EXPECT_EQ(job.state, server::AdminJob::State::done) << job.error.detail;
        EXPECT_EQ(job.repair.partitions, 8u * (tables + 1));
        EXPECT_EQ(job.repair.partitions_done, job.repair.partitions);
        EXPECT_GE(job.repair.partitions_equal, job.repair.partitions - 1);
    }
    EXPECT_LE(cluster.said("hash_request") - before, 2u * (tables + 3));
}

}  // namespace
}  // namespace ashlar::test
