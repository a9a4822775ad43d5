// Tests how the resolver `serial` merges (join) and compacts (settle) the entries that leaders create.
#include <gtest/gtest.h>

#include "kit/serial_entry.h"
#include "serial.h"

namespace ashlar::serial {
namespace {

Bytes entry_of(kit::SerialBallot ballot, std::uint64_t step, std::int64_t time, View value, std::int64_t expires = 0) {
    return kit::write_serial({ballot, step, !value.empty(), value, WallTime{time}, WallTime{expires}, 7, {}, {}, {}});
}

TEST(SerialResolver, AMergeKeepsTheHigherBallotThenTheLaterWriteOfThatBallotAndIgnoresTimestamps) {
    EXPECT_EQ(kit::serial_head.tag, kit::resolver_tag(kit::serial_name));
    const std::vector<Bytes> rising{
        entry_of({Epoch{1}, 9, NodeId{9}}, 9, 900, "a"), entry_of({Epoch{2}, 1, NodeId{9}}, 9, 800, {}),
        entry_of({Epoch{2}, 2, NodeId{1}}, 9, 700, "c"), entry_of({Epoch{2}, 2, NodeId{2}}, 1, 600, "d"),
        entry_of({Epoch{2}, 2, NodeId{2}}, 2, 600, "d")};
    for (std::size_t a = 0; a < rising.size(); ++a)
        for (std::size_t b = 0; b < rising.size(); ++b)
            EXPECT_EQ(*Serial().join(rising[a], rising[b]), rising[std::max(a, b)]) << a << " " << b;
}

TEST(SerialResolver, AnExpiredValueIsHiddenFromReadsButStoredUntilThePurgeCutoffPassesIt) {
    const Bytes lease = entry_of({}, 1, 100, "held", 200), tombstone = entry_of({}, 1, 200, {});
    for (const Bytes& entry : {lease, tombstone}) {
        EXPECT_EQ(*Serial().settle(entry, Keep{WallTime{999}, WallTime{200}}), entry);
        EXPECT_EQ(*Serial().settle(entry, Keep{WallTime{999}, WallTime{201}}), "");
    }
    EXPECT_NE(*Serial().settle(entry_of({}, 1, 100, "for ever"), Keep{WallTime{999}, WallTime{900}}), "");
    EXPECT_NE(*Serial().settle(entry_of({}, 1, 300, "token ahead", 200), Keep{WallTime{999}, WallTime{250}}), "");
    Reading reading;
    ASSERT_TRUE(Serial().read(lease, WallTime{200}, reading));
    EXPECT_EQ(reading.values, 0u);
}

TEST(SerialResolver, AcceptsOnlyCanonicalEntries) {
    Bytes records;
    kit::append_serial_record(records,
                              {RequestId{{1}}, WallTime{100}, 3, kit::SerialRecord::Outcome::made, true, true});
    const Bytes whole =
        kit::write_serial({{Epoch{1}, 2, NodeId{3}}, 4, true, "value", WallTime{100}, {}, 7, {}, {}, records});
    for (std::size_t at = 0; at < whole.size(); ++at) {
        EXPECT_FALSE(Serial().check(View(whole).substr(0, at))) << at;
        for (int bit = 0; bit < 8; ++bit) {
            Bytes changed = whole;
            changed[at] = static_cast<char>(changed[at] ^ 1 << bit);
            const auto opened = kit::open_serial(changed);
            EXPECT_TRUE(!opened || kit::write_serial(*opened) == changed) << at << " " << bit;
        }
    }
    Change put;
    put.value = "past the leader";
    EXPECT_FALSE(Serial().update(whole, put));
}

}  // namespace
}  // namespace ashlar::serial
