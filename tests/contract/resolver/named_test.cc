// Cases with a name: what went wrong in other stores of this family, and what the contract says in words.
#include "cases.h"
#include "side_by_side.h"

namespace ashlar::contract {
namespace {

using Strings = std::vector<std::string>;

class Named : public ResolverContract {
protected:
    /// Of an entry that is written over and over. Some bytes more are longer counters.
    void expect_no_growth(std::size_t first, std::size_t last) const {
        EXPECT_LE(last, first + 16);
        if (GetParam().ours()) {
            EXPECT_LE(last, 120u);
        }
    }
};

TEST_P(Named, APutWithTheContextOfTheReadReplacesExactlyWhatWasRead) {
    const Bytes a = update("", put("a", {actor(1), 1}));
    const Bytes b = update("", put("b", {actor(2), 1}));
    const Bytes read_by_client = context_of(a);
    const Bytes held = join(a, b);
    const Bytes after = update(held, put("c", {actor(1), 2}, read_by_client));
    expect_sound(after);
    EXPECT_EQ(values(after), shown({"b", "c"}));
    const Bytes all = update(after, put("d", {actor(2), 2}, context_of(after)));
    EXPECT_EQ(values(all), Strings{"d"});
    EXPECT_EQ(join(join(all, a), join(b, after)), all) << "a replaced value must not reappear";
}

TEST_P(Named, TwoWritesWithTheSameContextAreSiblings) {
    const Bytes first = update("", put("old", {actor(1), 1}));
    const Bytes context = context_of(first);
    const Bytes a = update(first, put("a", {actor(1), 2}, context));
    const Bytes b = update(a, put("b", {actor(1), 3}, context));
    EXPECT_EQ(values(b), shown({"a", "b"}));
}

TEST_P(Named, ABlindPutAddsASiblingUnlessTheResolverMerges) {
    const Bytes first = update("", put("a", {actor(1), 1}));
    const Change blind = put("b", {actor(1), 2});
    const Bytes second = update(resolver_->needs_held(blind) ? View(first) : View(), blind);
    const bool replaces = blind_puts_replace(*resolver_, GetParam().descriptor->capabilities);
    EXPECT_EQ(values(join(first, second)), replaces ? Strings{"b"} : shown({"a", "b"}));
}

TEST_P(Named, ARemoveTakesOnlyWhatItsContextSaw) {
    const Bytes a = update("", put("a", {actor(1), 1}));
    const Bytes b = update("", put("b", {actor(2), 1}));
    const Bytes removed = update(a, removal({actor(1), 2}, context_of(a)));
    EXPECT_EQ(values(removed), Strings{});
    ASSERT_EQ(read(removed).versions.size(), 1u);
    EXPECT_EQ(read(removed).versions[0].kind, VersionKind::removed);
    EXPECT_EQ(values(join(removed, a)), Strings{}) << "a removed value must not reappear";
    if (!GetParam().merges()) {
        EXPECT_EQ(values(join(removed, b)), Strings{"b"});
    }
    const Bytes back = update(removed, put("new", {actor(1), 3}, context_of(removed)));
    EXPECT_EQ(read(back).versions.size(), 1u) << "a put that saw the tombstone must replace it";
    EXPECT_EQ(values(back), Strings{"new"});
}

TEST_P(Named, Kv679CoordinatorLosesItsCopy) {
    // Riak: the clock starts anew, and replicas drop the new write as old. A node that forgot is a new actor.
    Bytes elsewhere = update("", put("a", {actor(1), 1}));
    for (std::uint64_t counter = 2; counter < 5; ++counter)
        elsewhere = update(elsewhere, put("a", {actor(1), counter}, context_of(elsewhere)));
    const Bytes anew = update("", put("b", {actor(1, 2), 1}));
    EXPECT_EQ(values(join(elsewhere, anew)), shown({"a", "b"}));
}

TEST_P(Named, Kv679UidTwoSlicesOfOneNodeAreTwoActors) {
    const Bytes a = update("", put("a", {actor(1, 1, 0), 1}));
    const Bytes b = update("", put("b", {actor(1, 1, 1), 1}));
    EXPECT_EQ(values(join(a, b)), shown({"a", "b"}));
}

TEST_P(Named, Kv679TombstoneForgottenHereStillThereDoesNotBeatANewerWrite) {
    const Bytes value = update("", put("a", {actor(1), 1}));
    const Bytes tombstone = update(value, removal({actor(1), 2}, context_of(value)));
    ASSERT_EQ(settle(tombstone, Keep{WallTime{wall_ + 1}, WallTime{wall_ + 1}}), "");
    // Counters per key start again, so there the node that forgot must be a new actor.
    const Actor writer = GetParam().counts_per_key() ? actor(1, 2) : actor(1);
    const Bytes newer = update("", put("b", {writer, 3}));
    EXPECT_EQ(values(join(newer, tombstone)), Strings{"b"});
}

TEST_P(Named, AFallbackThatHandsOffAnOldCopyBringsNothingBack) {
    const Bytes old = update("", put("a", {actor(1), 1}));
    const Bytes current = update(old, put("b", {actor(2), 1}, context_of(old)));
    EXPECT_EQ(join(current, old), current);
}

TEST_P(Named, AHigherCounterNeverImpliesTheEarlierOnes) {
    if (GetParam().counts_per_key())
        GTEST_SKIP() << "the resolver counts per key, so a second write includes the first";
    // Two blind writes of one actor; whoever has the second has not therefore seen the first.
    const Bytes first = update("", put("a", {actor(1), 5}));
    const Bytes second = update("", put("b", {actor(1), 9}));
    EXPECT_EQ(values(second), Strings{"b"});
    const Bytes third = update("", put("c", {actor(2), 1}, context_of(second)));
    EXPECT_EQ(values(join(third, first)), shown({"a", "c"}));
}

TEST_P(Named, FoldingSparesABlindWriteUnderWay) {
    // Counter 6 was given to a blind write that has not reached this node when 7 is written with a context.
    const Bytes held = update("", put("a", {actor(1), 5}));
    const Change blind = put("b", {actor(1), 6});
    if (resolver_->needs_held(blind)) GTEST_SKIP() << "the resolver does not make blind writes";
    const Bytes under_way = update("", blind);
    Change causal = put("c", {actor(1), 7}, context_of(held));
    causal.complete_through = 5;
    const Bytes after = update(resolver_->needs_held(causal) ? View(held) : View(), causal);
    EXPECT_EQ(values(join(after, under_way)), shown({"b", "c"}));
}

TEST_P(Named, OverwritingThroughOneCoordinatorKeepsItsSize) {
    Bytes entry;
    std::size_t early = 0, most = 0;
    std::uint64_t counter = 0;
    for (int i = 0; i < 10'000; ++i) {
        const Bytes context = entry.empty() ? Bytes() : context_of(entry);
        counter += 1 + static_cast<std::uint64_t>(i % 3);  // other keys use the counters between
        Change change = put("value", {actor(1), counter}, context);
        change.complete_through = counter - 1;
        entry = update(entry, change);
        (i < 10 ? early : most) = std::max(i < 10 ? early : most, entry.size());
    }
    expect_no_growth(early, most);
    EXPECT_EQ(values(entry), Strings{"value"});
}

TEST_P(Named, BlindPutsBetweenCausalOnesFoldOnceTheirActorWritesWithAContext) {
    Bytes entry;
    std::size_t early = 0;
    for (std::uint64_t counter = 1; counter <= 1000; ++counter) {
        const bool causal = counter % 10 == 0;
        Change change = put("value", {actor(1), counter * 2}, causal ? context_of(entry) : Bytes());
        if (causal) change.complete_through = counter * 2 - 1;
        const bool sees = resolver_->needs_held(change);
        const Bytes made = update(sees ? View(entry) : View(), change);
        entry = entry.empty() ? made : join(entry, made);
        if (counter == 10) early = entry.size();
    }
    expect_no_growth(early, entry.size());
}

TEST_P(Named, InterleavedWritersMakeNoSiblingExplosion) {
    constexpr std::size_t writers = 5;
    Bytes entry = update("", put("start", {actor(1), 1}));
    Strings contexts(writers, context_of(entry)), last(writers);
    for (std::uint64_t i = 0; i < 2000; ++i) {
        const std::string value = "value " + std::to_string(i);
        const std::size_t writer = i % writers;
        Change change = put(value, {actor(1 + i % 3), 2 + i}, contexts[writer]);
        entry = update(entry, change);
        contexts[writer] = context_of(entry);
        last[writer] = value;
        ASSERT_LE(read(entry).versions.size(), writers);
    }
    EXPECT_EQ(values(entry), shown(last));
}

TEST_P(Named, ExpiredValuesCoverWhatTheyCovered) {
    const Bytes old = update("", put("old", {actor(1), 1}));
    const std::string brief = "short " + std::string(200, '.');
    Change change = put(brief, {actor(1), 2}, context_of(old));
    change.expires = WallTime{wall_ + 1000};
    const Bytes entry = update(old, change);
    const WallTime before{change.expires.us - 1}, at = change.expires;
    EXPECT_EQ(values(entry, before), Strings{brief});
    EXPECT_EQ(values(entry, at), Strings{});
    EXPECT_EQ(read(entry, at).versions[0].kind, VersionKind::expired);
    EXPECT_TRUE(read(entry, at).versions[0].value.empty());
    const Bytes settled = settle(entry, Keep{at, WallTime{0}});
    EXPECT_LT(settled.size(), entry.size());
    EXPECT_EQ(read(settled, at).versions[0].dot, read(entry, at).versions[0].dot);
    EXPECT_EQ(values(join(settled, old), at), Strings{});
    EXPECT_EQ(join(settled, entry), settled) << "joining an unsettled copy must not undo the expiry";
    EXPECT_EQ(settle(entry, Keep{before, WallTime{0}}), entry);
    EXPECT_NE(settle(entry, Keep{at, at}), "") << "a tombstone's age counts from the expiry, not the write";
    EXPECT_EQ(settle(entry, Keep{at, WallTime{at.us + 1}}), "");
}

TEST_P(Named, OnlyOldTombstonesAreForgottenAndOnlyAllTogether) {
    const Bytes a = update("", put("a", {actor(1), 1}));
    const Change removal_a = removal({actor(1), 2}, context_of(a));
    const Bytes tombstone = update(a, removal_a);
    EXPECT_EQ(settle(tombstone, Keep{WallTime{wall_}, WallTime{0}}), tombstone)
        << "a purge time of 0 must keep every tombstone";
    EXPECT_EQ(settle(tombstone, Keep{WallTime{wall_}, removal_a.wall}), tombstone);
    EXPECT_EQ(settle(tombstone, Keep{WallTime{wall_}, WallTime{removal_a.wall.us + 1}}), "");
    const Bytes sibling = join(tombstone, update("", put("b", {actor(2), 1})));
    EXPECT_EQ(settle(sibling, Keep{WallTime{wall_}, WallTime{wall_ + 10}}), sibling);
    EXPECT_EQ(settle(a, Keep{WallTime{wall_}, WallTime{wall_ + 10}}), a);
}

TEST_P(Named, ARetryThroughAnotherCoordinatorIsTheSameWrite) {
    const Bytes start = update("", put("start", {actor(1), 1}));
    Change first = put("a", {actor(1), 2}, context_of(start)), again = put("a", {actor(2), 1}, context_of(start));
    first.request.bytes[0] = again.request.bytes[0] = 7;
    const Bytes one = update(start, first), two = update(start, again);
    EXPECT_EQ(values(join(one, two)), Strings{"a"}) << "a write and its retry must appear as one value";
    EXPECT_EQ(update(one, again), one) << "retrying a stored write must not change the entry";
    Change other = put("b", {actor(3), 1}, context_of(start));
    other.request = first.request;
    EXPECT_EQ(values(join(one, update(start, other))), shown({"a", "b"}))
        << "different values with the same request ID must both be kept";
}

TEST_P(Named, ContextsFromClientsAreCheckedNotTrusted) {
    const Bytes held = update("", put("a", {actor(1), 1}));
    for (const char* bad : {"\x01", "garbage that is no context at all", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"}) {
        const Result<Bytes> made = resolver_->update(held, put("b", {actor(1), 2}, bad));
        ASSERT_FALSE(made);
        EXPECT_EQ(made.error().code, Code::invalid_request);
        EXPECT_FALSE(made.error().detail.empty());
    }
}

TEST_P(Named, BytesOfOthersAreRefusedInWords) {
    const Bytes own = update("", put("a", {actor(1), 1}));
    Reading reading;
    Bytes newer = own;
    ++newer[5];  // the resolver's format version
    EXPECT_EQ(resolver_->read(newer, WallTime{0}, reading).error().code, Code::unsupported);
    Bytes foreign = own;
    foreign[1] = static_cast<char>(foreign[1] + 1);
    for (const Bytes& bad : {foreign, Bytes("x"), Bytes()}) {
        EXPECT_EQ(resolver_->check(bad).error().code, Code::corrupt);
        EXPECT_EQ(resolver_->join(own, bad).error().code, Code::corrupt);
        EXPECT_EQ(resolver_->join(bad, own).error().code, Code::corrupt);
        EXPECT_EQ(resolver_->settle(bad, Keep{}).error().code, Code::corrupt);
        EXPECT_EQ(resolver_->read(bad, WallTime{0}, reading).error().code, Code::corrupt);
    }
}

INSTANTIATE_TEST_SUITE_P(, Named, testing::ValuesIn(all_resolvers()), resolver_name);

}  // namespace
}  // namespace ashlar::contract
