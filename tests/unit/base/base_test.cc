#include <gtest/gtest.h>

#include <map>

#include "base/budget.h"
#include "base/deadlines.h"
#include "base/repeats.h"
#include "base/seeded_random.h"
#include "base/slab.h"
#include "base/token_ranges.h"

namespace ashlar::base {
namespace {

struct Tenant {
    int value = 0;
    void clear() { value = 0; }
};

TEST(Slab, AnIdFindsItsOwnTenantOnly) {
    Slab<Tenant> slab;
    SlotId first = slab.take();
    slab.find(first)->value = 7;
    slab.give_back(first);
    EXPECT_EQ(slab.find(first), nullptr);
    SlotId second = slab.take();
    EXPECT_EQ(second.index, first.index) << "the slot is used again";
    EXPECT_NE(second.generation, first.generation);
    EXPECT_EQ(slab.find(second)->value, 0);
    EXPECT_EQ(slab.find(first), nullptr);
    slab.give_back(first);
    EXPECT_EQ(slab.used(), 1u) << "a stale id gives nothing back";
    EXPECT_EQ(slab.find(SlotId{}), nullptr);
    EXPECT_EQ(slab.tenant(second.index), second);
}

TEST(Budget, SharesComeBackByThemselves) {
    Budget budget(10);
    Budget::Share large = budget.take(TableId{1}, 20);
    EXPECT_TRUE(large.given()) << "alone it may be too large";
    EXPECT_FALSE(budget.take(TableId{1}, 1).given());
    large = {};
    EXPECT_EQ(budget.used(), 0u);
    Budget::Share first = budget.take(TableId{1}, 6);
    EXPECT_FALSE(budget.take(TableId{1}, 5).given());
    {
        Budget::Share second = budget.take(TableId{1}, 4);
        EXPECT_TRUE(second.given());
        Budget::Share moved = std::move(second);
        EXPECT_EQ(budget.used(), 10u);
    }
    EXPECT_EQ(budget.used(), 6u);
    first = budget.take(TableId{1}, 4);
    EXPECT_EQ(budget.used(), 4u);
}

TEST(Repeats, SaysEachProblemOnceAndAgainWhenItChangesOrLasts) {
    Repeats repeats;
    const Instant begin{1'000'000};
    EXPECT_EQ(repeats.say("n1", "is down", begin), "is down");
    for (int i = 0; i < 500; ++i) EXPECT_FALSE(repeats.say("n1", "is down", begin + milliseconds(i)));
    EXPECT_EQ(repeats.say("n2", "is down", begin), "is down") << "another topic";
    EXPECT_EQ(repeats.say("n1", "is back", begin + seconds(1)), "is back (500 related messages suppressed)");
    EXPECT_FALSE(repeats.say("n1", "is back", begin + seconds(59)));
    EXPECT_EQ(repeats.say("n1", "is back", begin + seconds(61)), "is back (1 repeat suppressed)");
    repeats.forget("n1");
    EXPECT_EQ(repeats.say("n1", "is back", begin + seconds(61)), "is back");
}

TEST(Repeats, WhoeverChoosesTheWordsGetsFewLinesAndLittleMemory) {
    Repeats repeats;
    std::size_t lines = 0;
    for (int i = 0; i < 1000; ++i) lines += repeats.say("n1", std::to_string(i), Instant{i}).has_value() ? 1 : 0;
    EXPECT_EQ(lines, Repeats::changes_max);
    for (int i = 0; i < 10'000; ++i) lines += repeats.say(std::to_string(i), "x", Instant{i}).has_value() ? 1 : 0;
    EXPECT_LE(repeats.size(), Repeats::topics_max + 1);
    EXPECT_LE(lines, Repeats::topics_max + 2 * Repeats::changes_max);
    EXPECT_TRUE(repeats.say("new", "x", Instant{seconds(61).us})) << "old topics make room";
}

TEST(Deadlines, AgreeWithASortedMap) {
    SeededRandom random(3);
    Deadlines deadlines;
    std::map<std::uint32_t, Instant> model;
    for (int i = 0; i < 20'000; ++i) {
        auto slot = static_cast<std::uint32_t>(random.below(50));
        if (random.below(3) == 0) {
            deadlines.clear(slot);
            model.erase(slot);
        } else {
            Instant when{static_cast<std::int64_t>(random.below(1000))};
            deadlines.set(slot, when);
            model[slot] = when;
        }
        ASSERT_EQ(deadlines.empty(), model.empty());
        if (model.empty()) continue;
        Instant earliest = model.begin()->second;
        for (const auto& [other, when] : model) earliest = std::min(earliest, when);
        ASSERT_EQ(deadlines.earliest(), earliest);
        EXPECT_FALSE(deadlines.take_due(Instant{earliest.us - 1}).has_value());
        if (random.below(4) != 0) continue;
        auto due = deadlines.take_due(earliest);
        ASSERT_TRUE(due.has_value());
        ASSERT_EQ(model.at(*due), earliest);
        model.erase(*due);
    }
}

TEST(SeededRandom, TheSameNumbersEverywhere) {
    SeededRandom random(1);
    // Pinned: other numbers would make every seed on record mean another run.
    EXPECT_EQ(random.next(), 0xb3f2af6d0fc710c5u);
    EXPECT_EQ(random.next(), 0x853b559647364ceau);
}

TEST(TokenRanges, AreWhatABitmapIs) {
    // The first and the last 32 tokens of the circle, so that both ends are met.
    const auto token = [](int bit) { return bit < 32 ? Token(bit) : ~Token{0} - Token(63 - bit); };
    const auto middle = TokenRange{32, ~Token{0} - 32};
    SeededRandom random(7);
    TokenRanges set;
    std::uint64_t bits = 0;
    bool middle_in = false;
    for (int step = 0; step < 20'000; ++step) {
        const int a = static_cast<int>(random.next() % 64), b = static_cast<int>(random.next() % 64);
        const TokenRange range{token(std::min(a, b)), token(std::max(a, b))};
        const bool in = random.next() % 2 == 0;
        (in ? add : take_away)(set, range);
        for (int bit = std::min(a, b); bit <= std::max(a, b); ++bit)
            bits = in ? bits | std::uint64_t{1} << bit : bits & ~(std::uint64_t{1} << bit);
        if (std::min(a, b) < 32 && std::max(a, b) >= 32) middle_in = in;
        ASSERT_TRUE(is_canonical(set));
        for (int bit = 0; bit < 64; ++bit)
            ASSERT_EQ(holds_any(set, TokenRange{token(bit), token(bit)}), (bits >> bit & 1) != 0) << step << " " << bit;
        ASSERT_EQ(holds_any(set, middle), middle_in);
        ASSERT_EQ(holds_any(set, range), in);
    }
}

TEST(TokenRanges, TwoSetsAreCombinedTokenByToken) {
    SeededRandom random(8);
    const auto some = [&random] {
        TokenRanges set;
        for (std::uint64_t left = random.next() % 6; left > 0; --left) {
            const Token first = random.next() % 64;
            add(set, TokenRange{first, std::min<Token>(first + random.next() % 9, 63)});
        }
        if (random.next() % 3 == 0) add(set, TokenRange{~Token{0} - 3, ~Token{0}});
        return set;
    };
    for (int round = 0; round < 2000; ++round) {
        const TokenRanges a = some(), b = some(), both = common(a, b), either = united(a, b), left = without(a, b);
        for (const TokenRanges& set : {both, either, left}) ASSERT_TRUE(is_canonical(set));
        for (Token bit = 0; bit < 68; ++bit) {
            const Token token = bit < 64 ? bit : ~Token{0} - (67 - bit);
            const TokenRange one{token, token};
            const bool in_a = holds_any(a, one), in_b = holds_any(b, one);
            ASSERT_EQ(holds_any(both, one), in_a && in_b) << token;
            ASSERT_EQ(holds_any(either, one), in_a || in_b) << token;
            ASSERT_EQ(holds_any(left, one), in_a && !in_b) << token;
        }
    }
}

TEST(TokenRanges, AShareIsOfTheWholeCircle) {
    EXPECT_EQ(share_milli({}), 0u);
    EXPECT_EQ(share_milli({TokenRange{5, 5}}), 1u);
    EXPECT_EQ(share_milli({TokenRange{}}), 1000u);
    EXPECT_EQ(share_milli({TokenRange{0, (Token{1} << 62) - 1}}), 250u);
}

}  // namespace
}  // namespace ashlar::base
