// Tests a change log and its files, in particular which cursors stay valid after restarts, drops and damage.
#include <gtest/gtest.h>

#include "faulty_disk.h"
#include "features/feed/log_files.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

constexpr TableId table{7};
constexpr std::uint64_t some_random = 0x1234'5678'9abc'def0, other_random = 0xfedc'ba98'7654'3210;

/// Returns the keys from a cursor on, each followed by a space.
std::string keys_from(ChangeLog& log, std::uint64_t cursor, TokenRange tokens = {}) {
    feed::LogResponse response;
    response.next = cursor;
    while (const Segment* segment = log.segment_at(response.next))
        read_records(*segment, tokens, WallTime{100}, 1000, response);
    std::string keys;
    for (const feed::LogRecord& record : response.records) keys += kit::text(record.key, " ");
    return keys;
}

TEST(ChangeLog, ReturnsTheRecordsOfATokenRangeFromAnyCursor) {
    ChangeLog log(some_random, Epoch{1});
    const std::uint64_t first = log.end();
    log.append(10, WallTime{1}, "a");
    log.append(20, WallTime{2}, "b");
    log.close_segment();
    log.append(30, WallTime{3}, "c");
    EXPECT_EQ(keys_from(log, first), "a b c ");
    EXPECT_EQ(keys_from(log, first + 1), "b c ");
    EXPECT_EQ(keys_from(log, log.end()), "");
    EXPECT_EQ(keys_from(log, first, {15, 30}), "b c ");
    EXPECT_FALSE(log.fits(first - 1));
    EXPECT_FALSE(log.fits(log.end() + 1));
}

TEST(ChangeLog, ARecordWithAFutureTimestampHasAnAgeOfZero) {
    ChangeLog log(some_random, Epoch{1});
    feed::LogResponse response;
    log.append(1, WallTime{500}, "ahead");
    log.append(1, WallTime{40}, "earlier");
    read_records(log.segments().front(), {}, WallTime{100}, 10, response);
    ASSERT_EQ(response.records.size(), 2u);
    EXPECT_EQ(response.records[0].age.us, 0);
    EXPECT_EQ(response.records[1].age.us, 60);
}

TEST(ChangeLog, DroppingASegmentInvalidatesTheCursorsInIt) {
    ChangeLog log(some_random, Epoch{3});
    const std::uint64_t first = log.end();
    log.append(1, WallTime{1}, "a");
    log.close_segment();
    log.append(2, WallTime{2}, "b");
    EXPECT_EQ(log.complete_after(Epoch{3}), first);
    EXPECT_FALSE(log.complete_after(Epoch{2})) << "writes of epoch 3 may have no record";
    log.drop_oldest();
    EXPECT_FALSE(log.fits(first));
    EXPECT_EQ(keys_from(log, first + 1), "b ");
    EXPECT_FALSE(log.complete_after(Epoch{3}));
    log.drop_oldest();
    EXPECT_EQ(log.bytes(), 0u);
    EXPECT_TRUE(log.fits(log.end())) << "a follower that has read everything misses nothing";
}

TEST(ChangeLog, ACursorBecomesInvalidIfTheLogIsRestoredFromAnOlderCopy) {
    ChangeLog original(some_random, Epoch{1});
    original.append(1, WallTime{1}, "saved");
    original.close_segment();
    ChangeLog forgotten(some_random, original.state()), restored(other_random, original.state());
    for (ChangeLog* log : {&forgotten, &restored}) log->append(2, WallTime{2}, "later");
    EXPECT_EQ(keys_from(restored, original.end()), "later ");
    EXPECT_FALSE(restored.fits(forgotten.end()));
}

class LogFilesTest : public testing::Test {
protected:
    LogFilesTest() {
        last_.node = NodeId{5};
        last_.clean = true;
        log_.append(1, WallTime{1}, "key");
        log_.close_segment();
        EXPECT_TRUE(files_.seal(last_.node, last_.life(), {{table, log_.state()}}));
    }
    LogFiles::Logs start(bool is_data_kept = true) {
        EXPECT_TRUE(files_.recover(last_, is_data_kept));
        return files_.take_recovered();
    }

    sim::FaultyDisk disk_;
    LogFiles files_{disk_};
    ledger::State last_;
    ChangeLog log_{some_random, Epoch{1}};
};

TEST_F(LogFilesTest, SavedLogsAreLoadedAtTheNextStartButNotAgainAfterACrash) {
    const LogFiles::Logs logs = start();
    ASSERT_EQ(logs.size(), 1u);
    EXPECT_EQ(*files_.read(table, logs.at(table).segments.at(0)), *log_.segments().front().data);
    const auto crashed = disk_.crash(1);
    LogFiles after_crash(*crashed);
    ASSERT_TRUE(after_crash.recover(last_, true));
    EXPECT_TRUE(after_crash.take_recovered().empty());
    EXPECT_TRUE(crashed->files().empty()) << "segments that no seal lists are removed";
}

TEST_F(LogFilesTest, LogsSavedByAnEarlierRunAreIgnored) {
    ++last_.starts;
    EXPECT_TRUE(start().empty());
}

TEST_F(LogFilesTest, SavedLogsAreIgnoredAfterAnUncleanShutdown) {
    last_.clean = false;
    EXPECT_TRUE(start().empty());
}

TEST_F(LogFilesTest, SavedLogsAreIgnoredIfTheEngineHasLostItsData) {
    EXPECT_TRUE(start(false).empty());
}

TEST_F(LogFilesTest, ADamagedListOfSavedLogsDoesNotPreventTheStart) {
    ASSERT_TRUE(disk_.flip_bit("feed/seal", 200));
    EXPECT_TRUE(start().empty());
}

TEST_F(LogFilesTest, ReadingADamagedSegmentFailsAsCorrupt) {
    const LogFiles::Logs logs = start();
    ASSERT_TRUE(disk_.flip_bit(disk_.files().at(0), 3));
    EXPECT_EQ(files_.read(table, logs.at(table).segments.at(0)).error().code, Code::corrupt);
}

}  // namespace
}  // namespace ashlar::feed
