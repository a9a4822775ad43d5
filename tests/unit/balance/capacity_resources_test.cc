// Tests that the capacity advice follows the scarcest resource, and shrinks a cluster only on positive evidence.
#include "capacity_group.h"

namespace ashlar::balance {
namespace {

using server::NodeResource;

constexpr Duration quarter_hour = seconds(900);

constexpr Duration hours(std::int64_t count) {
    return seconds(count * 3600);
}

void expect_size(const AdvisedGroup& east, AdviceState state, std::uint32_t wanted) {
    const server::CapacityAdvice found = east.advice();
    EXPECT_EQ(found.state, state) << found.sentence;
    EXPECT_EQ(found.wanted, wanted) << found.sentence;
}

/// Returns nodes whose processors are nearly idle.
AdvisedGroup idle_nodes(std::uint32_t count) {
    AdvisedGroup out(count, gigabyte);
    out.all_busy(50);
    return out;
}

void resize(AdvisedGroup& east, std::size_t count) {
    while (east.group.nodes.size() < count) east.add(gigabyte).busy_milli = east.at(1).busy_milli;
    east.group.nodes.resize(count);
}

TEST(ScarcestResource, SaturatedDisksAddNodesAlthoughTheProcessorsAreIdle) {
    AdvisedGroup east = idle_nodes(3);
    east.read(3000, 980, 980);
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 5);
    EXPECT_EQ(east.advice().resource, NodeResource::disk_reads);
    EXPECT_NE(east.advice().sentence.find("disks 100% utilised at 3000 reads/s per node"), std::string::npos)
        << east.advice().sentence;
}

TEST(ScarcestResource, AParallelDiskThatIsAlwaysActiveWithoutQueueingAddsNoNode) {
    AdvisedGroup east = idle_nodes(3);
    east.read(20'000, 1000, 60);
    EXPECT_EQ(east.most_wanted_in(hours(1)), 3u);
}

TEST(ScarcestResource, TheLimitOfAVolumeIsRememberedAcrossRingChangesUntilItIsExceeded) {
    AdvisedGroup east = idle_nodes(3);
    east.read(3000, 980, 980);
    east.pass(seconds(200));
    resize(east, 6);
    east.read(1500, 600, 0);
    east.pass(hours(2));
    expect_size(east, AdviceState::steady, 6);
    east.read(2100, 780, 0);
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 7);
    east.rules.disk_reads = 2400;
    expect_size(east, AdviceState::steady, 6);
    east.rules.disk_reads = 0;
    // The volumes have been upgraded.
    east.read(4000, 780, 0);
    east.pass(seconds(120));
    EXPECT_EQ(east.history.disk_read_limit(), 0u);
    expect_size(east, AdviceState::steady, 6);
}

TEST(ScarcestResource, ReadsThatWaitForSaturatedProcessorsDoNotSetALimit) {
    AdvisedGroup east(3);
    east.all_busy(1000);
    east.read(50, 900, 900);
    east.pass(seconds(600));
    EXPECT_EQ(east.history.disk_read_limit(), 0u);
    EXPECT_EQ(east.advice().resource, NodeResource::processor);
}

TEST(ScarcestResource, ATargetForDiskReadsAddsNodesBeforeTheDisksAreSaturated) {
    AdvisedGroup east = idle_nodes(3);
    east.rules.disk_reads = 1800;
    east.read(2100, 780, 0);
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 4);
}

TEST(ScarcestResource, IdleProcessorsAreNoEvidenceThatFewerDisksWouldSuffice) {
    AdvisedGroup east = idle_nodes(4);
    east.read(2400, 820, 0);
    east.pass(hours(3));
    expect_size(east, AdviceState::steady, 4);
    // Three disks would each serve 2,000 reads a second, and these have served more.
    east.read(1500, 670, 0);
    east.pass(hours(1));
    expect_size(east, AdviceState::ample, 3);
    east.pass(hours(48));
    expect_size(east, AdviceState::steady, 4);
    east.read(300, 200, 0);
    east.pass(hours(1));
    expect_size(east, AdviceState::ample, 3);
}

TEST(ScarcestResource, DelayedWritesToOneKeyAreExplainedAndChangeNoSize) {
    AdvisedGroup east = idle_nodes(4);
    east.resources.slowdown_percent = 100;
    east.resources.has_hot_writes = true;
    east.at(2).is_stalled_by_one_key = true;
    EXPECT_EQ(east.most_wanted_in(hours(1)), 4u);
    const std::string sentence =
        "n2 is delaying writes because compaction cannot keep up with one key: adding nodes or rebalancing would not "
        "help";
    expect(east, AdviceState::uneven, sentence);
    east.at(2).hot_key = "'cart:7' in table orders";
    expect(east, AdviceState::uneven, sentence + ". Its busiest key is 'cart:7' in table orders");
}

