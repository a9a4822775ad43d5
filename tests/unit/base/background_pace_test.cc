// Tests the throttling of background work against a model of a node whose requests get slower as that work increases.
#include "base/background_pace.h"

#include <gtest/gtest.h>

#include "random.h"

namespace ashlar::base {
namespace {

using Request = BackgroundPace::Request;
constexpr std::uint64_t mebibyte = 1 << 20;

/// Serves 2,000 requests per second, half of them writes, beside background work that never runs out.
class PacedNode {
public:
    struct Outcome {
        std::uint64_t bytes_per_second = 0;
        double disturbed_share = 0;
    };

    Outcome run(int seconds_in_all, bool has_work) {
        std::uint64_t bytes = 0, disturbed = 0, requests = 0;
        for (int ms = 0; ms < seconds_in_all * 1000; ++ms) {
            now = now + milliseconds(1);
            pace.pump(now, 0, load_milli);
            std::uint64_t in_this_ms = 0;
            for (; has_work && work_at_ <= now && in_this_ms < mebibyte; in_this_ms += step) {
                pace.worked(step);
                const Instant ready = std::max(work_at_, Instant{now.us - 1000});
                work_at_ = ready + throttle_.pause_after(ready, step, pace.pressure_milli());
            }
            bytes += in_this_ms;
            for (const Request kind : {Request::read, Request::write}) {
                if (!has_clients) break;
                const bool is_hit = random_.below(100 * one_percent_at) < in_this_ms * 1000;
                const Duration quiet = kind == Request::read ? read_time : write_time;
                pace.client(kind, is_hit ? quiet + delay : quiet);
                disturbed += is_hit ? 1 : 0;
                ++requests;
            }
        }
        return {bytes / static_cast<std::uint64_t>(seconds_in_all),
                static_cast<double>(disturbed) / static_cast<double>(std::max<std::uint64_t>(requests, 1))};
    }

    static constexpr std::uint64_t step = 16 << 10;
    BackgroundPace pace{50};
    Instant now{1'000'000};
    bool has_clients = true;
    std::uint32_t load_milli = 0;
    Duration read_time = microseconds(400), write_time = microseconds(600);
    /// The rate of background work at which 1% of the requests are delayed by `delay`.
    std::uint64_t one_percent_at = 20 * mebibyte;
    Duration delay = milliseconds(3);

private:
    Throttle throttle_;
    Instant work_at_{0};
    sim::SeededRandom random_{3};
};

TEST(BackgroundPace, WorkIsNotThrottledWithoutClients) {
    PacedNode node;
    node.run(5, false);
    EXPECT_GT(node.pace.pressure_milli(), 0u);
    node.has_clients = false;
    node.run(3, true);
    EXPECT_EQ(node.pace.pressure_milli(), 0u);
}

TEST(BackgroundPace, WorkIsThrottledUntilAboutOnePercentOfRequestsAreDelayed) {
    for (const std::uint64_t tolerated : {8 * mebibyte, 60 * mebibyte}) {
        PacedNode node;
        node.one_percent_at = tolerated;
        node.run(10, false);
        const auto outcome = node.run(600, true);
        EXPECT_LT(outcome.disturbed_share, 0.012);
        EXPECT_GT(outcome.bytes_per_second, tolerated / 2);
        EXPECT_LT(node.pace.quiet_p99(Request::read), microseconds(500)) << "the disturbed level was taken for quiet";
    }
}

TEST(BackgroundPace, WorkThatDoesNotDelayRequestsSpeedsUp) {
    PacedNode node;
    node.delay = microseconds(50);
    node.run(10, false);
    node.run(10, true);
    EXPECT_GT(node.run(5, true).bytes_per_second, 300 * mebibyte);
}

TEST(BackgroundPace, WorkKeepsItsMinimumRateHoweverMuchItDelaysRequests) {
    PacedNode node;
    node.one_percent_at = mebibyte / 50;
    node.run(10, false);
    const auto outcome = node.run(5, true);
    EXPECT_GE(outcome.bytes_per_second, Throttle::rate_at(BackgroundPace::pressure_most) * 9 / 10);
    EXPECT_LT(outcome.bytes_per_second, 3 * mebibyte);
}

TEST(BackgroundPace, WorkIsThrottledForDelayedReadsEvenIfWritesAreAlwaysSlow) {
    PacedNode node;
    node.write_time = milliseconds(20);
    node.run(10, false);
    EXPECT_LT(node.run(120, true).bytes_per_second, 3 * node.one_percent_at);
}

TEST(BackgroundPace, AdaptsItsBaselineLatencyWhenRequestsSlowDownForOtherReasons) {
    PacedNode node;
    node.run(10, false);
    node.run(10, true);
    node.read_time = node.write_time = milliseconds(2);
    EXPECT_LT(node.run(5, true).bytes_per_second, 5 * mebibyte);
    node.run(30, true);
    EXPECT_GE(node.pace.quiet_p99(Request::read), milliseconds(2));
    EXPECT_GT(node.run(30, true).bytes_per_second, node.one_percent_at / 2);
}

TEST(BackgroundPace, WorkIsThrottledAfterAStartUntilTheBaselineLatencyIsKnown) {
    PacedNode node;
    EXPECT_LT(node.run(60, true).disturbed_share, 0.015);
    EXPECT_LT(node.pace.quiet_p99(Request::read), microseconds(500));
}

TEST(BackgroundPace, AnOverloadedNodeThrottlesBackgroundWorkInProportionToItsLoad) {
    PacedNode node;
    node.load_milli = 900;
    node.run(2, true);
    EXPECT_EQ(node.pace.pressure_milli(), 900u);
}

TEST(BackgroundThrottle, ConcurrentBackgroundStepsShareOneRateLimit) {
    Throttle throttle;
    const Instant now{5'000'000};
    const std::uint64_t rate = Throttle::rate_at(300);
    EXPECT_EQ(throttle.pause_after(now, rate, 300), seconds(1));
    EXPECT_EQ(throttle.pause_after(now, rate, 300), seconds(2));
    EXPECT_EQ(throttle.pause_after(now + seconds(60), rate, 300), seconds(1)) << "a rest earns no burst";
    EXPECT_EQ(throttle.pause_after(now + seconds(60), rate, 0), Duration{0});
}

TEST(Throttle, DeliversTheGuaranteedRateUnderHeavyLoadEvenIfEachStepTakesTime) {
    BackgroundPace pace(50);
    pace.guarantee(32 << 20);
    Throttle throttle;
    Instant now = Instant{0} + seconds(1);
    for (int step = 0; step < 2560; ++step) {
        now = now + milliseconds(2);
        now = now + throttle.pause_after(now, 128 << 10, 900, pace.longest_step(128 << 10));
    }
    EXPECT_NEAR(static_cast<double>(now.us), 11e6, 5e4) << "320 MiB take ten seconds";
}

}  // namespace
}  // namespace ashlar::base
