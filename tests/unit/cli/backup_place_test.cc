// Tests the backup logic that needs no store or cluster: file names, listed sizes, retention and disk space.
#include <gtest/gtest.h>

#include <atomic>

#include "backup/catalogue.h"
#include "backup/command_store.h"
#include "backup/retention.h"
#include "backup/room.h"
#include "backup/side_by_side.h"

namespace ashlar::cli::backup {
namespace {

TEST(BackupStoreListing, ParsesTheSizesAndPathsThatListCommandsPrint) {
    const std::string name = "20260131-235959.backup";
    for (const char* line :
         {"123;20260131-235959.backup", "      123 20260131-235959.backup",
          "2026-01-31 23:59:59        123 shop/20260131-235959.backup", "123\t20260131-235959.backup\r"}) {
        EXPECT_EQ(listed(line).name, name) << line;
        EXPECT_EQ(listed(line).bytes, std::uint64_t{123}) << line;
    }
    for (const char* line :
         {"20260131-235959.backup", "store:shop/20260131-235959.backup", "x1 20260131-235959.backup"}) {
        EXPECT_EQ(listed(line).name, name) << line;
        EXPECT_EQ(listed(line).bytes, std::nullopt) << line;
    }
}

TEST(BackupFile, AFileIsRecognisedUnderTheObjectNamesOfOldAndNewReleases) {
    const BackupFile old{"table-1", "00ab-table-1-52-0123456789abcdef.data", 52, 1};
    BackupFile made{"table-1", "00ab-table-1-52-0123456789abcdef-5eed5eed.data", 52, 1};
    made.mark = "0123456789abcdef";
    EXPECT_EQ(old.identity("00ab"), made.identity("00ab"));
    EXPECT_NE(old.identity("00ab"), made.identity("00ac"));
}

TEST(BackupStoreContents, AFilesSizeIsCheckedOnlyIfTheExpectedSizeIsKnown) {
    BackupFile file{"f", "o", 100, 1};
    Contents contents;
    EXPECT_FALSE(has_size(contents, file, true));
    contents.names["o"] = std::nullopt;
    EXPECT_TRUE(has_size(contents, file, false));
    contents.names["o"] = 90;  // A storage command may compress the file.
    EXPECT_TRUE(has_size(contents, file, false));
    EXPECT_FALSE(has_size(contents, file, true));
    contents.names["o"] = 0;
    EXPECT_FALSE(has_size(contents, file, false));
    file.stored_bytes = 90;
    contents.names["o"] = 89;
    EXPECT_FALSE(has_size(contents, file, false));
}

TEST(BackupRetention, KeepsTheNewestBackupOfEachDayWeekOrMonth) {
    const std::vector<std::string> ids = {"20251231-230000", "20260101-010000", "20260104-235959", "20260105-000000",
                                          "20260105-120000", "20260112-000000", "20260301-000000"};
    BackupPrune rule;
    rule.last = 2;
    EXPECT_EQ(kept(ids, rule), (std::set<std::string>{"20260112-000000", "20260301-000000"}));
    rule = {};
    rule.daily = 3;
    EXPECT_EQ(kept(ids, rule), (std::set<std::string>{"20260301-000000", "20260112-000000", "20260105-120000"}));
    rule = {};
    rule.weekly = 4;  // 5 January 2026 is a Monday
    EXPECT_EQ(kept(ids, rule),
              (std::set<std::string>{"20260301-000000", "20260112-000000", "20260105-120000", "20260104-235959"}));
    rule = {};
    rule.monthly = 9;
    EXPECT_EQ(kept(ids, rule), (std::set<std::string>{"20260301-000000", "20260112-000000", "20251231-230000"}));
    EXPECT_TRUE(kept({}, rule).empty());
    rule.last = 100;
    EXPECT_EQ(kept(ids, rule).size(), ids.size());
}

TEST(BackupDiskSpace, NamesTheNodeThatLacksTheMostDiskSpace) {
    const std::vector<NodeRoom> nodes = {{"a", 1, 100}, {"b", 1, 50}, {"c", 2, 120}};
    EXPECT_EQ(shortage_of(nodes, 200).node, nullptr);
    ASSERT_NE(shortage_of(nodes, 260).node, nullptr);
    EXPECT_EQ(shortage_of(nodes, 260).node->name, "b");
    EXPECT_EQ(shortage_of(nodes, 260).needed, 65u);
    EXPECT_EQ(shortage_of(nodes, 400).node->name, "c");
    EXPECT_EQ(shortage_of({}, 400).node, nullptr);
}

TEST(SideBySide, RunsEachParallelTaskOnceAndStartsNoMoreAfterAFailure) {
    std::vector<std::atomic<int>> calls(1000);
    std::vector<std::atomic<int>> lanes(4);
    EXPECT_TRUE(side_by_side(calls.size(), lanes.size(), [&](std::size_t i, std::size_t lane) -> Result<Done> {
        EXPECT_EQ(lanes[lane]++, 0);
        ++calls[i];
        --lanes[lane];
        return Done{};
    }));
    for (const auto& count : calls) EXPECT_EQ(count, 1);
    std::atomic<int> after = 0;
    auto done = side_by_side(1000, 1, [&](std::size_t i, std::size_t) -> Result<Done> {
        after = static_cast<int>(i);
        return i == 7 ? Result<Done>(failed("seven")) : Done{};
    });
    ASSERT_FALSE(done);
    EXPECT_EQ(done.failure().sentence, "seven");
    EXPECT_EQ(after, 7);
    EXPECT_TRUE(side_by_side(0, 4, [](std::size_t, std::size_t) -> Result<Done> { return failed("none"); }));
}

}  // namespace
}  // namespace ashlar::cli::backup
