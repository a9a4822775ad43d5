// When two coordinators both apply the same request, the two copies must count as one write. This is tested with each
// resolver, wrapped as in the kernel (see tables/deduplicating_resolver.h).
#include "cases.h"
#include "kit/entry.h"
#include "random.h"
#include "tables/deduplicating_resolver.h"
#include "values.h"

namespace ashlar::contract {
namespace {

class Duplicates : public ResolverContract {
protected:
    using Names = std::vector<std::string>;

    void SetUp() override {
        if (GetParam().merges() && !GetParam().ours())
            GTEST_SKIP() << "timestamps decide when blind puts replace each other";
    }

    /// Applies a change with the request ID `id` to the entry `held`, and returns the new entry. Like the kernel, this
    /// function does not record the ID for last-write-wins resolvers.
    Bytes made(View held, Change change, std::uint8_t id, WallTime horizon = WallTime{0}) const {
        change.request.bytes[0] = id;
        const Result<Bytes> entry = used_.update(held, change, {!GetParam().merges(), false, change.wall, horizon});
        EXPECT_TRUE(entry && used_.check(*entry));
        if (entry && !held.empty()) {
            EXPECT_EQ(joined(held, *entry), *entry);
        }
        return entry ? *entry : Bytes();
    }
    Bytes joined(View a, View b) const {
        const Result<Bytes> entry = used_.join(a, b);
        EXPECT_TRUE(entry && used_.check(*entry));
        return entry ? *entry : Bytes();
    }
    Bytes settled(View entry, WallTime forget_before = WallTime{0}) const {
        const Result<Bytes> left = used_.settle(entry, Keep{WallTime{wall_}, forget_before});
        EXPECT_TRUE(left);
        return left ? *left : Bytes();
    }
    Reading opened(View entry) const {
        Reading reading;
        EXPECT_TRUE(used_.read(entry, WallTime{wall_}, reading));
        return reading;
    }
    Names names(View entry) const {
        const Reading reading = opened(entry);
        Names out;
        for (std::size_t i = 0; i < reading.values; ++i) out.push_back(Values::name_of(reading.versions[i].value));
        std::ranges::sort(out);
        return out;
    }
    Bytes removed(View held, const Dot& dot, std::uint8_t id) const {
        return made(held, removal(dot, opened(held).context), id);
    }
    Bytes replaced(View held, View value, const Dot& dot, std::uint8_t id) const {
        return made(held, put(value, dot, opened(held).context), id);
    }

