// Tests how a starting node uses the watermark files to detect an outdated or foreign data directory.
#include "node/watermark.h"

#include <gtest/gtest.h>

#include "base/whole_file.h"
#include "faulty_disk.h"
#include "node/watermark_writer.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

using node::EngineKeeps;

class Watermarks : public testing::Test {
protected:
    Watermarks() {
        EXPECT_TRUE(stage_.put("k", "v").ok());
        state_ = stage_.ledger->state();
        last_ = node::Watermark::of(state_, stage_.engine->applied(), 1, true, WallTime{1'000'000});
    }
    Result<EngineKeeps> check() const { return files_.check(state_, *stage_.engine); }
    void expect_refusal(View words) const {
        const auto checked = check();
        ASSERT_FALSE(checked);
        EXPECT_NE(checked.error().detail.find(words), std::string::npos) << checked.error().detail;
    }

    TestNode stage_;
    sim::FaultyDisk node_files_, engine_files_;
    node::WatermarkFiles files_{node_files_, engine_files_};
    ledger::State state_;
    node::Watermark last_;
};

TEST_F(Watermarks, TheEngineCountsAsCompleteOnlyIfTheLastCleanStopWroteTheWatermark) {
    EXPECT_EQ(*check(), EngineKeeps::unproven) << "an earlier release wrote none";
    ASSERT_TRUE(files_.write_both(last_));
    EXPECT_EQ(*check(), EngineKeeps::all);
    ++state_.starts;
    EXPECT_EQ(*check(), EngineKeeps::unproven) << "an earlier release has run since";
    files_.begin(state_, *stage_.engine, last_.written);
    EXPECT_EQ(*check(), EngineKeeps::unproven);
}

TEST_F(Watermarks, TheStartFailsIfTheWatermarkIsOlderThanTheLastCleanStop) {
    last_.is_final = false;
    ASSERT_TRUE(files_.write_both(last_));
    state_.clean = true;
    state_.counter_used = last_.counter;
    expect_refusal("it is from before the node's last stop");
}

