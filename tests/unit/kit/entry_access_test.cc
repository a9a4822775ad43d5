// Tests the functions through which the kernel and the engines read entries.
#include "kit/entry_access.h"

#include <gtest/gtest.h>

#include <vector>

namespace ashlar::kit {
namespace {

Dot nth_dot(std::uint64_t counter) {
    return Dot{Actor{NodeId{1}, 1, 0}, counter};
}

/// Returns an entry with two expiring values and, between them, a tombstone from the time 700.
Bytes mixed_entry() {
    const std::vector<StoredVersion> versions{
        {nth_dot(1), VersionKind::value, WallTime{10}, WallTime{500}, {}, "extra", "late"},
        {nth_dot(2), VersionKind::removed, WallTime{700}, {}, {}, {}, {}},
        {nth_dot(3), VersionKind::value, WallTime{30}, WallTime{300}, RequestId{{9}}, {}, "early"}};
    CausalContext context;
    context.raise(nth_dot(3).actor, 3);
    return write_entry({7, 4}, context, versions);
}

/// Returns the entry behind one request record.
Bytes behind_a_record(View entry) {
    Bytes out(request_records_head_bytes + request_record_bytes, '\0');
    out[0] = entry_format_with_records;
    out[1] = 1;
    return out.append(entry);
}

TEST(EntryAccess, ReadsTheSameWithAndWithoutRequestRecords) {
    const Bytes plain = mixed_entry();
    for (const Bytes& entry : {plain, behind_a_record(plain)}) {
        EXPECT_EQ(format_of(entry), 4);
        EXPECT_EQ(context_in(entry), EntryWalk(plain).context());
        EXPECT_EQ(version_count(entry), 3u);
        EXPECT_TRUE(stores_value(entry));
        EXPECT_TRUE(stores_request_id(entry));
        std::vector<View> values;
        EXPECT_TRUE(for_each_version(entry, [&](const Version& version) { values.push_back(version.value); }));
        EXPECT_EQ(values, (std::vector<View>{"late", "", "early"}));
        const EntrySummary summary = summary_of(entry, WallTime{0});
        EXPECT_TRUE(summary.is_well_formed);
        EXPECT_EQ(summary.values, 2u);
        EXPECT_EQ(summary.value_bytes, 9u);
        EXPECT_EQ(summary.next_expiry, WallTime{300});
        EXPECT_EQ(summary.end, WallTime{700});
    }
}

TEST(EntryAccess, AnExpiredValueCountsUntilItIsSettled) {
    EXPECT_EQ(summary_of(mixed_entry(), WallTime{300}).next_expiry, WallTime{500});
    EXPECT_EQ(summary_of(mixed_entry(), WallTime{500}).next_expiry, WallTime{0});
    EXPECT_EQ(summary_of(mixed_entry(), WallTime{500}).values, 2u);
}

TEST(EntryAccess, ASerialValueIsATombstoneFromItsExpiryAndEndsAfterItsForgottenRequests) {
    const Bytes lease = write_serial({{}, 1, true, "held", WallTime{100}, WallTime{200}, 7, WallTime{250}, {}, {}});
    const EntrySummary before = summary_of(lease, WallTime{199}), after = summary_of(lease, WallTime{200});
    EXPECT_EQ(before.values, 1u);
    EXPECT_EQ(before.value_bytes, 4u);
    EXPECT_EQ(before.next_expiry, WallTime{200});
    EXPECT_EQ(before.end, WallTime{250});
    EXPECT_EQ(after.values, 0u);
    EXPECT_EQ(after.end, WallTime{250});
}

TEST(EntryAccess, ReportsEveryTruncatedEntryAsMalformed) {
    const Bytes entry = behind_a_record(mixed_entry());
    for (std::size_t size = 0; size < entry.size(); ++size) {
        const View part = View(entry).substr(0, size);
        EXPECT_FALSE(summary_of(part, WallTime{0}).is_well_formed) << size;
        EXPECT_FALSE(for_each_version(part, [](const Version&) {})) << size;
        EXPECT_EQ(with_tombstones(part, [](const Dot&) { return true; }), "") << size;
    }
}

TEST(EntryAccess, ATombstoneKeepsTheExtraBytesAndAReadingOutlivesTheCopy) {
    const Bytes original = mixed_entry();
    const Bytes copy = with_tombstones(original, [](const Dot& dot) { return dot == nth_dot(1); });
    const auto parts = open_entry(copy);
    ASSERT_TRUE(parts);
    EXPECT_EQ(parts->versions[0].kind, VersionKind::removed);
    EXPECT_EQ(parts->versions[0].extra, "extra");
    Reading reading;
    for_each_version(copy, [&](const Version& version) { reading.versions.push_back(version); });
    redirect_values(reading, copy, original);
    EXPECT_EQ(reading.versions[2].value.data(), original.data() + original.find("early"));
}

}  // namespace
}  // namespace ashlar::kit
