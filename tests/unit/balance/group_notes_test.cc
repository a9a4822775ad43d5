// Tests how key groups that receive too many requests or are too large are detected and reported.
#include "server/planning/group_notes.h"

#include <gtest/gtest.h>

#include "kit/text.h"
#include "ring/hot_key.h"

namespace ashlar::balance {
namespace {

std::optional<wire::HotKey> hottest(const ring::Separators& separators, const std::function<Bytes(int)>& key) {
    ring::HotKeySearch search;
    search.begin(1);
    for (int i = 0; !search.ended(); ++i) search.see(EntryKey{0, TableId{1}, key(i)}, separators);
    return search.found();
}

TEST(HotKeyGroups, RequestsForAllKeysOfAKeyGroupAreCountedTogether) {
    const ring::Separators grouped{{TableId{1}, '/'}};
    const auto of_ann = [](int i) { return kit::text(i % 4 == 0 ? "bob/" : "ann/", i); };
    EXPECT_FALSE(hottest({}, of_ann));
    const wire::HotKey group = hottest(grouped, of_ann).value();
    EXPECT_EQ(std::tuple(group.key, group.cut, group.share_milli), std::tuple("ann/", true, 750u));
    const wire::HotKey key = hottest(grouped, [](int) { return "ann/cart"; }).value();
    EXPECT_EQ(std::pair(key.key, key.cut), std::pair(Bytes("ann/cart"), false));
    EXPECT_TRUE(hottest(grouped, [](int) { return "ann/"; }).value().cut) << "its lists";
}

class KeyGroupReport : public testing::Test {
protected:
    KeyGroupReport() {
        port::Table& carts = agreed.tables.emplace_back();
        carts.id = TableId{1};
        carts.name = "carts";
        carts.group_by = "/";
        entries[0].name = "n1";
        entries[1].name = "n2";
        for (std::size_t i = 0; i < 2; ++i) standings[i].entry = &entries[i];
    }
    ledger::Agreed agreed;
    wire::RosterEntry entries[2];
    std::vector<member::MemberStatus> standings{2};
};

TEST_F(KeyGroupReport, EachGroupIsListedOnceWithItsLargestReportedSize) {
    entries[0].large_groups = {{TableId{1}, "ann/", false, 120'000, 130'000'000}, {TableId{9}, "gone/", false, 1, 1}};
    entries[1].large_groups = {{TableId{1}, "b\nb/", false, 100'000, 1'000'000},
                               {TableId{1}, "ann/", false, 119'000, 1}};
    for (wire::RosterEntry& entry : entries) entry.hot_key = {TableId{1}, "ann/", true, 800, 500};
    const server::GroupNotes notes = server::group_notes(agreed, standings);
    ASSERT_EQ(notes.large.size(), 2u);
    EXPECT_EQ(notes.largest, "key group 'ann/' in table carts (120000 keys, 130 MB)");
    EXPECT_TRUE(notes.large[1].starts_with("key group 'b?b/' in table carts has 100000 keys, 1 MB")) << notes.large[1];
    ASSERT_EQ(notes.hot.size(), 1u);
    EXPECT_TRUE(notes.hot[0].starts_with("key group 'ann/' in table carts receives 40% of the requests to n1, n2"));
}

TEST_F(KeyGroupReport, BytesBeyondAsciiAreHiddenWhetherOrNotCharIsSigned) {
    entries[0].large_groups = {{TableId{1}, "a\x80z\xff/", false, 120'000, 0}};
    EXPECT_EQ(server::group_notes(agreed, standings).largest, "key group 'a?z?/' in table carts (120000 keys, 0 MB)");
}

TEST_F(KeyGroupReport, AHotKeyIsNotListedAsAHotGroupAndRestrictedTablesHideTheirGroupNames) {
    entries[0].hot_key = {TableId{1}, "ann/cart", false, 800, 500};
    entries[0].large_groups = {{TableId{1}, "ann/", false, 120'000, 0}};
    agreed.tables[0].named_only = true;
    const server::GroupNotes notes = server::group_notes(agreed, standings);
    EXPECT_TRUE(notes.hot.empty());
    EXPECT_EQ(notes.largest, "a key group in table carts (120000 keys, 0 MB)");
}

}  // namespace
}  // namespace ashlar::balance
