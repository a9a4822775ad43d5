// Tests how a run of many seeds tells a hung seed from one that gets little CPU time.
#include "workers.h"

#include <gtest/gtest.h>
#include <unistd.h>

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

}  // namespace
}  // namespace ashlar::sim
