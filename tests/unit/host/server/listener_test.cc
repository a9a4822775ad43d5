// A listener on a real loopback port, with well-behaved and broken clients. Tests wait for what must happen and measure
// no time; limits that must take effect are set short.
#include "host/server/listener.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <atomic>
#include <boost/asio/post.hpp>
#include <functional>
#include <future>
#include <thread>

#include "host/files/descriptor.h"
#include "host/metrics.h"

namespace ashlar::host {
namespace {

constexpr const char* head = "\x80\x01";

/// Echoes each frame, but answers "hold" only at the next "free", and refuses "bad".
class Echo final : public FrameHandler {
public:
    bool take(Connection& from, View payload) override {
        View word = payload.substr(2);
        if (word == "bad") return false;
        if (word == "free") release();
        ++taken_;
        if (word == "other") taken_before_other = taken_ - 1;
        std::uint64_t slot = from.open_slot(port::Ticket{++tickets_});
        if (word.starts_with("hold")) {
            held_.push_back(Held{&from, slot, port::Ticket{tickets_}, Bytes(payload)});
            most_held_ = std::max(most_held_.load(), held_.size());
        } else {
            answer(from, slot, word.starts_with("much") ? Bytes(100'000, 'x') : Bytes(payload));
        }
        return true;
    }
    /// Answers with the reason, unless the frame begins with "noise".
    bool refuse_call(Connection& from, View beginning, const Error& why) override {
        if (beginning.substr(2).starts_with("noise")) return false;
        answer(from, from.open_slot(port::Ticket{}), why.detail);
        return true;
    }
    void forget(port::Ticket ticket) override {
        ++forgotten_;
        std::erase_if(held_, [&](const Held& held) { return held.ticket == ticket; });
    }
    std::size_t most_held() const { return most_held_; }
    int forgotten() const { return forgotten_; }
    std::size_t taken_before_other = 0;

private:
    struct Held {
        Connection* from;
        std::uint64_t slot;
        port::Ticket ticket;
        Bytes payload;
    };
    static void answer(Connection& to, std::uint64_t slot, const Bytes& payload) {
        std::uint32_t length = __builtin_bswap32(static_cast<std::uint32_t>(payload.size()));
        Bytes& out = to.slot_buffer(slot);
        out.append(reinterpret_cast<const char*>(&length), 4);
        out += payload;
        to.finish_slot(slot);
    }
    /// In reverse order: the replies must still leave in the order of the requests.
    void release() {
        std::vector<Held> all;
        all.swap(held_);
        for (auto held = all.rbegin(); held != all.rend(); ++held) answer(*held->from, held->slot, held->payload);
    }

    std::vector<Held> held_;
    std::uint64_t tickets_ = 0;
    std::size_t taken_ = 0;
    std::atomic<std::size_t> most_held_ = 0;
    std::atomic<int> forgotten_ = 0;
};

class QuietLog final : public Log {
public:
    void write(LogLevel, View) noexcept override { ++lines; }
    std::atomic<int> lines = 0;
};

/// A blocking client with a time-out of 10 s, which no passing test needs.
class Peer {
public:
    explicit Peer(std::uint16_t port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        timeval limit{10, 0};
        ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
        ::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(port);
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        connected_ = ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
    }
    bool connected() const { return connected_; }
    bool send(View bytes) {
        return ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
    }
    bool frame(View word) {
        std::uint32_t length = __builtin_bswap32(static_cast<std::uint32_t>(word.size() + 2));
        return send(Bytes(reinterpret_cast<const char*>(&length), 4) + Bytes(head, 2) + Bytes(word));
    }
    /// The next reply without its header, or "closed".
    Bytes reply() {
        std::uint32_t length = 0;
        if (!read_all(reinterpret_cast<char*>(&length), 4)) return "closed";
        Bytes payload(__builtin_bswap32(length), '\0');
        if (!read_all(payload.data(), payload.size())) return "closed";
        return payload.substr(0, 2) == Bytes(head, 2) ? payload.substr(2) : payload;
    }
    Bytes ask(View word) { return frame(word) ? reply() : "closed"; }
    /// Waits until the server's system has received all that was sent.
    void wait_arrived() {
        for (int left = 1; left != 0; std::this_thread::yield()) ::ioctl(socket_.get(), SIOCOUTQ, &left);
    }
    void end_output() { ::shutdown(socket_.get(), SHUT_WR); }
    /// Whether the server closes the connection. Ignores what it still sends.
    bool closes() {
        char c[4096];
        for (;;) {
            ssize_t n = ::recv(socket_.get(), c, sizeof c, 0);
            if (n == 0) return true;
            if (n < 0) return errno == ECONNRESET;
        }
    }

private:
    bool read_all(char* into, std::size_t size) {
        for (std::size_t got = 0; got < size;) {
            ssize_t n = ::recv(socket_.get(), into + got, size - got, 0);
            if (n <= 0) return false;
            got += static_cast<std::size_t>(n);
        }
        return true;
    }
    FileDescriptor socket_;
    bool connected_ = false;
};

class LoopListenerTest : public ::testing::Test {
protected:
    virtual std::size_t io_threads() const { return 0; }
    ListenerLimits limits_ = [] {
        ListenerLimits out;
        out.frame_bytes = 1 << 20;
        out.pipeline_depth = 16;
        out.idle = out.handshake = out.frame = seconds(60);
        return out;
    }();
    BufferBudget budget_{8 << 20, 0};

    void serve() {
        front_ = std::make_unique<Listener>(ListenerContext{reactor_, echo_, budget_, meter_, log_}, "test", limits_);
        auto at = front_->bind(*parse_address("127.0.0.1:0"));
        ASSERT_TRUE(at.has_value());
        port_ = parse_address(*at)->port;
        ASSERT_TRUE(front_->serve(io_threads()).has_value());
        reactor_.on_wake([this] {
            std::lock_guard lock(asked_mutex_);
            for (auto& ask : asked_) ask();
            asked_.clear();
        });
        loop_ = std::thread([this] { reactor_.run(); });
    }
    /// Runs `act` on the loop and waits for its result.
    template <class Act>
    auto on_loop(Act act) {
        std::packaged_task<decltype(act())()> task(act);
        auto done = task.get_future();
        {
            std::lock_guard lock(asked_mutex_);
            asked_.push_back([&task] { task(); });
        }
        reactor_.wake();
        return done.get();
    }
    /// Reads a counter on the loop, so that it includes what a client has just noticed.
    std::int64_t counted(const std::string& what) {
        return on_loop([&] { return meter_.counter("front_test_" + what).value.load(); });
    }
    void TearDown() override {
        if (!loop_.joinable()) return;
        on_loop([this] {
            reactor_.stop();
            return 0;
        });
        loop_.join();
        front_.reset();
        EXPECT_EQ(budget_.used, 0u) << "every buffer was accounted for and let go";
    }
    Peer peer() { return Peer(port_); }

    Reactor reactor_;
    Echo echo_;
    Metrics meter_;
    QuietLog log_;
    std::unique_ptr<Listener> front_;
    std::uint16_t port_ = 0;
    std::thread loop_;
    std::mutex asked_mutex_;
    std::vector<std::function<void()>> asked_;
};

/// The same with and without threads.io.
class ListenerTest : public LoopListenerTest, public ::testing::WithParamInterface<std::size_t> {
    std::size_t io_threads() const override { return GetParam(); }
};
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
            // The last reply is still on its way when the client has said that it sends no more.
            const bool is_echoed = p.ask(words) == words && p.ask("short") == "short" && p.frame(words);
            p.end_output();
            return is_echoed && p.reply() == words && p.closes();
        }));
    for (auto& one : peers) EXPECT_TRUE(one.get());
    EXPECT_EQ(counted("sent_bytes"), counted("received_bytes"));
    EXPECT_EQ(counted("closed_by_peer"), 6);
}

