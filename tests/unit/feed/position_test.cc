// Tests how a change feed's position is encoded, divided among followers, and updated when members join or leave.
#include <gtest/gtest.h>

#include "features/feed/gap_rules.h"
#include "kit/bytes.h"

namespace ashlar::feed {
namespace {

Position some_position() {
    Position position;
    position.cluster = 9;
    position.table = TableId{4};
    position.tokens = {100, 200};
    position.is_local = position.is_behind = true;
    position.datacentre = "east";
    position.epoch = Epoch{6};
    position.lost_logs = 1;
    position.logs = {{NodeId{1}, LogCursor::State::complete, 77, Epoch{6}},
                     {NodeId{2}, LogCursor::State::gap, 88, Epoch{5}, 80, Epoch{3}}};
    position.snapshot = Snapshot{{150, "key"}, Epoch{4}};
    return position;
}

TEST(FeedPosition, IsDecodedAsItWasEncoded) {
    EXPECT_EQ(*decode_position(encode_position(some_position())), some_position());
    EXPECT_EQ(*decode_position(encode_position({})), Position{});
}

TEST(FeedPosition, UsesTheNewerFormatOnlyIfACursorHasAFieldThatNeedsIt) {
    const auto format_of = [](const Position& position) { return kit::Reader(encode_position(position)).varint(); };
    Position held = some_position(), bridged = some_position();
    held.logs[0].held = 70;
    bridged.logs[1].is_bridged = true;
    EXPECT_EQ(format_of(some_position()), 1100u);
    for (const Position& position : {held, bridged}) {
        EXPECT_EQ(format_of(position), 1200u);
        EXPECT_EQ(*decode_position(encode_position(position)), position);
    }
    held.logs[0].held = held.logs[0].next;
    EXPECT_FALSE(decode_position(encode_position(held)));
}

TEST(FeedPosition, FailsToDecodeIfABitIsFlippedOrItIsTruncated) {
    const Bytes bytes = encode_position(some_position());
    for (std::size_t at = 0; at < bytes.size(); ++at) {
        Bytes flipped = bytes;
        flipped[at] ^= 1;
        for (const View damaged : {View(flipped), View(bytes).substr(0, at)})
            EXPECT_EQ(decode_position(damaged).error().code, Code::invalid_request) << at;
    }
}

TEST(FeedPosition, FailsToDecodeIfItListsAMemberTwice) {
    Position position = some_position();
    position.logs[1].node = position.logs[0].node;
    EXPECT_FALSE(decode_position(encode_position(position)));
}

TEST(FeedShares, CoverTheRingWithoutGapsAndKeepTheirBoundariesWhenSubdivided) {
    for (const std::int32_t shares : {1, 3, 7, 1000}) {
        Token next = 0;
        for (std::int32_t share = 1; share <= shares; ++share) {
            const TokenRange tokens = *tokens_of_share(share, shares);
            EXPECT_EQ(tokens.first, next);
            EXPECT_EQ(tokens.first, tokens_of_share(3 * share - 2, 3 * shares)->first);
            next = tokens.last + 1;
        }
        EXPECT_EQ(next, 0u) << "the last share ends with the last token";
    }
    for (const auto& [share, shares] : {std::pair{0, 1}, {2, 1}, {1, 0}, {-1, -1}, {1, 65'537}})
        EXPECT_FALSE(tokens_of_share(share, shares));
}

ledger::Agreed with_members(std::uint64_t epoch, std::initializer_list<std::uint64_t> nodes) {
    ledger::Agreed state;
    state.ring.epoch = Epoch{epoch};
    for (const std::uint64_t node : nodes) state.ring.members.push_back({NodeId{node}, "east", "rack1", 1});
    state.ring.claims = {{0, state.ring.members.front().node}};
    state.tables.emplace_back().changes = seconds(60);
    return state;
}

ledger::Agreed after(const ledger::Agreed& before, std::initializer_list<std::uint64_t> nodes) {
    ledger::Agreed next = with_members(before.epoch().value + 1, nodes);
    next.departures = before.departures;
    ledger::note_departures(before, next);
    return next;
}

TEST(FeedPosition, AMemberThatJoinedAndLeftBetweenTwoCallsCountsAsALostChangeLog) {
    const ledger::Agreed first = with_members(1, {1, 2});
    Position position;
    follow_members(position, first);
    follow_members(position, after(after(first, {1, 2, 3}), {1, 2}));
    EXPECT_EQ(position.lost_logs, 1u);
    EXPECT_FALSE(position.needs_snapshot);
}

/// Returns the metadata of epoch 9, in which node 3 is joining. Half of the ring is in the state `second_half`.
ledger::Agreed while_joining(port::RingSpan second_half) {
    ledger::Agreed state = with_members(9, {1, 2, 3});
    state.move.former.push_back({with_members(1, {1, 2}).ring, {}});
    second_half.first = Token{1} << 63;
    state.move.spans = {{.term = Epoch{2}}, second_half};
    return state;
}

/// Removes node 3, and returns how many logs are lost to a follower that last read all logs in the epoch `read_in`.
std::uint32_t logs_lost(const ledger::Agreed& before, std::uint64_t read_in) {
    Position position;
    follow_members(position, before);
    for (LogCursor& log : position.logs) log = {log.node, LogCursor::State::complete, 1, Epoch{read_in}};
    follow_members(position, after(before, {1, 2}));
    return position.lost_logs;
}

TEST(FeedPosition, ACancelledJoinLosesNoLogThatWasReadAfterTheLastStepOfTheMove) {
    const ledger::Agreed state = while_joining({.term = Epoch{5}});
    EXPECT_EQ(logs_lost(state, 5), 0u);
    EXPECT_EQ(logs_lost(state, 4), 1u);
}

TEST(FeedPosition, TheLogOfAMemberThatMayStillReceiveWritesIsLostWhenItLeaves) {
    EXPECT_EQ(logs_lost(while_joining({.stage = port::MoveStage::joint, .term = Epoch{5}}), 9), 1u);
    EXPECT_EQ(logs_lost(while_joining({.stage = port::MoveStage::switched, .term = Epoch{5}}), 9), 1u);
    EXPECT_EQ(logs_lost(while_joining({.layout = 1, .term = Epoch{5}}), 9), 1u);
    EXPECT_EQ(logs_lost(with_members(9, {1, 2, 3}), 9), 1u);
}

TEST(FeedPosition, TheLogOfAMemberThatWasForceRemovedInAnEarlierEpochIsLost) {
    ledger::Agreed state = while_joining({.term = Epoch{5}});
    state.move.dead = {NodeId{3}};
    EXPECT_EQ(logs_lost(state, 9), 1u);
}

TEST(FeedPosition, NeedsASnapshotIfMoreMembersHaveLeftThanTheClusterRemembers) {
    ledger::Agreed state = with_members(1, {1});
    Position position;
    follow_members(position, state);
    for (std::uint64_t node = 2; node < 3 + ledger::Departures::most; ++node)
        state = after(after(state, {1, node}), {1});
    EXPECT_EQ(state.departures.list.size(), ledger::Departures::most);
    follow_members(position, state);
    EXPECT_TRUE(position.needs_snapshot);
}

}  // namespace
}  // namespace ashlar::feed
