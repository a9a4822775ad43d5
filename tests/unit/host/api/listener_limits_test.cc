// Tests a listener's limits on time, memory and connections.
#include "listener_fixture.h"

namespace ashlar::host::listener_test {

class ListenerLimitsTest : public ListenerTest {};
INSTANTIATE_TEST_SUITE_P(Threads, ListenerLimitsTest, ::testing::Values(std::size_t{0}, std::size_t{2}));

TEST_P(ListenerLimitsTest, AnOversizedRequestGetsAnErrorAndIsSkipped) {
    limits_.frame_bytes = 1000;
    serve();
    Peer client(port_);
    ASSERT_TRUE(client.frame("before"));
    // Send an oversized frame that takes several reads to skip. The frame after it must be served as usual.
    ASSERT_TRUE(client.frame(Bytes(1 << 20, 'x')));
    ASSERT_TRUE(client.frame("after"));
    EXPECT_EQ(client.reply(), "before");
    EXPECT_EQ(
        client.reply(),
        "the request has 1048578 bytes, but the limit is 1000 (limits.frame_bytes): split it into smaller requests");
    EXPECT_EQ(client.reply(), "after");
    EXPECT_EQ(client.ask(Bytes(998, 'y')), Bytes(998, 'y')) << "as long as it may be";
    ASSERT_TRUE(client.frame("noise" + Bytes(2000, 'x')));
    EXPECT_TRUE(client.closes());
}

TEST_P(ListenerLimitsTest, RequestsBeyondThePipelineDepthAreNotRead) {
    serve();
    Peer p = peer();
    Peer other = peer();
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(p.frame("hold" + std::to_string(i)));
    int answered = 0;
    for (const std::size_t held : {16u, 16u, 16u, 2u}) {
        wait_held(held);
        // The frame "free" releases the replies to the held requests. Only then does the server read further requests.
        ASSERT_EQ(other.ask("free"), "free");
        for (std::size_t i = 0; i < held; ++i) ASSERT_EQ(p.reply(), "hold" + std::to_string(answered++));
    }
    EXPECT_EQ(echo_.most_held(), 16u);
}

TEST_P(ListenerLimitsTest, AHugeLengthPrefixAllocatesNoMemoryBeforeTheBytesArrive) {
    limits_.frame_bytes = 1 << 30;
    serve();
    std::vector<Peer> peers;
    for (int i = 0; i < 20; ++i) {
        peers.push_back(peer());
        // Send the first 16 bytes of a frame whose length prefix announces 1 GiB.
        ASSERT_TRUE(
            peers.back().send(Bytes("\x40\x00\x00\x00\x80\x01\x00\x01\x00\x00\x00\x03get\x00\x00\x00\x00\x0c", 20)));
    }
    EXPECT_EQ(peer().ask("others are served"), "others are served");
    // Wait until the 20 bytes of every client have been read.
    while (on_loop([this] { return budget_.used; }) < 20u * 20u) {
    }
    EXPECT_LT(on_loop([this] { return budget_.used; }), 64u * 1024);
    EXPECT_EQ(counted("closed_malformed"), 0);
}

TEST_P(ListenerLimitsTest, AnIncompleteFirstRequestTimesOutButAConnectionThatSentNothingStaysOpen) {
    limits_.handshake = milliseconds(50);
    limits_.frame = milliseconds(60'000);
    serve();
    Peer mute = peer();
    Peer half = peer();
    ASSERT_TRUE(half.send(Bytes("\x00\x00\x00\x07\x80", 5)));
    EXPECT_TRUE(half.closes());
    EXPECT_EQ(counted("closed_handshake_timeout"), 1);
    EXPECT_EQ(mute.ask("at last"), "at last");
}

TEST_P(ListenerLimitsTest, AnUnusedConnectionIsClosedByTheIdleTimeout) {
    limits_.idle = milliseconds(50);
    serve();
    EXPECT_TRUE(peer().closes());
    EXPECT_EQ(counted("closed_idle"), 1);
}

TEST_P(ListenerLimitsTest, TheLongestIdleConnectionIsEvictedAtTheLimit) {
    limits_.connections = 2;
    limits_.handshake = milliseconds(20);
    serve();
    Peer waiting = peer();
    ASSERT_TRUE(waiting.frame("hold"));
    wait_held(1);
    Peer silent = peer();
    EXPECT_EQ(silent.ask("one"), "one");
    Bytes answer;
    // Retry, because a connection is evicted only after it has been idle for the handshake timeout.
    for (int i = 0; i < 10'000 && answer != "free"; ++i) answer = peer().ask("free");
    EXPECT_EQ(answer, "free");
    EXPECT_TRUE(silent.closes());
    EXPECT_GE(counted("closed_made_room"), 1);
    EXPECT_EQ(waiting.reply(), "hold");
}

TEST_P(ListenerLimitsTest, AnIncompleteFrameTimesOut) {
    limits_.frame = milliseconds(50);
    serve();
    Peer p = peer();
    EXPECT_EQ(p.ask("one"), "one");
    ASSERT_TRUE(p.send(Bytes("\x00\x00\x00\x07\x80\x01pi", 8)));
    EXPECT_TRUE(p.closes());
    EXPECT_EQ(counted("closed_frame_timeout"), 1);
}

TEST_P(ListenerLimitsTest, TheIdleTimeoutSparesAClientThatWaitsForAReply) {
    serve();
    Peer waiting = peer();
    ASSERT_TRUE(waiting.frame("hold"));
    wait_held(1);
    Peer idle = peer();
    EXPECT_EQ(idle.ask("one"), "one");
    limits_.idle = milliseconds(50);
    apply_limits();
    EXPECT_TRUE(idle.closes());
    EXPECT_EQ(counted("closed_idle"), 1);
    limits_.idle = seconds(60);
    apply_limits();
    EXPECT_EQ(peer().ask("free"), "free");
    EXPECT_EQ(waiting.reply(), "hold");
}

TEST_P(ListenerLimitsTest, AConnectionBeyondTheLimitPerAddressIsRefusedUntilAnotherCloses) {
    limits_.connections = 3;
    limits_.connections_per_address = 2;
    serve();
    auto one = std::make_unique<Peer>(port_);
    Peer two = peer();
    EXPECT_EQ(one->ask("1"), "1");
    EXPECT_EQ(two.ask("2"), "2");
    EXPECT_TRUE(peer().closes());
    EXPECT_EQ(counted("refused_connections_per_address"), 1);
    one.reset();
    // Wait until the server has noticed the close, which makes room for another connection.
    while (counted("closed_by_peer") == 0) std::this_thread::yield();
    EXPECT_EQ(peer().ask("3"), "3");
}

TEST_P(ListenerLimitsTest, APeerThatReadsNoRepliesUsesBoundedMemoryAndIsClosed) {
    limits_.frame = milliseconds(100);
    serve();
    Peer greedy = peer();
    for (int i = 0; i < 2000; ++i)
        if (!greedy.frame("much")) break;  // Request 200 MB of replies and read none.
    while (counted("closed_reply_timeout") == 0) {
        ASSERT_LT(on_loop([this] { return budget_.used; }), 8u << 20);
        ASSERT_EQ(peer().ask("others are served"), "others are served");
    }
}

TEST_P(ListenerLimitsTest, APeerThatReadsNoRepliesIsClosedEarlyWhileTheMemoryBudgetIsExhausted) {
    serve();
    Peer stuck = peer();
    for (int i = 0; i < 2000; ++i) ASSERT_TRUE(stuck.frame("much"));
    while (on_loop([this] { return budget_.used; }) < 1u << 20) std::this_thread::yield();
    on_loop([this] { return budget_.limit = 100'000; });
    while (counted("closed_buffers_full") + counted("closed_reply_timeout") == 0) std::this_thread::yield();
    EXPECT_EQ(counted("closed_buffers_full"), 1);
    EXPECT_EQ(peer().ask("served"), "served");
}

TEST_P(ListenerLimitsTest, ExceedingTheMemoryBudgetRefusesNewConnectionsButKeepsExistingOnes) {
    budget_.limit = 20'000;
    serve();
    Peer old = peer();
    EXPECT_EQ(old.ask("1"), "1");
    Peer big = peer();
    // A longer beginning would be rejected at once.
    ASSERT_TRUE(big.send(Bytes("\x00\x0f\x00\x00\x80\x01", 6) + Bytes(50'000, 'x')));
    while (!on_loop([this] { return budget_.met(); })) {
    }
    EXPECT_TRUE(peer().closes());
    EXPECT_EQ(old.ask("2"), "2");
    limits_.frame = milliseconds(50);
    apply_limits();
    EXPECT_TRUE(big.closes());
    EXPECT_EQ(peer().ask("3"), "3") << "its memory is back";
}

}  // namespace ashlar::host::listener_test
