// Tests a node's checkpoints as a backup uses them: their content, the limits on reading, and their removal.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "server/backup/checkpoints.h"
#include "server/backup/entry_file.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

class CheckpointsTest : public testing::Test {
protected:
    CheckpointsTest() {
        node_.keeps_checkpoints = true;
        node_.restart();
        for (int i = 0; i < 100; ++i) EXPECT_TRUE(node_.put("key" + std::to_string(i), "value").ok());
    }

    Answer ask(std::uint64_t number, View after = {}, bool remove = false) {
        return node_.administer({server::AskCheckpoint{number, std::string(after), remove}});
    }
    Answer read(std::uint64_t number, View file, std::uint64_t offset, std::uint32_t bytes) {
        return node_.administer(
            {server::ReadCheckpoint{number, std::string(file), offset, bytes}, node_.now.steady + seconds(10)});
    }
    std::uint64_t made() {
        const Answer begun = ask(0);
        EXPECT_TRUE(begun.ok());
        node_.settle();
        return begun.checkpoint ? begun.checkpoint->number : 0;
    }
    /// Advances the time in small steps, because the node would mistake one large step for a pause of its process.
    void wait(Duration time) {
        for (; time.us > 0; time = time - milliseconds(500)) {
            node_.pass(milliseconds(500));
            node_.step(port::Woken{});
            node_.settle();
        }
    }
    std::size_t directories() {
        auto names = node_.disk.list("");
        return static_cast<std::size_t>(
            std::ranges::count_if(*names, [](const std::string& name) { return name.starts_with("backup-"); }));
    }

    TestNode node_;
};

TEST_F(CheckpointsTest, ACheckpointContainsEarlierWritesButNoLaterOnes) {
    const std::uint64_t number = made();
    ASSERT_TRUE(node_.put("later", "value").ok());
    const Answer told = ask(number);
    ASSERT_TRUE(told.ok() && told.checkpoint->ready);
    EXPECT_FALSE(told.files.empty());
    auto cursor = server::read_entry_files(node_.disk, "backup-" + std::to_string(number));
    ASSERT_TRUE(cursor);
    int keys = 0;
    Bytes last;
    for (auto more = (*cursor)->next(); more && *more; more = (*cursor)->next()) {
        EXPECT_NE((*cursor)->key().key, "later");
        keys += (*cursor)->key().key.starts_with("key") ? 1 : 0;
    }
    EXPECT_EQ(keys, 100);
}

TEST(BackupCount, ScansOneTableAtATimeAndResumesWithinIt) {
    TestNode node;
    const Bytes entry = (node.put("key", "value"), node.engine->last_entry);
    for (Token token = 1; token <= 5000; ++token)
        for (const TableId table : {TableId{7}, TableId{8}})
            ASSERT_TRUE(node.engine->apply(std::array{Write{{token, table, "key"}, entry}}));
    int unnamed = 0;
    node.engine->on_next = [&](const ScanRange& range) { unnamed += range.table == TableId{} ? 1 : 0; };
    const auto counting = std::make_shared<server::Counting>();
    counting->snapshot = node.engine->snapshot();
    counting->tables = {TableId{1}, TableId{7}, TableId{8}, TableId{9}};
    while (!counting->count.done) server::count_slice(counting)->run();
    EXPECT_EQ(counting->count.entries,
              (std::map<TableId, std::uint64_t>{{TableId{1}, 1}, {TableId{7}, 5000}, {TableId{8}, 5000}}));
    EXPECT_EQ(unnamed, 0);
}

TEST_F(CheckpointsTest, OnlyFilesWhoseContentChangedGetANewFingerprint) {
    const Answer one = ask(made()), two = ask(made());
    ASSERT_EQ(one.files.size(), two.files.size());
    for (std::size_t i = 0; i < one.files.size(); ++i) EXPECT_EQ(one.files[i].mark, two.files[i].mark);
    ASSERT_TRUE(node_.put("key1", "other").ok());
    const Answer three = ask(made());
    std::size_t differing = 0;
    for (std::size_t i = 0; i < one.files.size(); ++i) differing += one.files[i].mark != three.files[i].mark ? 1 : 0;
    EXPECT_EQ(differing, 1u);
}

