// What a start concludes from the watermarks.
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

TEST_F(Watermarks, OnlyTheFinalOneOfTheLastRunProvesTheEngineComplete) {
    EXPECT_EQ(*check(), EngineKeeps::unproven) << "an earlier release wrote none";
    ASSERT_TRUE(files_.write_both(last_));
    EXPECT_EQ(*check(), EngineKeeps::all);
    ++state_.starts;
    EXPECT_EQ(*check(), EngineKeeps::unproven) << "an earlier release has run since";
    files_.begin(state_, *stage_.engine, last_.written);
    EXPECT_EQ(*check(), EngineKeeps::unproven);
}

TEST_F(Watermarks, OneFromBeforeACleanStopIsRefused) {
    last_.is_final = false;
    ASSERT_TRUE(files_.write_both(last_));
    state_.clean = true;
    state_.counter_used = last_.counter;
    expect_refusal("it is from before the node's last stop");
}

TEST_F(Watermarks, ACopyIsRefusedOnlyIfAMemberThatKnowsMoreCanHavePurgedSince) {
    ASSERT_TRUE(files_.write_both(last_));
    node::RememberedIdentity past;
    past.last_run = *files_.last_run(state_);
    const auto starts_after = [&](std::int64_t age) {
        return static_cast<bool>(past.check_age(last_.written + seconds(age), seconds(600)));
    };
    EXPECT_TRUE(starts_after(86'400)) << "no member knows more";
    past.evidence_age = seconds(0);
    EXPECT_TRUE(starts_after(599));
    EXPECT_FALSE(starts_after(600));
    past.evidence_age = seconds(86'400 - 299);
    EXPECT_TRUE(starts_after(86'400)) << "that member was restored too";
    past.evidence_age = seconds(86'400 - 300);
    EXPECT_FALSE(starts_after(86'400));
    ASSERT_TRUE(node_files_.remove("watermark"));
    past.last_run = *files_.last_run(state_);
    EXPECT_TRUE(starts_after(86'400));
}

TEST_F(Watermarks, AnUnansweredStartIsKept) {
    last_.unanswered = {7, WallTime{500}, 100, 200};
    ASSERT_TRUE(files_.write_both(last_));
    node::RememberedIdentity past;
    past.lease = 300;
    past.last_run = *files_.last_run(state_);
    EXPECT_EQ(past.last_run.unanswered.life, 7u);
    EXPECT_EQ(past.last_run.unanswered.ran_until, WallTime{500});
    for (const std::uint64_t lease : {100u, 200u, 300u}) EXPECT_FALSE(past.lacks_lease(lease)) << lease;
    for (const std::uint64_t lease : {101u, 199u, 301u}) EXPECT_TRUE(past.lacks_lease(lease)) << lease;
}

TEST_F(Watermarks, ADirectoryThatWasMarkedAsOutdatedIsRefusedUntilTheOperatorAcceptsIt) {
    ASSERT_TRUE(files_.write_both(last_));
    ASSERT_TRUE(files_.mark_outdated());
    expect_refusal("remove the file `watermark.outdated`");
    ASSERT_TRUE(node_files_.remove("watermark.outdated"));
    EXPECT_EQ(*check(), EngineKeeps::nothing);
}

TEST_F(Watermarks, AnIdleNodeRenewsItsOwnOnceAfterHalfOfTheGracePeriod) {
    port::Works works;
    ledger::Changes changes{*stage_.ledger, works};
    const request::DotCounters dots{changes};
    const node::UnansweredStart none;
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

TEST_F(Watermarks, AnEngineThatLacksOneWriteIsRefusedUntilTheOperatorAcceptsIt) {
    ++last_.synced;
    ASSERT_TRUE(files_.write_both(last_));
    expect_refusal("engine/ in node.data_directory is an outdated copy");
    ASSERT_TRUE(node_files_.remove("watermark"));
    EXPECT_EQ(*check(), EngineKeeps::nothing);
}

TEST_F(Watermarks, TheEngineOfAnotherNodeIsRefused) {
    last_.node.value ^= 1;
    ASSERT_TRUE(files_.write_both(last_));
    expect_refusal("belongs to node");
}

TEST_F(Watermarks, NodeMetadataThatLacksACounterAnIncarnationOrAnEpochIsRefused) {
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

TEST_F(Watermarks, ThoseOfAConvertedEngineAreIgnored) {
    last_.synced += 1000;
    last_.engine = "another";
    ASSERT_TRUE(files_.write_both(last_));
    EXPECT_EQ(*check(), EngineKeeps::unproven);
}

TEST_F(Watermarks, ADamagedOneNeverPreventsAStart) {
    ASSERT_TRUE(files_.write_both(last_));
    for (const View bytes : {View(""), View("not a watermark at all")}) {
        ASSERT_TRUE(base::write_whole_file(node_files_, "watermark", bytes));
        EXPECT_EQ(*check(), EngineKeeps::nothing);
    }
}

}  // namespace
}  // namespace ashlar::test