TEST_F(Watermarks, AnOutdatedDiskIsRejectedOnlyIfTombstonesMayHaveBeenPurgedSinceItWasCopied) {
    ASSERT_TRUE(files_.write_both(last_));
    const auto starts = [&](WallTime last_contact, WallTime now) {
        const node::DiskInquiry inquiry{{7, 0, *files_.last_run(state_)}, std::nullopt, 1, seconds(600)};
        const auto note = node::encode_note({}, {state_.node, "host:1", "n1", 7, 100}, last_contact);
        const node::MemberReport report = node::decode_report(NodeId{2}, note, now);
        return node::judge_disk(inquiry, {&report, 1}).state != node::DiskVerdict::State::outdated;
    };
    const WallTime soon = last_.written + seconds(299), late = last_.written + seconds(300), running{0};
    EXPECT_TRUE(starts(running, soon));
    EXPECT_FALSE(starts(running, late));
    EXPECT_TRUE(starts(soon, late + seconds(86'400))) << "that member was restored too";
    EXPECT_FALSE(starts(late, last_.written)) << "the node's clock went back with its disk";
    ASSERT_TRUE(files_.detach_engine());
    EXPECT_FALSE(starts(late, late)) << "a conversion makes the copy no newer";
    EXPECT_EQ(*check(), EngineKeeps::unproven);
    ASSERT_TRUE(node_files_.remove("watermark"));
    EXPECT_TRUE(starts(late, late));
}

TEST_F(Watermarks, TheWatermarkRecordsWhichMembersHaveNotYetConfirmedTheLastStart) {
    last_.start = {WallTime{500}, 7, 10, 100, 200, {NodeId{2}, NodeId{3}}};
    ASSERT_TRUE(files_.write_both(last_));
    const node::LastRun run = *files_.last_run(state_);
    EXPECT_EQ(run.last_contact(NodeId{3}), WallTime{500});
    EXPECT_EQ(run.last_contact(NodeId{4}), last_.written);
    for (const std::uint64_t lease : {100u, 200u}) EXPECT_FALSE(run.start.has_skipped(7, lease)) << lease;
    for (const std::uint64_t lease : {101u, 199u}) EXPECT_TRUE(run.start.has_skipped(7, lease)) << lease;
    for (const std::uint32_t life : {6u, 10u}) EXPECT_FALSE(run.start.has_skipped(life, 150)) << life;
    EXPECT_TRUE(run.start.has_skipped(8, 100));
    ++state_.starts;
    EXPECT_EQ(files_.last_run(state_)->last_contact(NodeId{3}), WallTime{0}) << "an earlier release has run since";
}

TEST_F(Watermarks, ARollbackIsDetectedFromVersionCountersEvenIfTheLastStartWroteNoWatermark) {
    state_.counter_lease = 100;
    state_.agreed.ring.members.emplace_back().node = NodeId{state_.node.value + 1};
    const std::uint32_t life = state_.life();
    files_.begin(state_, *stage_.engine, last_.written);
    EXPECT_FALSE(files_.last_run(state_)->start.has_skipped(life, 101)) << "the node has not run since";
    ++state_.starts;
    state_.known_as = life;
    state_.counter_lease += 2 * node::lease_block;
    const node::UnconfirmedStart start = files_.last_run(state_)->start;
    EXPECT_EQ(start.ran_until, last_.written);
    EXPECT_TRUE(start.has_skipped(life, 101));
    for (const std::uint64_t announced : {std::uint64_t{100}, 100 + node::lease_block, state_.counter_lease})
        EXPECT_FALSE(start.has_skipped(life, announced)) << announced;
    state_.known_as = 0;
    EXPECT_FALSE(files_.last_run(state_)->start.has_skipped(life, 101)) << "the members answered that start";
}

TEST_F(Watermarks, InterruptedStartsDoNotMakeTheLastLeaseLookSkipped) {
    state_.counter_lease = 100;
    state_.agreed.ring.members.emplace_back().node = NodeId{state_.node.value + 1};
    const std::uint32_t life = state_.life();
    files_.begin(state_, *stage_.engine, last_.written);
    state_.counter_lease = 105;  // The node crashes before its watermark has this lease.
    state_.known_as = life;
    for (int starts = 1; starts <= 2; ++starts) {
        ++state_.incarnation;
        state_.counter_lease += node::lease_block;
        const node::UnconfirmedStart start = files_.last_run(state_)->start;
        for (const std::uint64_t announced : {101u, 105u}) EXPECT_FALSE(start.has_skipped(life, announced)) << starts;
        EXPECT_TRUE(start.has_skipped(life, 106)) << starts;
    }
}

TEST_F(Watermarks, ADirectoryThatWasMarkedAsOutdatedIsRefusedUntilTheOperatorAcceptsIt) {
    ASSERT_TRUE(files_.write_both(last_));
    ASSERT_TRUE(files_.mark_outdated());
    expect_refusal("remove the file `watermark.outdated`");
    ASSERT_TRUE(node_files_.remove("watermark.outdated"));
    EXPECT_EQ(*check(), EngineKeeps::nothing);
    ASSERT_TRUE(files_.mark_outdated()) << "the members can reject the directory again before it has a new watermark";
    expect_refusal("remove the file `watermark.outdated`");
}

TEST_F(Watermarks, TheMarkHoldsAfterAnEngineConversionButNotForANewIdentity) {
    ASSERT_TRUE(files_.write_both(last_));
    ASSERT_TRUE(files_.detach_engine());
    ASSERT_TRUE(files_.mark_outdated());
    expect_refusal("stop all nodes, remove the file `watermark.outdated`");
    ++state_.node.value;
    EXPECT_TRUE(check());
}

TEST_F(Watermarks, AnIdleNodeRewritesItsWatermarkOnceAfterHalfOfTheTombstoneGracePeriod) {
    port::Works works;
    ledger::Changes changes{*stage_.ledger, works};
    const request::DotCounters dots{changes};
    const node::UnconfirmedStart none;
    node::WatermarkWriter writer(&files_, changes, *stage_.engine, dots, none, works, stage_.host->log());
    const auto written_after = [&](std::int64_t elapsed) {
        const port::Turn turn{Now{Instant{seconds(elapsed).us}, WallTime{seconds(elapsed).us}}, stage_};
        writer.pump(turn, seconds(600));
        while (!stage_.works.empty()) works.done(turn, stage_.run_oldest());
        return files_.last_run(state_)->until.us / seconds(1).us;
    };
    EXPECT_EQ(written_after(1), 0);
    EXPECT_EQ(written_after(300), 0);
    EXPECT_EQ(written_after(301), 301);
    EXPECT_EQ(written_after(5000), 301);
}

TEST_F(Watermarks, AnEngineBehindTheWatermarkIsRefusedUntilTheOperatorRemovesTheWatermark) {
    ++last_.synced;
    ASSERT_TRUE(files_.write_both(last_));
    expect_refusal("engine/ in node.data_directory is an outdated copy");
    ASSERT_TRUE(node_files_.remove("watermark"));
    EXPECT_EQ(*check(), EngineKeeps::nothing);
}

TEST_F(Watermarks, AnEngineDirectoryThatBelongsToAnotherNodeIsRefused) {
    last_.node.value ^= 1;
    ASSERT_TRUE(files_.write_both(last_));
    expect_refusal("belongs to node");
}

TEST_F(Watermarks, NodeMetadataThatIsOlderThanTheWatermarkIsRefused) {
    node::Watermark counter = last_, life = last_, epoch = last_;
    counter.counter = state_.counter_lease + 1;
    ++life.life;
    ++epoch.epoch.value;
    for (const node::Watermark& ahead : {counter, life, epoch}) {
        ASSERT_TRUE(files_.write_both(ahead));
        ASSERT_TRUE(files_.write(last_));
        expect_refusal("`ledger` in node.data_directory) is an outdated copy");
    }
}

TEST_F(Watermarks, WatermarksFromADifferentKindOfEngineAreIgnored) {
    last_.synced += 1000;
    last_.engine = "another";
    ASSERT_TRUE(files_.write_both(last_));
    EXPECT_EQ(*check(), EngineKeeps::unproven);
}

TEST_F(Watermarks, ADamagedWatermarkFileDoesNotPreventAStart) {
    ASSERT_TRUE(files_.write_both(last_));
    for (const View bytes : {View(""), View("not a watermark at all")}) {
        ASSERT_TRUE(base::write_whole_file(node_files_, "watermark", bytes));
        EXPECT_EQ(*check(), EngineKeeps::nothing);
    }
}

}  // namespace
}  // namespace ashlar::test