TEST_F(CheckpointsTest, RejectsReadsOfOtherFilesAndOfInvalidRanges) {
    const std::uint64_t number = made();
    const server::CheckpointFile file = ask(number).files.front();
    EXPECT_EQ(read(number, file.name, 0, 12).piece->size(), 12u);
    EXPECT_EQ(read(number, file.name, file.bytes, 12).piece->size(), 0u);
    for (View other : {"../ledger", "ledger", "", ".", "/etc/hostname"})
        EXPECT_EQ(read(number, other, 0, 12).failure->error.code, Code::not_found) << other;
    EXPECT_EQ(read(number, file.name, file.bytes + 1, 12).failure->error.code, Code::invalid_request);
    EXPECT_EQ(read(number, file.name, 0, 0).failure->error.code, Code::invalid_request);
    EXPECT_EQ(read(number, file.name, 0, ~0u).failure->error.code, Code::invalid_request);
    EXPECT_EQ(read(number + 1, file.name, 0, 12).failure->error.code, Code::not_found);
}

TEST_F(CheckpointsTest, ACheckpointIsRemovedOnRequestOrAfterTenIdleMinutes) {
    const std::uint64_t one = made(), two = made();
    EXPECT_EQ(directories(), 2u);
    EXPECT_TRUE(ask(one, {}, true).ok());
    node_.settle();
    EXPECT_EQ(directories(), 1u);
    wait(seconds(590));
    EXPECT_TRUE(ask(two).ok());
    wait(seconds(590));
    EXPECT_EQ(directories(), 1u);
    wait(seconds(20));
    EXPECT_EQ(directories(), 0u);
    EXPECT_EQ(ask(two).failure->error.code, Code::not_found);
}

TEST_F(CheckpointsTest, ACheckpointIsRemovedWhenTheDiskIsFull) {
    const std::uint64_t number = made();
    node_.engine->refuse_writes = fail(Code::no_space, "the disk is full");
    wait(seconds(2));
    EXPECT_EQ(directories(), 0u);
    EXPECT_EQ(ask(number).failure->error.code, Code::not_found);
    EXPECT_EQ(ask(0).failure->error.code, Code::no_space);
}

TEST_F(CheckpointsTest, CheckpointsAreLimitedInNumberAndRemovedByARestart) {
    for (std::size_t i = 0; i < server::Checkpoints::most; ++i) made();
    EXPECT_EQ(ask(0).failure->error.code, Code::overloaded);
    node_.restart();
    node_.step(port::TurnEnded{});
    node_.settle();
    EXPECT_EQ(directories(), 0u);
}

class PacedReadsTest : public CheckpointsTest {
protected:
    PacedReadsTest()
        : number_(made()), file_(std::ranges::max(ask(number_).files, {}, &server::CheckpointFile::bytes)) {}

    void overload() {
        node_.pass(milliseconds(200));
        node_.node->environment().pace.pump(node_.now.steady, 0, 1000);
    }
    port::Ticket request_piece() {
        const port::Ticket ticket =
            node_.ask({server::ReadCheckpoint{number_, file_.name, 0, 1 << 20}, node_.now.steady + seconds(10)});
        node_.settle();
        return ticket;
    }
    void wake_after(Duration time) {
        node_.pass(time);
        node_.step(port::Woken{});
        node_.settle();
    }

    std::uint64_t number_;
    server::CheckpointFile file_;
};

TEST_F(PacedReadsTest, AReadWaitsOnlyUnderPressureAndKeepsTheMinimumRate) {
    EXPECT_TRUE(node_.take(request_piece()));
    overload();
    const port::Ticket ticket = request_piece();
    EXPECT_FALSE(node_.take(ticket));
    wake_after(Duration{static_cast<std::int64_t>(file_.bytes * 1'000'000 / server::PieceReads::bytes_per_second_min)});
    const auto answer = node_.take(ticket);
    ASSERT_TRUE(answer && answer->piece);
    EXPECT_EQ(answer->piece->size(), file_.bytes);
}

TEST_F(PacedReadsTest, TheQueueIsBoundedAndEveryReadInItIsAnswered) {
    overload();
    std::vector<port::Ticket> tickets(server::PieceReads::waiting_max);
    for (port::Ticket& ticket : tickets) ticket = request_piece();
    EXPECT_EQ(node_.take(request_piece()).value().failure.value().error.code, Code::overloaded);
    wake_after(milliseconds(50));
    for (const port::Ticket ticket : tickets) EXPECT_TRUE(node_.take(ticket).value().ok());
}

TEST_F(PacedReadsTest, AStopRefusesTheWaitingReads) {
    overload();
    const port::Ticket ticket = request_piece();
    node_.step(port::StopAsked{});
    node_.settle();
    EXPECT_EQ(node_.take(ticket).value().failure.value().error.code, Code::closed);
}

}  // namespace
}  // namespace ashlar::test
