// Tests how a playground's load rises and falls, and how its latencies are reported.
#include <gtest/gtest.h>

#include "bench/tally.h"
#include "output/columns.h"
#include "playground/wave.h"

namespace ashlar::cli::play {
namespace {

using Part = Wave::Part;
constexpr Wave::Size least{true, false}, between{false, false}, most{false, true};

/// Advances the load curve second by second until the phase `until` begins. Returns the highest rate on the way.
double pass(Wave& wave, double& now, Part until, Wave::Size size) {
    double highest = 0;
    for (const double end = now + 1000; wave.part() != until && now < end; ++now)
        highest = std::max(highest, wave.rate(now, size));
    EXPECT_EQ(wave.part(), until);
    return highest;
}

TEST(PlaygroundLoadCycle, TheLoadStaysHighUntilTheClusterHasGrownAndLowUntilItHasShrunk) {
    Wave wave(100, 600, 30, true, false);
    double now = 0;
    pass(wave, now, Part::high, between);
    for (const double end = now + 60; now < end; ++now) EXPECT_EQ(wave.rate(now, between), 600);
    EXPECT_EQ(wave.part(), Part::high);
    wave.rate(now, most);
    EXPECT_EQ(wave.part(), Part::falls);
    pass(wave, now, Part::low, most);
    for (const double end = now + 60; now < end; ++now) EXPECT_EQ(wave.rate(now, between), 100);
    EXPECT_EQ(wave.part(), Part::low);
    wave.rate(now, least);
    EXPECT_EQ(wave.part(), Part::over);
}

TEST(PlaygroundLoadCycle, TheLoadCycleEndsEvenIfTheClusterDoesNotScale) {
    Wave wave(100, 600, 30, true, false);
    double now = 50;
    EXPECT_EQ(pass(wave, now, Part::over, between), 600);
}

TEST(PlaygroundLoadCycle, WithoutAutoscalingTheLoadRisesAndFallsRepeatedly) {
    Wave wave(100, 600, 30, false, true);
    double now = 0;
    for (int i = 0; i < 3; ++i) {
        pass(wave, now, Part::falls, least);
        EXPECT_GT(wave.rate(now, least), 500);
        pass(wave, now, Part::rises, least);
        EXPECT_LT(wave.rate(now, least), 200);
    }
}

TEST(PlaygroundLoadCycle, WithAutoscalingEachRepeatedLoadCycleWaitsForTheClusterToScale) {
    Wave wave(100, 600, 30, true, true);
    double now = 0;
    for (int i = 0; i < 3; ++i) {
        pass(wave, now, Part::high, between);
        for (const double end = now + 60; now < end; ++now) EXPECT_EQ(wave.rate(now, between), 600);
        pass(wave, now, Part::low, most);
        pass(wave, now, Part::rises, least);
    }
}

TEST(PlaygroundLatencies, PercentilesAreAccurateToWithinThreePercent) {
    bench::Latencies some, others;
    EXPECT_EQ(some.at_most(990), 0);
    for (int i = 1; i <= 500; ++i) some.add(i * 100);
    for (int i = 501; i <= 1000; ++i) others.add(i * 100);
    some.add(others);
    EXPECT_EQ(some.count(), 1000);
    EXPECT_NEAR(static_cast<double>(some.at_most(500)), 50'000, 1500);
    EXPECT_NEAR(static_cast<double>(some.at_most(990)), 99'000, 3000);
    some.add(-5);
    some.add(std::int64_t{1} << 60);
    EXPECT_EQ(some.count(), 1002);
}

TEST(WrappedText, IsBrokenAtSpaces) {
    using Lines = std::vector<std::string>;
    EXPECT_EQ(wrapped("n4 waits: take it in", 9), (Lines{"n4 waits:", "take it", "in"}));
    EXPECT_EQ(wrapped("a verylongword b", 4), (Lines{"a", "verylongword", "b"}));
    EXPECT_EQ(wrapped("", 4), (Lines{""}));
}

}  // namespace
}  // namespace ashlar::cli::play