TEST(ScarcestResource, DelayedWritesAddNodesAndABacklogPreventsShrinking) {
    AdvisedGroup east = idle_nodes(4);
    east.resources.backlog_percent = 60;
    east.pass(hours(2));
    expect(
        east, AdviceState::steady,
        "4 nodes are kept, because a node has a compaction backlog of 60%: 5% busy, data fills 1% of the fullest disk");
    east.resources.slowdown_percent = 20;
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 7);
    EXPECT_EQ(east.advice().resource, NodeResource::compaction);
}

TEST(ScarcestResource, TheLimitOfAnEngineInMemoryCountsLikeDiskSpace) {
    AdvisedGroup east = idle_nodes(4);
    east.disk = 0;
    east.resources.memory_milli = 500;
    east.pass(hours(2));
    expect(east, AdviceState::steady, "4 nodes are enough: 5% busy, memory 50% full");
    east.resources.memory_milli = 750;
    east.pass(seconds(240));
    expect_size(east, AdviceState::lacking, 5);
    EXPECT_EQ(east.advice().resource, NodeResource::memory);
}

TEST(ScarcestResource, TheFullestDiskDecidesInBothDirections) {
    AdvisedGroup east = idle_nodes(4);
    east.at(2).data_bytes = 79 * gigabyte;
    east.pass(seconds(200));
    expect_size(east, AdviceState::lacking, 5);
    EXPECT_NE(east.advice().sentence.find("data fills 79% of the fullest disk"), std::string::npos);
    east.at(2).data_bytes = 50 * gigabyte;
    east.pass(hours(3));
    expect_size(east, AdviceState::steady, 4);
}

TEST(ScarcestResource, ADiskGetsTimeToFreeWhatItHasHandedOver) {
    AdvisedGroup east = idle_nodes(4);
    east.at(2).data_bytes = 79 * gigabyte;
    east.pass(seconds(200));
    resize(east, 5);
    EXPECT_EQ(east.most_wanted_in(seconds(1500)), 5u);
    east.pass(seconds(600));
    expect_size(east, AdviceState::no_relief, 5);
    // A disk that has been relieved, but not by enough, calls for another node.
    east.at(2).data_bytes = 75 * gigabyte;
    east.pass(seconds(60));
    expect_size(east, AdviceState::lacking, 6);
}

TEST(ScarcestResource, OtherFilesOnADiskMakeANearlyEmptyClusterGrowOnlyOnce) {
    AdvisedGroup east = idle_nodes(4);
    // The commit logs make up most of this, so a node holds no less after others have joined.
    for (server::CapacityNode& node : east.group.nodes) node.data_bytes = 3'000'000;
    east.other_files = east.disk - 3'000'001;
    east.pass(seconds(200));
    expect_size(east, AdviceState::lacking, 6);
    while (east.group.nodes.size() < 6) east.add(3'000'000).busy_milli = 50;
    EXPECT_EQ(east.most_wanted_in(hours(2)), 6u);
    expect_size(east, AdviceState::no_relief, 6);
}

TEST(ScarcestResource, DataFromJustBeforeAJoinIsNotMistakenForDataThatArrivedAfterIt) {
    AdvisedGroup east = idle_nodes(4);
    for (server::CapacityNode& node : east.group.nodes) node.data_bytes = 1'000'000;
    east.other_files = east.disk - 3'000'001;
    east.pass(seconds(200));
    for (server::CapacityNode& node : east.group.nodes) node.data_bytes = 3'000'000;
    east.pass(seconds(10));
    while (east.group.nodes.size() < 6) east.add(3'000'000).busy_milli = 50;
    EXPECT_EQ(east.most_wanted_in(hours(2)), 6u);
}

TEST(ScarcestResource, ADiskThatWasRelievedAndHasFilledUpAgainCallsForAnotherNode) {
    AdvisedGroup east = idle_nodes(4);
    const auto fill = [&east](std::uint64_t gigabytes, Duration time) {
        for (server::CapacityNode& node : east.group.nodes) node.data_bytes = gigabytes * gigabyte;
        east.pass(time);
    };
    fill(71, seconds(200));
    resize(east, 5);
    fill(57, hours(2));
    fill(72, seconds(240));
    expect_size(east, AdviceState::lacking, 6);
}

