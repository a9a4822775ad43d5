// Tests how a run of many seeds tells a hung seed from one that gets little CPU time.
#include "workers.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

namespace ashlar::sim {
namespace {

using Seeds = std::vector<std::uint64_t>;

TEST(HungSeeds, TimeWithoutTheProcessorDoesNotCountAgainstTheCpuLimit) {
    Batch batch;
    batch.cpu_limit_s = 1;
    const Sums sums = run_batch(batch, [](const Plan&) {
        sleep(3);
        return Verdict{};
    });
    EXPECT_EQ(sums.failed, Seeds{});
}

TEST(HungSeeds, AnEndlessLoopFailsOnlyItsOwnSeed) {
    Batch batch;
    batch.seeds = 3;
    batch.cpu_limit_s = 1;
    const Sums sums = run_batch(batch, [](const Plan& plan) {
        while (plan.seed == 2) getppid();
        return Verdict{};
    });
    EXPECT_EQ(sums.failed, Seeds{2});
}

TEST(HungSeeds, ASeedThatBlocksForEverFails) {
    Batch batch;
    batch.elapsed_limit_s = 1;
    const Sums sums = run_batch(batch, [](const Plan&) {
        pause();
        return Verdict{};
    });
    EXPECT_EQ(sums.failed, Seeds{1});
}

TEST(HungSeeds, AWorkerEndsWithItsParent) {
    const auto end_the_parent = [](const Plan&) {
        kill(getppid(), SIGTERM);
        sleep(60);
        std::fputs("the worker is still running", stderr);
        return Verdict{};
    };
    // A death test waits for every process that it has started, and the pattern requires that none printed anything.
    EXPECT_EXIT(run_batch({}, end_the_parent), testing::KilledBySignal(SIGTERM), "^$");
}

}  // namespace
}  // namespace ashlar::sim
