// Tests how `ashlar bench` draws keys, generates and checks values, and reports its results.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>

#include "bench/protocol.h"
#include "bench/report.h"
#include "bench/values.h"

namespace ashlar::cli::bench {
namespace {

std::map<std::int64_t, int> drawn(Spread spread, std::int64_t keys, int times) {
    Workload workload = *ycsb("c");
    workload.spread = spread;
    workload.keys = keys;
    Chooser chooser(workload, 7);
    std::map<std::int64_t, int> out;
    for (int i = 0; i < times; ++i) ++out[chooser.key(keys)];
    return out;
}

TEST(BenchWorkload, KeysAreDrawnAccordingToTheDistribution) {
    constexpr int times = 100'000;
    const auto uniform = drawn(Spread::uniform, 100, times);
    EXPECT_EQ(uniform.size(), 100u);
    for (const auto& [key, count] : uniform) EXPECT_NEAR(count, 1'000, 200) << key;

    // The most likely key has the probability 1 / (1 + 1/2^0.99 + ... + 1/1000^0.99) = 0.131.
    const auto latest = drawn(Spread::latest, 1'000, times);
    EXPECT_NEAR(latest.at(999), 13'100, 800) << "the newest key";
    EXPECT_NEAR(latest.at(998), 6'600, 500);
    EXPECT_GE(latest.begin()->first, 0);

    // In YCSB's Zipfian distribution, the most likely key has the probability 1 / (1 + 1/2^0.99 + ... + 1/(10^10)^0.99)
    // = 0.0378, and every key is drawn.
    for (const std::int64_t keys : {1'000, 10'000}) {
        const auto zipf = drawn(Spread::zipf, keys, 10 * times);
        EXPECT_EQ(static_cast<std::int64_t>(zipf.size()), keys);
        std::vector<int> counts;
        for (const auto& [key, count] : zipf) counts.push_back(count);
        std::ranges::sort(counts, std::greater());
        EXPECT_NEAR(counts[0], 37'800, 2'000);
        EXPECT_NEAR(counts[1], 19'000, 2'000);
    }

    int hot = 0;
    for (const auto& [key, count] : drawn(Spread::hot, 1'000, times)) hot += key < 10 ? count : 0;
    EXPECT_NEAR(hot, 90'000, 1'000);
    EXPECT_EQ(drawn(Spread::hot, 5, times).size(), 5u) << "fewer keys than hot ones";
    EXPECT_EQ(drawn(Spread::zipf, 1, times).size(), 1u);
}

TEST(BenchWorkload, AfterInsertsTheNewKeysAreDrawnAndPopularKeysStayPopular) {
    constexpr std::int64_t before = 1'000, after = 1'100;
    const auto old = drawn(Spread::zipf, before, 100'000), grown = drawn(Spread::zipf, after, 100'000);
    std::int64_t added = 0, same = 0;
    for (const auto& [key, count] : grown) added += key >= before ? 1 : 0;
    EXPECT_EQ(added, after - before);
    const auto popular = [](const auto& counts, std::int64_t key) {
        return counts.contains(key) && counts.at(key) > 300;
    };
    std::int64_t most = 0;
    for (const auto& [key, count] : old) most += popular(old, key) ? 1 : 0;
    for (const auto& [key, count] : old) same += popular(old, key) && popular(grown, key) ? 1 : 0;
    EXPECT_GE(same * 10, most * 8) << same << " of " << most;
}

TEST(BenchWorkload, OperationsAreDrawnInTheProportionsOfTheWorkload) {
    Chooser chooser(*ycsb("d"), 3);
    std::map<Step, int> steps;
    for (int i = 0; i < 100'000; ++i) ++steps[chooser.step()];
    EXPECT_EQ(steps.size(), 2u);
    EXPECT_NEAR(steps[Step::read], 95'000, 500);
    EXPECT_NEAR(steps[Step::insert], 5'000, 500);
    EXPECT_EQ(ycsb("d")->text(), "95 % read, 5 % insert; 100,000 keys, latest; values of 1,000 bytes");
    EXPECT_FALSE(ycsb("g"));
}

TEST(BenchValues, AValueWithAChangedByteOrFromAnotherKeyIsDetected) {
    const Values ours(5, 1'000), others(6, 70'000);
    std::string value;
    ours.make(17, 3, value);
    ASSERT_EQ(value.size(), 1'000u);
    EXPECT_TRUE(ours.read(17, value).is_right);
    EXPECT_EQ(ours.read(17, value).version, 3u);
    EXPECT_FALSE(ours.read(18, value).is_right) << "of another key";
    for (std::size_t i : {0u, 15u, 16u, 500u, 999u}) {
        std::string damaged = value;
        damaged[i] = static_cast<char>(damaged[i] ^ 1);
        EXPECT_FALSE(ours.read(17, damaged).is_right) << i;
    }
    EXPECT_FALSE(ours.read(17, "").is_right);
    others.make(17, 3, value);
    EXPECT_TRUE(ours.read(17, value).is_right) << "of another run, and of another size";
    EXPECT_EQ(ours.read(17, value).version, 0u);
}

TEST(BenchHistory, AValueCountsAsStaleOnlyOnceAWriteThatBeganAfterItHasSucceeded) {
    using Outcome = History::Outcome;
    History history(1);
    EXPECT_EQ(history.begin(0), 1u);
    EXPECT_EQ(history.oldest(0), 0u) << "it is under way";
    history.end(0, Outcome::written);
    EXPECT_EQ(history.oldest(0), 1u);
    EXPECT_EQ(history.begin(0), 2u);
    history.end(0, Outcome::refused);
    EXPECT_EQ(history.oldest(0), 1u);
    // Either of two concurrent writes may win, so version 3 is not stale even after version 4 is written.
    EXPECT_EQ(history.begin(0), 3u);
    EXPECT_EQ(history.begin(0), 4u);
    history.end(0, Outcome::written);
    EXPECT_EQ(history.oldest(0), 1u);
    history.end(0, Outcome::written);
    EXPECT_EQ(history.oldest(0), 3u);
    history.begin(0);
    history.end(0, Outcome::unknown);
    history.begin(0);
    history.end(0, Outcome::written);
    EXPECT_EQ(history.oldest(0), 3u) << "the fifth may still come";
}

TEST(BenchRedis, EncodesRequestsAndFindsTheEndOfEachResponse) {
    const auto redis = redis_protocol();
    EXPECT_EQ(redis->get("ab"), "*2\r\n$3\r\nGET\r\n$2\r\nab\r\n");
    EXPECT_EQ(redis->put("ab", "c", {}, {}), "*3\r\n$3\r\nSET\r\n$2\r\nab\r\n$1\r\nc\r\n");
    EXPECT_EQ(redis->size_of("$3\r"), 0u);
    EXPECT_EQ(redis->size_of("$3\r\nab"), 9u);
    EXPECT_EQ(redis->size_of("$-1\r\n+OK\r\n"), 5u);
    EXPECT_EQ(redis->size_of("+OK\r\n"), 5u);
    EXPECT_FALSE(redis->size_of("$x\r\n"));
    EXPECT_FALSE(redis->size_of(std::string(2'000, '.')));
    EXPECT_EQ(redis->read(Call::get, "$3\r\na\r\n\r\n").values, std::vector<std::string>{"a\r\n"});
    EXPECT_TRUE(redis->read(Call::get, "$-1\r\n").values.empty());
    EXPECT_EQ(redis->read(Call::put, "-OOM no memory\r\n").refusal, "OOM no memory");
    EXPECT_FALSE(redis->read(Call::put, "-OOM no memory\r\n").is_done);
}

TEST(BenchReport, TheLatencyChartHasARowForEachHistogramBucket) {
    std::vector<Second> seconds(4, Second{1'000, 0, 80, 250, 900});
    seconds[2] = {10, 0, 80, 25'000, 90'000};
    seconds[3] = {};
    const std::vector<std::string> rows = picture(seconds, 40);
    ASSERT_EQ(rows.size(), 8u);
    EXPECT_EQ(rows[0], " 30.0 ms |  . ");
    EXPECT_EQ(rows[1], " 10.0 ms |  # ");
    EXPECT_EQ(rows[4], "  300 us |..# ");
    EXPECT_EQ(rows[5], "  100 us |### ");
    EXPECT_EQ(rows[6], "   30 us |### ");
    EXPECT_NE(rows[7].find("each column is 1 s"), std::string::npos);
    EXPECT_NE(picture(seconds, 2).back().find("each column is 2 s"), std::string::npos);
    EXPECT_TRUE(picture({}, 40).empty());
}

}  // namespace
}  // namespace ashlar::cli::bench
