// Counters: sums, retries that count once, and where a counter ends.
#include <limits>

#include "crdt_stage.h"
#include "host/plugins/earlier_resolver.h"
#include "kit/entry.h"

namespace ashlar::crdt {
namespace {

class Counters : public CrdtStage {};

TEST_F(Counters, IncrementsAddUpWhereverTheyAreMade) {
    Bytes a = apply("", 1, Steps().increment(5));
    EXPECT_EQ(value(a), "5");
    Bytes b = apply(a, 2, Steps().increment(10));
    a = apply(a, 1, Steps().increment(-7));
    EXPECT_EQ(value(a), "-2");
    EXPECT_EQ(value(b), "15");
    EXPECT_EQ(value(join(a, b)), "8");
    EXPECT_EQ(value(join(join(a, b), b)), "8") << "what comes twice counts once";
}

TEST_F(Counters, OnlyACounterAccumulatesAndReportsASum) {
    const Bytes counter = apply("", 1, Steps().increment(-5));
    for (const Bytes& entry : {counter, apply("", 1, Steps().assign("7")), apply("", 1, Steps().add("7")),
                               apply("", 1, Steps().increment(7, {"field"})), made("", change(1, "7"))}) {
        Reading reading;
        ASSERT_TRUE(resolver.read(entry, WallTime{wall_}, reading));
        const Version& shown = reading.versions.front();
        EXPECT_EQ(resolver.only_accumulates(shown), entry == counter) << shown.value_kind;
        EXPECT_EQ(resolver.reported_sum(shown), entry == counter ? std::optional<std::int64_t>(-5) : std::nullopt);
    }
}

TEST_F(Counters, OnlyRemovalsAndClearsDependOnWhatTheCoordinatorHolds) {
    const auto removes = [this](const Steps& steps) { return resolver.removes_observed(steps.bytes()); };
    EXPECT_FALSE(removes(Steps().increment(1)));
    EXPECT_FALSE(removes(Steps().add("tea")));
    EXPECT_FALSE(removes(Steps().assign("7")));
    EXPECT_TRUE(removes(Steps().add("milk").remove("tea")));
    EXPECT_TRUE(removes(Steps().clear({"field"})));
    EXPECT_FALSE(resolver.removes_observed("not an operation"));
}

TEST_F(Counters, AModuleOfAnEarlierRevisionStillReportsItsSumButIsNotTakenToAccumulate) {
    const host::EarlierResolver earlier(resolver);
    const Bytes entry = apply("", 1, Steps().increment(5));
    Reading reading;
    ASSERT_TRUE(earlier.read(entry, WallTime{wall_}, reading));
    EXPECT_EQ(earlier.reported_sum(reading.versions.front()), 5);
    EXPECT_FALSE(earlier.only_accumulates(reading.versions.front()));
}

TEST_F(Counters, ACounterKeepsItsSizeHoweverOftenItCounts) {
    Bytes entry = apply("", 1, Steps().increment(1));
    const std::size_t first = entry.size();
    for (int i = 0; i < 5000; ++i) entry = apply(entry, 1, Steps().increment(1));
    EXPECT_EQ(value(entry), "5001");
    EXPECT_LE(entry.size(), first + 16);
}

TEST_F(Counters, ANodeThatMayHaveForgottenAddsBesideWhatItHolds) {
    const Bytes one = apply("", 1, Steps().increment(5));
    const Bytes two = Steps().increment(2).bytes();
    Change blind = change(1, two);
    blind.complete_through = 0;
    // It does not hold its own earlier write; elsewhere both meet.
    const Bytes beside = made("", blind);
    EXPECT_EQ(value(join(one, beside)), "7");
    Change again = change(1, two);
    again.complete_through = 0;
    EXPECT_EQ(value(made(join(one, beside), again)), "9");
}

TEST_F(Counters, ARetriedIncrementCountsOnceAlsoAfterLaterOnes) {
    const Bytes five = Steps().increment(5).bytes();
    Change first = change(1, five);
    first.request.bytes[0] = 7;
    Bytes entry = made("", first);
    Change retry = change(1, five);
    retry.request = first.request;
    EXPECT_EQ(*resolver.update(entry, retry), entry);
    Change other = change(2, five);
    other.request = first.request;
    EXPECT_EQ(*resolver.update(entry, other), entry) << "also where the version has come to another coordinator";
    for (int i = 0; i < 30; ++i) {
        Change more = change(1, five);
        more.request.bytes[0] = 100;
        more.request.bytes[1] = static_cast<std::uint8_t>(i);
        entry = made(entry, more);
    }
    EXPECT_EQ(value(entry), "155");
    retry.dot = change(1, five).dot;
    EXPECT_EQ(*resolver.update(entry, retry), entry) << "taken into a sum, and known still";
}

TEST_F(Counters, ACounterStopsAtItsEndsAndANodesPartIsRefusedBeyondThem) {
    const Bytes a = apply("", 1, Steps().increment(INT64_MAX));
    const Bytes b = apply("", 2, Steps().increment(INT64_MAX));
    EXPECT_EQ(value(join(a, b)), "9223372036854775807");
    const Bytes more = Steps().increment(1).bytes();
    EXPECT_EQ(refusal(a, change(1, more)).code, Code::invalid_request);
    const Bytes c = apply("", 3, Steps().increment(INT64_MIN));
    EXPECT_EQ(value(c), "-9223372036854775807");
    EXPECT_EQ(value(join(join(a, b), join(c, a))), value(join(join(c, b), a)));
}

class PastCounters : public CrdtStage {
protected:
    /// Adds at a node, as the actor of this epoch; `past`: all of earlier epochs is held.
    Bytes count(View held, std::uint64_t node, std::uint32_t epoch, std::int64_t n, std::uint64_t past = 0,
                const Names& at = {}) {
        const Bytes value = Steps().increment(n, at).bytes();
        Change more = change(node, value);
        more.dot.actor.slice = epoch;
        more.past = past;
        return made(held, more);
    }
};

TEST_F(PastCounters, AYearOfNodesIsOneAmount) {
    Bytes entry;
    for (std::uint64_t node = 1; node <= 365; ++node) entry = count(entry, node, 0, 1);
    const Bytes before = entry;
    entry = count(entry, 400, 5, 1, 5);
    EXPECT_EQ(value(entry), "366");
    EXPECT_LT(entry.size(), 200u);
    EXPECT_EQ(join(before, entry), entry);
    entry = count(entry, 401, 9, 1, 9);
    EXPECT_EQ(value(entry), "367");
    EXPECT_EQ(kit::open_entry(entry)->versions.size(), 2u) << "the later sum has the earlier one in it";
}

TEST_F(PastCounters, SumsThatAreMadeAtOnceCountOnce) {
    Bytes held;
    for (std::uint64_t node = 1; node <= 3; ++node) held = count(held, node, 0, 10, 0, {"clicks"});
    held = count(held, 4, 3, 100, 0, {"clicks"});
    const Bytes same = join(count(held, 5, 7, 1, 7, {"clicks"}), count(held, 6, 7, 2, 7, {"clicks"}));
    EXPECT_EQ(value(same), R"({"counters":{"clicks":133}})");
    const Bytes other = join(count(held, 5, 7, 1, 3, {"clicks"}), count(held, 6, 7, 2, 7, {"clicks"}));
    EXPECT_EQ(value(other), R"({"counters":{"clicks":133}})") << "also where one knows of a shorter past";
}

TEST_F(PastCounters, ASumIsTakenAwayLikeAnyAmount) {
    Bytes entry = count(count("", 1, 0, 10), 2, 4, 1, 4);
    const Bytes context = context_of(entry);
    Change removal = change(3, {}, context);
    removal.remove = true;
    removal.dot.actor.slice = 4;
    const Bytes removed = made(entry, removal);
    EXPECT_TRUE(values(removed).empty());
    EXPECT_TRUE(values(join(removed, entry)).empty());
}

TEST_F(PastCounters, WhatDoesNotFitIntoOneNumberStaysApart) {
    constexpr std::int64_t most = std::numeric_limits<std::int64_t>::max();
    const Bytes held = count(count(count("", 1, 0, most), 2, 0, most), 3, 0, -most);
    const Bytes entry = count(held, 4, 4, 1, 4);
    EXPECT_EQ(kit::open_entry(entry)->context.past(), 0u);
    EXPECT_EQ(value(entry), std::to_string(most));
    EXPECT_EQ(value(join(entry, held)), std::to_string(most));
}

}  // namespace
}  // namespace ashlar::crdt