TEST(ScarcestResource, AnImpairedNodePreventsShrinking) {
    AdvisedGroup east = idle_nodes(4);
    east.pass(hours(2));
    expect_size(east, AdviceState::ample, 3);
    east.at(4).has_damaged_file = true;
    expect(east, AdviceState::blocked, "no advice: n4 has a damaged data file");
    east.at(3).is_writable = false;
    east.resources.backlog_percent = 100;
    east.pass(seconds(60));
    expect(east, AdviceState::blocked, "no advice: n3 cannot store writes; `ashlar status` shows why");
    east.at(2).is_suspect = true;
    expect(east, AdviceState::blocked, "no advice: n2 may be down");
}

TEST(ScarcestResource, ANodeThatReportsOnlyItsProcessorPreventsShrinking) {
    AdvisedGroup east = idle_nodes(5);
    east.at(2).reports_resources = false;
    east.pass(hours(2));
    expect(east, AdviceState::blocked, "no advice: n2 does not report the load of its disk: upgrade it");
    east.at(2).reports_resources = true;
    east.pass(seconds(600));
    expect_size(east, AdviceState::quiet, 5);
}

TEST(ScalingRules, AHotKeyAddsNoNodeEvenIfItIsReportedLate) {
    for (const std::uint32_t requests : {0u, 2500u}) {
        AdvisedGroup east(3);
        east.rules.requests = requests;
        east.requests = 4500;
        east.pass(seconds(600));
        east.all_busy(1000);
        east.requests = 11'000;
        EXPECT_EQ(east.most_wanted_in(seconds(120)), 3u);
        for (server::CapacityNode& node : east.group.nodes) node.hot_key = "'cart:7' in table orders";
        east.hot_milli = 600;
        EXPECT_EQ(east.most_wanted_in(hours(1)), 3u);
        EXPECT_EQ(east.advice().state, AdviceState::uneven);
        EXPECT_NE(east.advice().sentence.find("'cart:7'"), std::string::npos) << east.advice().sentence;
    }
}

TEST(ScalingRules, ASpikeOfTwoMinutesAddsNoNodeButRepeatedBurstsDo) {
    AdvisedGroup east(3, gigabyte);
    const auto burst = [&east](std::uint32_t between_milli) {
        east.all_busy(1000);
        const std::uint32_t during = east.most_wanted_in(seconds(120));
        east.all_busy(between_milli);
        return std::max(during, east.most_wanted_in(seconds(180)));
    };
    east.all_busy(595);
    east.pass(quarter_hour);
    EXPECT_EQ(burst(595), 3u);
    EXPECT_EQ(burst(500), 4u);
    east.all_busy(100);
    east.pass(quarter_hour);
    for (int i = 0; i < 12; ++i) EXPECT_EQ(burst(100), 3u) << "the average is only 46%";
}

TEST(ScalingRules, ABurstThatIsOverCountsOnlyIfAMachineCouldHaveStartedInTime) {
    for (const auto& [minutes, wanted] : {std::pair(6, 3u), std::pair(9, 5u)}) {
        AdvisedGroup east(3, gigabyte);
        east.all_busy(550);
        east.pass(quarter_hour);
        east.all_busy(1000);
        east.pass(seconds(60 * minutes));
        EXPECT_EQ(east.advice().state, AdviceState::lacking);
        east.all_busy(550);
        east.pass(seconds(120));
        EXPECT_EQ(east.advice().wanted, wanted) << east.advice().sentence;
    }
}

TEST(ScalingRules, GrowthAddsATenthAtMost) {
    for (const auto& [busy_milli, wanted] : {std::pair(720u, 13u), std::pair(1000u, 18u)}) {
        AdvisedGroup east(10, gigabyte);
        east.all_busy(busy_milli);
        EXPECT_EQ(east.most_wanted_in(hours(1)), wanted);
    }
}

TEST(ScalingRules, TheWorkOfRebalancingIsNotTakenForTraffic) {
    AdvisedGroup east(4, gigabyte);
    east.all_busy(620);
    east.pass(quarter_hour);
    resize(east, 5);
    east.group.moves = true;
    east.all_busy(1000);
    east.pass(quarter_hour);
    east.group.moves = false;
    east.all_busy(610);
    east.requests = 12'300;
    EXPECT_EQ(east.most_wanted_in(seconds(600)), 5u);
    east.pass(seconds(360));
    expect_size(east, AdviceState::lacking, 6);
}

