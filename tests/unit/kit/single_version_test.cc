// SingleVersion is a fast path for parsing entries. It must agree with open_entry() on every input that it accepts.
#include "kit/single_version.h"

#include <gtest/gtest.h>

#include "kit/resolve.h"

namespace ashlar::kit {
namespace {

constexpr EntryHead single_head{77, 1};

/// Builds an entry with one version. There are three writers, of which number `writer` has written the version. `bases`
/// holds each writer's counter in the vector clock, where 0 leaves the writer out.
Bytes single_entry(const std::array<std::uint64_t, 3>& bases, std::size_t writer, StoredVersion version) {
    const Actor actors[] = {{NodeId{5}, 1, 300}, {NodeId{5}, 2, 1}, {NodeId{1u << 20}, 1, 1}};
    CausalContext seen;
    for (std::size_t i = 0; i < bases.size(); ++i) seen.raise(actors[i], bases[i]);
    version.dot.actor = actors[writer];
    return write_entry(single_head, seen, std::span(&version, 1));
}

StoredVersion single_value(std::uint64_t counter) {
    StoredVersion out;
    out.dot.counter = counter;
    out.value = "tea";
    return out;
}

/// Checks that both parsers agree on the bytes, and returns whether SingleVersion has accepted them.
bool expect_agreement(const Bytes& bytes) {
    // An exact-size copy lets AddressSanitizer detect reads past the end.
    const std::vector<char> exact(bytes.begin(), bytes.end());
    const SingleVersion single(View(exact.data(), exact.size()));
    if (!single.ok()) return false;
    const auto parts = open_entry(bytes);
    const bool is_single = parts && parts->versions.size() == 1 && parts->versions[0].extra.empty();
    EXPECT_TRUE(is_single) << testing::PrintToString(bytes);
    if (!is_single) return true;
    EXPECT_EQ(single.head(), parts->head);
    EXPECT_EQ(single.is_value(), has_value(bytes));
    EXPECT_EQ(single.names_request(), parts->versions[0].request.given());
    return true;
}

TEST(SingleVersion, AgreesWithTheFullParserWhicheverByteOfAnEntryIsChanged) {
    std::vector<StoredVersion> versions(5, single_value(200));
    versions[1].request.bytes[15] = 1;
    versions[2].expires = WallTime{1};
    versions[3].kind = VersionKind::removed;
    versions[4].dot.counter = 1;
    for (const StoredVersion& version : versions) {
        const Bytes entry = single_entry({1, 20'000, counter_max}, 1, version);
        EXPECT_TRUE(expect_agreement(entry));
        EXPECT_FALSE(expect_agreement(entry + '\0'));
        for (std::size_t at = 0; at < entry.size(); ++at) {
            EXPECT_FALSE(expect_agreement(entry.substr(0, at)));
            expect_agreement(Bytes(entry).erase(at, 1));
            for (int byte = 0; byte < 256; ++byte) {
                expect_agreement(Bytes(entry).replace(at, 1, 1, static_cast<char>(byte)));
                expect_agreement(Bytes(entry).insert(at, 1, static_cast<char>(byte)));
            }
        }
    }
}

TEST(SingleVersion, TheFastPathReplacesAnEntryOnlyWhenAFullMergeWouldGiveTheSameResult) {
    std::vector<Bytes> all;
    for (std::uint64_t n = 0; n < 27; ++n) {
        const std::array bases{n % 3, n / 3 % 3, n / 9};
        for (std::size_t writer = 0; writer < bases.size(); ++writer)
            for (std::uint64_t counter = 1; counter <= bases[writer]; ++counter)
                all.push_back(single_entry(bases, writer, single_value(counter)));
    }
    for (const Bytes& newer : all) {
        for (const Bytes& older : all) {
            const SingleVersion fresh(newer), held(older);
            ASSERT_TRUE(fresh.ok() && held.ok());
            EntryParts a = *open_entry(newer), b = *open_entry(older);
            const bool is_new = !b.context.contains(a.versions[0].dot);
            const std::vector<StoredVersion> versions = join_versions(a, b);
            a.context.merge(b.context);
            ASSERT_EQ(fresh.succeeds(held), is_new && write_entry(single_head, a.context, versions) == newer);
        }
    }
}

}  // namespace
}  // namespace ashlar::kit