TEST_P(ListenerTest, ARequestThatIsTooLongIsAnsweredAndPassedOver) {
    limits_.frame_bytes = 1000;
    serve();
    Peer client(port_);
    ASSERT_TRUE(client.frame("before"));
    // Longer than what the loop reads at a time; what follows is taken as usual.
    ASSERT_TRUE(client.frame(Bytes(1 << 20, 'x')));
    ASSERT_TRUE(client.frame("after"));
    EXPECT_EQ(client.reply(), "before");
    EXPECT_EQ(client.reply(),
              "the request has 1048578 bytes, and a node takes at most 1000 at once (limits.frame_bytes): send less at "
              "once");
    EXPECT_EQ(client.reply(), "after");
    EXPECT_EQ(client.ask(Bytes(998, 'y')), Bytes(998, 'y')) << "as long as it may be";
    ASSERT_TRUE(client.frame("noise" + Bytes(2000, 'x')));
    EXPECT_TRUE(client.closes());
}

TEST_P(ListenerTest, AnswersFramesHoweverTheyArrive) {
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

TEST_P(ListenerTest, DepthIsBoundedAndTheRestWaitsUnread) {
    serve();
    Peer p = peer();
    Peer other = peer();
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(p.frame("hold" + std::to_string(i)));
    for (int answered = 0; answered < 50;) {
        // "free" answers the calls held by then. Only after that are the next ones read.
        ASSERT_EQ(other.ask("free"), "free");
        std::int64_t held = on_loop([this] { return static_cast<std::int64_t>(echo_.most_held()); });
        ASSERT_LE(held, 16);
        if (held == 0) continue;
        ASSERT_EQ(p.reply(), "hold" + std::to_string(answered));
        ++answered;
    }
    EXPECT_EQ(echo_.most_held(), 16u);
}

TEST_F(LoopListenerTest, ManyRequestsOfOnePeerDoNotStandBeforeTheOneOfAnother) {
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

TEST(Reactor, ATurnEndsWhenItHasCarriedItsRequests) {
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

TEST_P(ListenerTest, WhatIsNoFramedCallIsClosed) {
    serve();
    const Bytes noise[] = {"GET / HTTP/1.1\r\n\r\n",
                           Bytes("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11),         // a TLS hello
                           Bytes("\x80\x01\x00\x01\x00\x00\x00\x03get\x00\x00\x00\x00", 15),  // unframed binary
                           Bytes("\x00\x00\x00\x00", 4),                                      // an empty frame
                           Bytes("\xff\xff\xff\xff\x80\x01", 6),                              // a length of -1
                           Bytes("\x00\x00\x00\x20\x00\x00\x00\x03get", 11),                  // non-strict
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

TEST_P(ListenerTest, AClaimTakesNoMemory) {
    limits_.frame_bytes = 1 << 30;
    serve();
    std::vector<Peer> peers;
    for (int i = 0; i < 20; ++i) {
        peers.push_back(peer());
        // A frame that claims 2^30 bytes, of which sixteen arrive.
        ASSERT_TRUE(
            peers.back().send(Bytes("\x40\x00\x00\x00\x80\x01\x00\x01\x00\x00\x00\x03get\x00\x00\x00\x00\x0c", 20)));
    }
    EXPECT_EQ(peer().ask("others are served"), "others are served");
    // Waits until the 20 bytes of every client were read.
    while (on_loop([this] { return budget_.used; }) < 20u * 20u) {
    }
    EXPECT_LT(on_loop([this] { return budget_.used; }), 64u * 1024);
    EXPECT_EQ(counted("closed_malformed"), 0);
}

TEST_P(ListenerTest, WhoeverBeginsToSpeakMustGoOnAndWhoeverIsSilentMayStay) {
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

TEST_P(ListenerTest, PeersThatNeverSpeakAreIdle) {
    limits_.idle = milliseconds(50);
    serve();
    EXPECT_TRUE(peer().closes());
    EXPECT_EQ(counted("closed_idle"), 1);
}

TEST_P(ListenerTest, WhoeverWasSilentLongestMakesRoom) {
    limits_.connections = 2;
    limits_.handshake = milliseconds(20);
    serve();
    Peer waiting = peer();
    ASSERT_TRUE(waiting.frame("hold"));
    Peer silent = peer();
    EXPECT_EQ(silent.ask("one"), "one");
    Bytes answer;
    // Only after it was idle for a while.
    for (int i = 0; i < 10'000 && answer != "free"; ++i) answer = peer().ask("free");
    EXPECT_EQ(answer, "free");
    EXPECT_TRUE(silent.closes());
    EXPECT_GE(counted("closed_made_room"), 1);
    EXPECT_EQ(waiting.reply(), "hold");
}

TEST_P(ListenerTest, AFrameMustBecomeWholeInTime) {
    limits_.frame = milliseconds(50);
    serve();
    Peer p = peer();
    EXPECT_EQ(p.ask("one"), "one");
    ASSERT_TRUE(p.send(Bytes("\x00\x00\x00\x07\x80\x01pi", 8)));
    EXPECT_TRUE(p.closes());
    EXPECT_EQ(counted("closed_frame_timeout"), 1);
}

TEST_P(ListenerTest, IdlePeersAreClosedButNotThoseThatWaitForAnAnswer) {
    limits_.idle = milliseconds(50);
    serve();
    Peer waiting = peer();
    ASSERT_TRUE(waiting.frame("hold"));
    Peer idle = peer();
    EXPECT_EQ(idle.ask("one"), "one");
    EXPECT_TRUE(idle.closes());
    EXPECT_EQ(counted("closed_idle"), 1);
    EXPECT_EQ(peer().ask("free"), "free");
    EXPECT_EQ(waiting.reply(), "hold");
}

TEST_P(ListenerTest, ConnectionsAreCapped) {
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
    Bytes answer;
    // The server notices the close a moment later.
    for (int i = 0; i < 1000 && answer != "3"; ++i) answer = peer().ask("3");
    EXPECT_EQ(answer, "3");
}

TEST_P(ListenerTest, APeerThatTakesNoRepliesIsBoundedAndClosed) {
    limits_.frame = milliseconds(100);
    serve();
    Peer greedy = peer();
    for (int i = 0; i < 2000; ++i)
        if (!greedy.frame("much")) break;  // asks for 200 MB of replies and reads none
    while (counted("closed_reply_timeout") == 0) {
        ASSERT_LT(on_loop([this] { return budget_.used; }), 8u << 20);
        ASSERT_EQ(peer().ask("others are served"), "others are served");
    }
}

TEST_P(ListenerTest, AHalfClosedPeerStillGetsItsAnswers) {
    serve();
    Peer p = peer();
    ASSERT_TRUE(p.frame("hold") && p.frame("now"));
    p.end_output();
    EXPECT_EQ(peer().ask("free"), "free");
    EXPECT_EQ(p.reply(), "hold");
    EXPECT_EQ(p.reply(), "now");
    EXPECT_TRUE(p.closes());
}

TEST_P(ListenerTest, AnAnswerForAGoneConnectionHasNowhereToGo) {
    serve();
    {
        Peer p = peer();
        ASSERT_TRUE(p.frame("hold") && p.frame("hold") && p.frame("bad"));
        EXPECT_TRUE(p.closes());
    }
    EXPECT_EQ(echo_.forgotten(), 2);
    EXPECT_EQ(peer().ask("free"), "free");
}

TEST_P(ListenerTest, OverTheBudgetNewPeersAreRefusedAndOldOnesGoOn) {
    limits_.frame = milliseconds(200);
    budget_.limit = 200'000;
    serve();
    Peer old = peer();
    EXPECT_EQ(old.ask("1"), "1");
    Peer big = peer();
    ASSERT_TRUE(big.send(Bytes("\x00\x0f\x00\x00\x80\x01", 6) + Bytes(500'000, 'x')));
    while (!on_loop([this] { return budget_.met(); })) {
    }
    EXPECT_TRUE(peer().closes());
    EXPECT_EQ(old.ask("2"), "2");
    EXPECT_TRUE(big.closes());
    EXPECT_EQ(peer().ask("3"), "3") << "its memory is back";
}

TEST(ListenAddress, ReadsAndRefuses) {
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

}  // namespace
}  // namespace ashlar::host