TEST(ScalingRules, ARemovalThatHurtIsUndoneAndNotRepeatedUntilTheTrafficFalls) {
    AdvisedGroup east = idle_nodes(8);
    east.pass(hours(1));
    expect_size(east, AdviceState::ample, 6);
    resize(east, 6);
    east.all_busy(700);
    east.pass(seconds(70));
    expect_size(east, AdviceState::lacking, 8);
    resize(east, 8);
    east.all_busy(50);
    east.pass(hours(24));
    expect_size(east, AdviceState::steady, 8);
    AdvisedGroup later = east;
    later.pass(hours(25));
    expect_size(later, AdviceState::ample, 6);
    east.requests = 7000;
    east.pass(hours(1));
    expect_size(east, AdviceState::ample, 6);
}

TEST(ScalingRules, NodesAreKeptOnceTheDaysBudgetOfMovedDataIsSpent) {
    AdvisedGroup east = idle_nodes(4);
    // Each change moves a quarter of a copy, and the budget must cover the way back too.
    const auto count_removals = [](AdvisedGroup& group) {
        int out = 0;
        for (group.pass(hours(1)); out < 10 && group.advice().state == AdviceState::ample; group.pass(hours(1))) {
            resize(group, 3);
            group.pass(seconds(60));
            resize(group, 4);
            ++out;
        }
        return out;
    };
    AdvisedGroup just_started = east;
    EXPECT_EQ(count_removals(just_started), 4);
    east.pass(hours(24));
    EXPECT_EQ(count_removals(east), 5);
    east.pass(hours(17));
    expect(east, AdviceState::steady,
           "4 nodes are kept, because scaling has moved much data in the last 24 h: 5% busy, data fills 1% of the "
           "fullest disk");
    AdvisedGroup busy = east;
    busy.all_busy(700);
    busy.pass(quarter_hour);
    expect_size(busy, AdviceState::lacking, 5);
    east.pass(hours(3));
    expect_size(east, AdviceState::ample, 3);
}

TEST(ScalingRules, SlowRequestsOnDisksThatHaveJustBecomeBusyAreNoReasonAgainstMoreNodes) {
    AdvisedGroup east = idle_nodes(3);
    east.pass(hours(1));
    east.at(1).load_milli = 900;
    EXPECT_EQ(east.advice().state, AdviceState::slow);
    east.read(3000, 1000, 1000);
    east.pass(seconds(5));
    EXPECT_NE(east.advice().state, AdviceState::slow) << east.advice().sentence;
}

TEST(ScalingRules, WritesThatHaveJustBeenSlowedDownAreNoReasonAgainstMoreNodes) {
    AdvisedGroup east = idle_nodes(3);
    east.pass(hours(1));
    east.at(1).load_milli = 900;
    east.resources.slowdown_percent = 20;
    east.pass(seconds(5));
    EXPECT_NE(east.advice().state, AdviceState::slow) << east.advice().sentence;
}

TEST(ScalingRules, UnevenRacksAreFilledBeforeAnotherRoundIsAdded) {
    AdvisedGroup east(5, gigabyte);
    for (std::size_t i = 0; i < 5; ++i) east.group.nodes[i].rack = "r" + std::to_string(i / 2);
    east.all_busy(620);
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 6);
}

TEST(ScalingRules, MoreTrafficAfterARemovalIsNotBlamedOnIt) {
    AdvisedGroup east = idle_nodes(4);
    east.pass(hours(1));
    resize(east, 3);
    east.all_busy(700);
    east.requests *= 10;
    east.pass(seconds(70));
    expect_size(east, AdviceState::rising, 3);
}

TEST(ScalingRules, MachinesAreRequestedWhileANodeIsDownUnlessMostAreUnreachable) {
    AdvisedGroup east(5, gigabyte);
    east.all_busy(900);
    east.at(2).is_down = true;
    east.pass(quarter_hour);
    expect_size(east, AdviceState::blocked, 6);
    east.at(3).is_down = east.at(4).is_down = true;
    expect_size(east, AdviceState::blocked, 5);
}

TEST(ScalingRules, WithARackForEachReplicaEveryRackGainsOrLosesANode) {
    AdvisedGroup east(6, gigabyte);
    for (std::size_t i = 0; i < 6; ++i) east.group.nodes[i].rack = "r" + std::to_string(i / 2);
    east.all_busy(610);
    east.pass(quarter_hour);
    expect_size(east, AdviceState::lacking, 9);
    EXPECT_EQ(east.advice().step, 3u);
    east.all_busy(300);
    east.pass(hours(1));
    expect_size(east, AdviceState::steady, 6);
    east.all_busy(200);
    east.pass(hours(1));
    expect_size(east, AdviceState::ample, 3);
    EXPECT_EQ(east.advice().removable, (std::vector<std::string>{"n6", "n4", "n2"}));
}

}  // namespace
}  // namespace ashlar::balance
