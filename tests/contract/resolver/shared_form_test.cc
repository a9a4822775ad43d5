// Checks that a resolver agrees with what the kernel and the engines read from its entries through kit/entry_access.h
// (see "What others read" in ashlar/conflict_resolver.h).
#include <limits>

#include "cases.h"
#include "history.h"
#include "kit/entry_access.h"

namespace ashlar::contract {
namespace {

constexpr WallTime end_of_time{std::numeric_limits<std::int64_t>::max()};

class WhatOthersRead : public ResolverContract {
protected:
    /// Returns the entries of many generated histories, with siblings, tombstones and expiries.
    std::vector<Bytes> generated_entries() const {
        std::vector<Bytes> out;
        for (std::uint64_t seed = 1; seed <= rounds(20, 500); ++seed) {
            History history(*resolver_, GetParam().descriptor->capabilities, GetParam().shows, seed, 3);
            for (int i = 0; i < 60; ++i) history.step();
            out.insert(out.end(), history.pool().begin(), history.pool().end());
        }
        return out;
    }
};

TEST_P(WhatOthersRead, EntriesHaveTheTagOfThePluginsNameAndTheFormatOfARemove) {
    const Bytes sample = update({}, removal(Dot{actor(1), 1}, {}));
    ASSERT_FALSE(sample.empty());
    for (const Bytes& entry : generated_entries()) {
        ASSERT_EQ(kit::tag_of(entry), kit::resolver_tag(GetParam().descriptor->name))
            << "a node finds an entry's resolver by this tag: use kit::resolver_tag with the plugin's name";
        ASSERT_LE(kit::format_of(entry), kit::format_of(sample))
            << "nodes would announce an earlier format than the resolver writes";
    }
}

TEST_P(WhatOthersRead, NoValueIsShownUnlessAStoredValueIsLive) {
    for (const Bytes& entry : generated_entries()) {
        for (const WallTime now : {WallTime{0}, kit::summary_of(entry, WallTime{0}).end}) {
            bool is_live = false;
            ASSERT_TRUE(kit::for_each_version(entry, [&](const Version& stored) {
                is_live |= stored.kind == VersionKind::value && (stored.expires.us == 0 || stored.expires > now);
            }));
            ASSERT_TRUE(is_live || read(entry, now).values == 0)
                << "read() shows a value, but the kernel and the engines take the entry for a tombstone";
        }
    }
}

TEST_P(WhatOthersRead, SettlingChangesAnEntryExactlyAtItsExpiries) {
    std::size_t expiries = 0;
    for (const Bytes& entry : generated_entries()) {
        Bytes settled = settle(entry, Keep{});
        for (WallTime now{0};; ++expiries) {
            const kit::EntrySummary summary = kit::summary_of(settled, now);
            now = summary.next_expiry.us != 0 ? summary.next_expiry : end_of_time;
            ASSERT_EQ(settle(entry, Keep{WallTime{now.us - 1}}), settled)
                << "settle() changes an entry although no value has expired, so Merkle trees would miss the change";
            if (now == end_of_time) break;
            settled = settle(entry, Keep{now});
            ASSERT_LT(kit::summary_of(settled, now).values, summary.values)
                << "settle() keeps a value after its expiry, so the value would count towards quotas for ever";
        }
    }
    EXPECT_GT(expiries, 50u);
}

TEST_P(WhatOthersRead, AnEntryIsPurgedExactlyAfterItsEnd) {
    std::size_t purged = 0;
    for (const Bytes& entry : generated_entries()) {
        const WallTime end = kit::summary_of(entry, WallTime{0}).end;
        if (kit::stores_value(settle(entry, Keep{end_of_time}))) {
            ASSERT_FALSE(settle(entry, Keep{end_of_time, end_of_time}).empty()) << "settle() purges a live value";
            continue;
        }
        ASSERT_FALSE(settle(entry, Keep{end_of_time, end}).empty()) << "settle() purges a tombstone too early";
        ASSERT_TRUE(settle(entry, Keep{end_of_time, WallTime{end.us + 1}}).empty())
            << "settle() keeps a tombstone that Merkle trees and compaction expect to be purged";
        ++purged;
    }
    EXPECT_GT(purged, 50u);
}

INSTANTIATE_TEST_SUITE_P(, WhatOthersRead, testing::ValuesIn(all_resolvers()), resolver_name);

}  // namespace
}  // namespace ashlar::contract
