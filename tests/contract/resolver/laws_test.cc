// The laws of a join, and that no version is lost or comes back, on generated histories.
#include <optional>

#include "cases.h"
#include "history.h"
#include "kit/entry.h"

namespace ashlar::contract {
namespace {

class Laws : public ResolverContract {
protected:
    History history(std::uint64_t seed, int replicas) const {
        return {*resolver_, GetParam().descriptor->capabilities, GetParam().shows, seed, replicas};
    }
};

TEST_P(Laws, ReadersSeeExactlyWhatNothingReplaced) {
    for (std::uint64_t seed = 1; seed <= rounds(60, 3000); ++seed) {
        History history = this->history(seed, 4);
        for (int i = 0; i < 150 && history.complaint().empty(); ++i) history.step();
        EXPECT_GT(history.writes(), 10u);
        EXPECT_TRUE(history.converge()) << "seed " << seed;
        ASSERT_EQ(history.complaint(), "") << "seed " << seed;
    }
}

/// The kernel tells from a reading what a writer has seen, so what is kept must stand there though nobody is shown it.
TEST_P(Laws, ReadingsNameWhatIsKeptAndNotShown) {
    constexpr const char* rule =
        "list it after the values as `removed`, without its value and request ID (see Readers, at the end of "
        "ashlar/conflict_resolver.h)";
    for (std::uint64_t seed = 1; seed <= rounds(20, 500); ++seed) {
        History history = this->history(seed, 3);
        for (int i = 0; i < 60; ++i) history.step();
        for (const Bytes& entry : history.pool()) {
            const Reading reading = read(entry);
            const std::optional<kit::EntryParts> parts = kit::open_entry(entry);
            ASSERT_TRUE(parts);
            for (const kit::StoredVersion& kept : parts->versions) {
                const auto told = std::ranges::find(reading.versions, kept.dot, &Version::dot);
                const auto is_same_write = [&kept](const Version& other) {
                    return kept.request.given() && other.request == kept.request && other.value == kept.value;
                };
                if (told == reading.versions.end()) {
                    ASSERT_TRUE(std::ranges::any_of(reading.versions, is_same_write))
                        << "read() omits a version that the entry stores: " << rule;
                } else if (told - reading.versions.begin() >= static_cast<std::ptrdiff_t>(reading.values)) {
                    ASSERT_NE(told->kind, VersionKind::value) << "a hidden version is marked as a value: " << rule;
                    ASSERT_TRUE(told->value.empty()) << "a hidden version still has its value: " << rule;
                    ASSERT_TRUE(kept.kind != VersionKind::value || !told->request.given())
                        << "a hidden version still has its request ID: " << rule;
                }
            }
        }
    }
}

TEST_P(Laws, JoinIsCommutativeAssociativeAndIdempotent) {
    for (std::uint64_t seed = 1; seed <= rounds(30, 1000); ++seed) {
        History history = this->history(seed, 4);
        for (int i = 0; i < 100; ++i) history.step();
        sim::SeededRandom random(seed);
        const std::vector<Bytes>& pool = history.pool();
        ASSERT_FALSE(pool.empty());
        for (int i = 0; i < 100; ++i) {
            const Bytes &a = pool[random.below(pool.size())], &b = pool[random.below(pool.size())],
                        &c = pool[random.below(pool.size())];
            const Bytes ab = join(a, b);
            expect_sound(ab);
            ASSERT_EQ(ab, join(b, a)) << "seed " << seed;
            ASSERT_EQ(join(a, a), a) << "seed " << seed;
            ASSERT_EQ(join(ab, c), join(a, join(b, c))) << "seed " << seed;
            ASSERT_EQ(join(ab, b), ab) << "seed " << seed;
        }
    }
}

TEST_P(Laws, SettlingCommutesWithJoining) {
    for (std::uint64_t seed = 1; seed <= rounds(30, 1000); ++seed) {
        History history = this->history(seed, 3);
        for (int i = 0; i < 100; ++i) history.step();
        sim::SeededRandom random(seed);
        const std::vector<Bytes>& pool = history.pool();
        for (int i = 0; i < 50; ++i) {
            const Bytes &a = pool[random.below(pool.size())], &b = pool[random.below(pool.size())];
            const Keep early{WallTime{1'000'000 + static_cast<std::int64_t>(random.below(600))}, WallTime{0}};
            const Keep late{WallTime{early.now.us + 50}, WallTime{0}};
            ASSERT_EQ(settle(join(a, b), early), join(settle(a, early), settle(b, early))) << "seed " << seed;
            ASSERT_EQ(settle(settle(a, early), early), settle(a, early));
            ASSERT_EQ(settle(settle(a, early), late), settle(a, late));
            ASSERT_EQ(values(settle(a, early), early.now), values(a, early.now));
            expect_sound(settle(a, early));
        }
    }
}

/// Whenever the other replica has settled, and whatever else it has seen meanwhile.
TEST_P(Laws, OfTwoFormsOfAVersionTheLaterExpiryWins) {
    if ((GetParam().descriptor->capabilities & prefers_later_expiry) == 0) return;
    const WallTime before{1'500'000}, between{2'500'000}, after{3'500'000};
    Change change = put("session", Dot{actor(1), 1});
    change.expires = WallTime{2'000'000};
    const Bytes written = update({}, change), expired = settle(written, Keep{between, WallTime{0}});
    const Bytes touched = kit::with_expiry(written, before, WallTime{3'000'000});
    expect_sound(touched);
    for (const Bytes& other : {written, expired}) {
        EXPECT_EQ(join(other, touched), touched);
        EXPECT_EQ(join(touched, other), touched);
    }
    EXPECT_EQ(values(touched, between), std::vector<std::string>{"session"});
    EXPECT_TRUE(values(touched, after).empty());
    EXPECT_FALSE(settle(join(expired, touched), Keep{between, between}).empty())
        << "a value whose TTL was extended must not be purged";
    const Bytes removed = update(written, removal(Dot{actor(2), 1}, context_of(written)));
    EXPECT_EQ(join(touched, removed), removed);
    const Bytes changed = update(written, put("changed", Dot{actor(2), 1}, context_of(written)));
    EXPECT_EQ(join(changed, touched), changed);
}

TEST_P(Laws, HoldForEntriesThatWereTouched) {
    if ((GetParam().descriptor->capabilities & prefers_later_expiry) == 0) return;
    std::size_t touches = 0;
    for (std::uint64_t seed = 1; seed <= rounds(20, 1000); ++seed) {
        History history = this->history(seed, 3);
        for (int i = 0; i < 100; ++i) history.step();
        sim::SeededRandom random(seed);
        const auto moment = [&random] { return WallTime{1'000'000 + static_cast<std::int64_t>(random.below(900))}; };
        const auto form_of = [&](const Bytes& entry) {
            const Bytes touched = kit::with_expiry(entry, WallTime{0}, moment());
            touches += touched.empty() ? 0 : 1;
            return settle(touched.empty() ? entry : touched, Keep{moment(), WallTime{0}});
        };
        for (int i = 0; i < 50; ++i) {
            const Bytes& entry = history.pool()[random.below(history.pool().size())];
            const Bytes a = form_of(entry), b = form_of(entry);
            const Bytes c = form_of(history.pool()[random.below(history.pool().size())]);
            const Keep keep{moment(), WallTime{0}};
            expect_sound(join(a, b));
            ASSERT_EQ(join(a, b), join(b, a)) << "seed " << seed;
            ASSERT_EQ(join(join(a, c), b), join(a, join(c, b))) << "seed " << seed;
            ASSERT_EQ(settle(join(a, b), keep), join(settle(a, keep), settle(b, keep))) << "seed " << seed;
        }
    }
    EXPECT_GT(touches, 50u);
}

TEST_P(Laws, BytesThatWereChangedAreRefusedOrJoinLikeAnyOther) {
    History history = this->history(7, 4);
    for (int i = 0; i < 60; ++i) history.step();
    for (std::size_t e = 0; e < history.pool().size(); e += 5) {
        const Bytes& entry = history.pool()[e];
        for (std::size_t n = 0; n < entry.size(); ++n) EXPECT_FALSE(resolver_->check(View(entry).substr(0, n)));
        EXPECT_FALSE(resolver_->check(entry + '\0'));
        for (std::size_t at = 0; at < entry.size(); ++at)
            for (int bit = 0; bit < 8; ++bit) {
                Bytes bad = entry;
                bad[at] = static_cast<char>(bad[at] ^ (1 << bit));
                Reading reading;
                const bool fine = resolver_->check(bad).has_value();
                EXPECT_LE(fine, resolver_->read(bad, WallTime{0}, reading).has_value());
                const Result<Bytes> joined = resolver_->join(bad, entry);
                ASSERT_EQ(joined.has_value(), fine);
                if (!fine) continue;
                expect_sound(*joined);
                ASSERT_EQ(*joined, join(entry, bad));
                ASSERT_EQ(join(bad, bad), bad);
            }
    }
}

INSTANTIATE_TEST_SUITE_P(, Laws, testing::ValuesIn(all_resolvers()), resolver_name);

}  // namespace
}  // namespace ashlar::contract
