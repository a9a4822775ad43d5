// Tests how a listener splits and answers frames, with well-behaved and broken clients.
#include <boost/asio/post.hpp>

#include "listener_fixture.h"

namespace ashlar::host::listener_test {

INSTANTIATE_TEST_SUITE_P(Threads, ListenerTest, ::testing::Values(std::size_t{0}, std::size_t{2}));

TEST_P(ListenerTest, LargeRequestsAndRepliesOfManyPeersArriveWhole) {
    budget_.limit = 64 << 20;
    serve();
    std::vector<std::future<bool>> peers;
    for (char letter = 'a'; letter < 'g'; ++letter)
        peers.push_back(std::async(std::launch::async, [this, letter] {
            Peer p = peer();
            Bytes words;
            for (int i = 0; words.size() < 900'000; ++i) words += letter + std::to_string(i);
            // The client closes its sending side while the last reply is still being sent.
            const bool is_echoed = p.ask(words) == words && p.ask("short") == "short" && p.frame(words);
            p.end_output();
            return is_echoed && p.reply() == words && p.closes();
        }));
    for (auto& one : peers) EXPECT_TRUE(one.get());
    EXPECT_EQ(counted("sent_bytes"), counted("received_bytes"));
    EXPECT_EQ(counted("closed_by_peer"), 6);
}

TEST_P(ListenerTest, AnswersFragmentedAndLargeFrames) {
    serve();
    Peer p = peer();
    EXPECT_EQ(p.ask("hello"), "hello");
    for (char c : Bytes("\x00\x00\x00\x07\x80\x01piece", 11)) ASSERT_TRUE(p.send(View(&c, 1)));
    EXPECT_EQ(p.reply(), "piece");
    EXPECT_EQ(p.ask(Bytes(900'000, 'a')), Bytes(900'000, 'a'));
}

TEST_P(ListenerTest, PipelinedRepliesKeepTheOrderOfTheRequests) {
    serve();
    Peer p = peer();
    for (int i = 0; i < 2000; ++i) ASSERT_TRUE(p.frame(std::to_string(i)));
    for (int i = 0; i < 2000; ++i) ASSERT_EQ(p.reply(), std::to_string(i));
    ASSERT_TRUE(p.frame("hold1") && p.frame("now2") && p.frame("hold3") && p.frame("now4") && p.frame("free"));
    for (const char* wanted : {"hold1", "now2", "hold3", "now4", "free"}) EXPECT_EQ(p.reply(), wanted);
}

TEST_F(LoopListenerTest, APipeliningClientDoesNotStarveAnother) {
    limits_.pipeline_depth = 1000;
    serve();
    Peer many = peer();
    Peer other = peer();
    ASSERT_EQ(many.ask("one"), "one");
    ASSERT_EQ(other.ask("two"), "two");
    std::promise<void> stands;
    std::promise<void> goes;
    auto standing = std::async(std::launch::async, [&] {
        return on_loop([&] {
            stands.set_value();
            goes.get_future().wait();
            return 0;
        });
    });
    stands.get_future().wait();
    for (int i = 0; i < 900; ++i) ASSERT_TRUE(many.frame("many"));
    ASSERT_TRUE(other.frame("other"));
    many.wait_arrived();
    other.wait_arrived();
    goes.set_value();
    EXPECT_EQ(other.reply(), "other");
    for (int i = 0; i < 900; ++i) ASSERT_EQ(many.reply(), "many");
    EXPECT_LT(on_loop([this] { return echo_.taken_before_other; }), 100u);
}

TEST(Reactor, ALoopIterationEndsAtItsLimitOfRequests) {
    Reactor reactor;
    std::vector<int> turns{0};
    for (int i = 0; i < 10; ++i) {
        boost::asio::post(reactor.io(), [&] {
            reactor.add_cost(200);
            ++turns.back();
        });
    }
    reactor.at_turn_end([&] {
        if (turns.size() == 4) reactor.stop();
        turns.push_back(0);
    });
    reactor.run();
    EXPECT_EQ(turns, (std::vector<int>{3, 3, 3, 1, 0}));
}

TEST_P(ListenerTest, InputThatIsNotAFramedCallClosesTheConnection) {
    serve();
    const Bytes noise[] = {"GET / HTTP/1.1\r\n\r\n",
                           Bytes("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11),         // A TLS ClientHello.
                           Bytes("\x80\x01\x00\x01\x00\x00\x00\x03get\x00\x00\x00\x00", 15),  // An unframed call.
                           Bytes("\x00\x00\x00\x00", 4),                                      // An empty frame.
                           Bytes("\xff\xff\xff\xff\x80\x01", 6),                              // A length of -1.
                           Bytes("\x00\x00\x00\x20\x00\x00\x00\x03get", 11),  // The non-strict protocol.
                           Bytes("\x00\x00\x00\x05\x80\x01"
                                 "bad",
                                 9)};
    for (const Bytes& bytes : noise) {
        Peer p = peer();
        ASSERT_TRUE(p.send(bytes));
        EXPECT_TRUE(p.closes());
    }
    EXPECT_EQ(counted("closed_malformed"), static_cast<std::int64_t>(std::size(noise)));
    EXPECT_GE(log_.lines, 1);
    EXPECT_EQ(peer().ask("still"), "still");
}

TEST_P(ListenerTest, AHalfClosedPeerStillGetsItsAnswers) {
    serve();
    Peer p = peer();
    ASSERT_TRUE(p.frame("hold") && p.frame("now"));
    p.end_output();
    wait_held(1);
    EXPECT_EQ(peer().ask("free"), "free");
    EXPECT_EQ(p.reply(), "hold");
    EXPECT_EQ(p.reply(), "now");
    EXPECT_TRUE(p.closes());
}

TEST_P(ListenerTest, ClosingAConnectionDiscardsItsPendingCalls) {
    serve();
    {
        Peer p = peer();
        ASSERT_TRUE(p.frame("hold") && p.frame("hold") && p.frame("bad"));
        EXPECT_TRUE(p.closes());
    }
    EXPECT_EQ(echo_.forgotten(), 2);
    EXPECT_EQ(peer().ask("free"), "free");
}

TEST(ListenAddress, ParsesValidAddressesAndRejectsOthers) {
    EXPECT_TRUE(parse_address("127.0.0.1:7311")->loopback);
    EXPECT_TRUE(parse_address("localhost:1")->loopback);
    EXPECT_TRUE(parse_address("[::1]:7311")->loopback);
    EXPECT_TRUE(parse_address("0.0.0.0:1")->any);
    EXPECT_TRUE(parse_address("[::]:1")->any);
    EXPECT_FALSE(parse_address("10.0.0.1:1")->loopback);
    for (const char* bad : {"", "7311", "127.0.0.1", "127.0.0.1:", "127.0.0.1:65536", "127.0.0.1:-1", "::1:7311",
                            "host:1", "[::1]", "1.2.3:4"})
        EXPECT_FALSE(parse_address(bad).has_value()) << bad;
    EXPECT_EQ(address_text("::1", 5), "[::1]:5");
}

}  // namespace ashlar::host::listener_test
