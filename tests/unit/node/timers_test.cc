// To save CPU time, a busy node does not check all of its timers in every turn of the event loop. These tests observe
// one of them: the maintenance timer, which asks the engine for work at most every 10 ms.
#include <gtest/gtest.h>

#include "test_node.h"

namespace ashlar::test {
namespace {

class DeferredTimerChecks : public testing::Test {
protected:
    /// Lets the node check its timers just before maintenance is due, and then advances the time until it is due.
    void SetUp() override {
        ASSERT_TRUE(stage.put("k", "v").ok());
        stage.pass(milliseconds(50));
        stage.step(port::Woken{});
        stage.settle();
        stage.pass(microseconds(9'800));
        stage.step(port::Woken{});
        before = stage.engine->maintains;
        stage.pass(microseconds(500));
    }
    bool were_asked() const { return stage.engine->maintains != before; }

    TestNode stage;
    std::uint32_t before = 0;
};

TEST_F(DeferredTimerChecks, TimersAreNotCheckedAfterEachReadOrSyncedWrite) {
    EXPECT_EQ(stage.get("k").value(), "v");
    EXPECT_EQ(stage.put("other", "w").item.achieved.synced, 1u);
    stage.settle();
    EXPECT_FALSE(were_asked());
}

TEST_F(DeferredTimerChecks, TimersAreCheckedEveryMillisecondWhileRequestsContinue) {
    stage.pass(microseconds(500));
    EXPECT_EQ(stage.get("k").value(), "v");
    stage.settle();
    EXPECT_TRUE(were_asked());
}

TEST_F(DeferredTimerChecks, TimersAreCheckedSoonAfterTheLastRequest) {
    EXPECT_EQ(stage.get("k").value(), "v");
    stage.settle();
    ASSERT_LE(stage.woken_at, stage.now.steady + milliseconds(20));
    stage.pass(stage.woken_at - stage.now.steady);
    stage.step(port::Woken{});
    EXPECT_TRUE(were_asked());
}

TEST_F(DeferredTimerChecks, TimersAreCheckedAtOnceAfterAnyEventOtherThanAReadOrWrite) {
    stage.step(port::LinkLost{NodeId{7}});
    stage.settle();
    EXPECT_TRUE(were_asked());
}

}  // namespace
}  // namespace ashlar::test
