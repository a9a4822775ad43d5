// What a start concludes from the watermarks.
#include "node/watermark.h"

#include <gtest/gtest.h>

#include "base/whole_file.h"
#include "faulty_disk.h"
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

TEST_F(Watermarks, ACopyThatTheMembersHaveOutvotedIsRefusedOnlyIfItCanBeOlderThanAPurge) {
    ASSERT_TRUE(files_.write_both(last_));
    const WallTime soon{last_.written.us + seconds(599).us}, late{last_.written.us + seconds(600).us};
    node::RememberedIdentity past;
    EXPECT_TRUE(files_.check_age(past, late, seconds(600)));
    past.is_outvoted = true;
    EXPECT_TRUE(files_.check_age(past, soon, seconds(600)));
    EXPECT_FALSE(files_.check_age(past, late, seconds(600)));
    ASSERT_TRUE(node_files_.remove("watermark"));
    EXPECT_TRUE(files_.check_age(past, late, seconds(600)));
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