    tables::DeduplicatingResolver used_{*resolver_};
    Bytes first_ = made("", put("twice", {actor(1), 1}), 1);
    Bytes second_ = made("", put("twice", {actor(2), 1}), 1);
};

TEST_P(Duplicates, ALateDuplicateOfAWriteDoesNotBringBackAReplacedValue) {
    for (const auto& [seen, late] : {std::pair{first_, second_}, std::pair{second_, first_}}) {
        EXPECT_EQ(names(joined(removed(seen, {actor(3), 1}, 2), late)), Names{});
        const Bytes newer = replaced(seen, "newer", {actor(3), 1}, 2);
        EXPECT_EQ(names(joined(late, newer)), Names{"newer"});
        EXPECT_EQ(names(joined(late, replaced(newer, "newest", {actor(3), 2}, 3))), Names{"newest"});
    }
}

TEST_P(Duplicates, AWriteThatReplacesOneOfTwoDuplicatesReplacesBoth) {
    const Bytes both = joined(first_, second_);
    EXPECT_EQ(names(both), Names{"twice"});
    EXPECT_EQ(names(made(both, put("newer", {actor(3), 1}, opened(first_).context), 2)), Names{"newer"});
    const Bytes elsewhere = made("", put("newer", {actor(3), 1}, opened(second_).context), 2);
    EXPECT_EQ(names(joined(both, elsewhere)), Names{"newer"})
        << "both copies must be replaced, even if the coordinator held neither";
}

TEST_P(Duplicates, AReplacedValueDoesNotReturnFromADuplicateAfterItsRequestIdIsForgotten) {
    const Bytes hidden = joined(replaced(second_, "newer", {actor(3), 1}, 2), first_);
    const WallTime horizon{wall_ + 10'000'000};
    const Bytes written = made(hidden, put("newest", {actor(3), 2}, opened(hidden).context), 3, horizon);
    EXPECT_EQ(names(joined(written, first_)), Names{"newest"});
    const Bytes plain(kit::without_records(settled(hidden)));
    EXPECT_EQ(names(joined(plain, kit::without_records(first_))), Names{"newer"})
        << "settle() must turn the hidden duplicate into a tombstone";
}

TEST_P(Duplicates, ALateDuplicateOfAWriteDoesNotPreventPurgingTheRemovedKey) {
    const Bytes hidden = joined(removed(second_, {actor(3), 1}, 2), first_);
    EXPECT_FALSE(kit::has_value(settled(hidden)));
    EXPECT_EQ(settled(hidden, WallTime{wall_ + 1}), "");
}

TEST_P(Duplicates, AWriteWithAnotherIdOrValueIsNotADuplicate) {
    const Bytes gone = removed(second_, {actor(3), 1}, 2);
    EXPECT_EQ(names(joined(gone, made("", put("twice", {actor(4), 1}), 3))), Names{"twice"})
        << "a write with another request ID is not a duplicate";
    EXPECT_EQ(names(joined(gone, made("", put("other", {actor(4), 1}), 1))), Names{"other"})
        << "a write with another value is not a duplicate";
    const Bytes concurrent = made("", put("beside", {actor(4), 1}), 3);
    EXPECT_EQ(names(joined(joined(gone, first_), concurrent)), Names{"beside"});
}

TEST_P(Duplicates, ARetryReplacesALaterWriteIfItsCausalContextCoversThatWrite) {
    const Bytes other = replaced(first_, "other", {actor(3), 1}, 2);
    const Bytes again = made("", put("twice", {actor(4), 1}, opened(other).context), 1);
    EXPECT_EQ(names(joined(other, again)), Names{"twice"});
}

TEST_P(Duplicates, MergingWithDuplicatesIsCommutativeAssociativeAndIdempotent) {
    for (std::uint64_t seed = 1; seed <= rounds(5, 200); ++seed) {
        sim::SeededRandom random(seed);
        std::vector<Bytes> replicas(3), pool;
        for (std::uint64_t counter = 1; counter <= 150; ++counter) {
            const std::size_t at = random.below(3), from = random.below(3);
            Bytes& held = replicas[at];
            if (random.one_in(3) && !replicas[from].empty())
                held = held.empty() ? replicas[from] : joined(held, replicas[from]);
            // Only a few request IDs are in use at a time, so most writes are duplicated.
            const auto id = static_cast<std::uint8_t>(1 + counter / 3 + random.below(2));
            const Bytes context = held.empty() || random.one_in(4) ? Bytes() : opened(held).context;
            const WallTime horizon{random.one_in(30) ? wall_ : 0};
            held = made(held, put(std::to_string(id), {actor(at + 1), counter}, context), id, horizon);
            pool.push_back(random.one_in(4) ? settled(held) : held);
        }
        for (int round = 0; round < 100; ++round) {
            const Bytes& a = pool[random.below(pool.size())];
            const Bytes& b = pool[random.below(pool.size())];
            const Bytes& c = pool[random.below(pool.size())];
            const Bytes ab = joined(a, b);
            ASSERT_EQ(ab, joined(b, a)) << "seed " << seed;
            ASSERT_EQ(joined(a, a), a) << "seed " << seed;
            ASSERT_EQ(joined(ab, c), joined(a, joined(b, c))) << "seed " << seed;
            ASSERT_EQ(names(settled(ab)), names(ab)) << "seed " << seed;
        }
    }
}

INSTANTIATE_TEST_SUITE_P(, Duplicates, testing::ValuesIn(all_resolvers()), resolver_name);

}  // namespace
}  // namespace ashlar::contract
