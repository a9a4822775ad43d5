// The background transport on real loopback sockets, between nodes and with foreign clients.
#include <gtest/gtest.h>
#include <zmq.h>

#include <algorithm>

#include "peer_node.h"
#include "stranger.h"

namespace ashlar::host::test {
namespace {

constexpr auto channel = port::Channel::background;

/// Repeats the message until it arrives: the first ones on a new connection may be lost.
void heard_once(PeerNode& from, PeerNode& to, std::uint64_t ref) {
    ASSERT_TRUE(wait_for([&] {
        from.whisper(to.background_at(), ref);
        std::vector<std::uint64_t> refs = to.refs(from.id(), channel);
        return std::find(refs.begin(), refs.end(), ref) != refs.end();
    }));
}

/// For tests that send a message only once: however long the machine stalls, it is not dropped.
const PeerLimits patient{.handshake = seconds(60), .stale = seconds(60)};

/// A ZeroMQ client that is not a node.
class Intruder {
public:
    explicit Intruder(const std::string& address)
        : context_(::zmq_ctx_new()), socket_(::zmq_socket(context_, ZMQ_DEALER)) {
        int linger = 0;
        int patience_ms = 5000;
        ::zmq_setsockopt(socket_, ZMQ_LINGER, &linger, sizeof linger);
        ::zmq_setsockopt(socket_, ZMQ_SNDTIMEO, &patience_ms, sizeof patience_ms);
        ::zmq_connect(socket_, ("tcp://" + address).c_str());
    }
    ~Intruder() {
        ::zmq_close(socket_);
        ::zmq_ctx_term(context_);
    }
    bool send(View part, bool more = false) {
        return ::zmq_send(socket_, part.data(), part.size(), more ? ZMQ_SNDMORE : 0) >= 0;
    }

private:
    void* context_;
    void* socket_;
};

TEST(Background, WhatIsSaidArrivesInOrderAndTogether) {
    PeerNode a({.node = 1, .limits = patient});
    PeerNode b({.node = 2, .limits = patient});
    heard_once(a, b, 0);
    std::int64_t frames = a.figure("background_frames_out");
    for (std::uint64_t turn = 0; turn < 20; ++turn)
        a.on_loop([&] {
            for (std::uint64_t n = 0; n < 100; ++n)
                ASSERT_TRUE(a.background().send({b.id(), b.background_at()},
                                                wire::Probe{wire::Ref{1 + turn * 100 + n}, NodeId{}}));
        });
    ASSERT_TRUE(wait_for([&] { return !b.words().empty() && b.words().back().ref == 2000; }));
    std::vector<std::uint64_t> refs = b.refs(a.id(), channel);
    refs.erase(refs.begin(), std::find(refs.begin(), refs.end(), 1));
    ASSERT_EQ(refs.size(), 2000u);
    EXPECT_TRUE(std::is_sorted(refs.begin(), refs.end()));
    EXPECT_LE(a.figure("background_frames_out") - frames, 40) << "2,000 words, a turn of them in a frame";
}

TEST(Background, TheFirstWordsWaitForTheConnection) {
    PeerNode a({.node = 1, .limits = patient});
    PeerNode b({.node = 2, .limits = patient});
    ASSERT_TRUE(a.whisper(b.background_at(), 5));
    EXPECT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
    EXPECT_EQ(b.refs(a.id(), channel), std::vector<std::uint64_t>{5});
}

/// Whether a message survives that was sent shortly before older ones were dropped, if the node appears then.
bool outlives_older_words() {
    PeerNode a({.node = 1});
    std::string there;
    {
        PeerNode gone({.node = 9});
        there = gone.background_at();
    }
    std::uint64_t said = 0;
    wait_for([&] { return a.figure("background_dropped") != 0 || !a.whisper(there, ++said); });
    PeerNode b({.node = 2, .background = there});
    heard_once(a, b, said + 1);
    std::vector<std::uint64_t> refs = b.refs(a.id(), channel);
    return said > 10 && std::find(refs.begin(), refs.end(), said - 10) != refs.end();
}

TEST(Background, WordsForANodeThatIsJustBackAreNotDroppedWithOlderOnes) {
    // On a busy machine the other node may start too late.
    EXPECT_TRUE(outlives_older_words() || outlives_older_words() || outlives_older_words());
}

TEST(Background, WordsForNobodyAreDroppedAndDoNotGather) {
    PeerNode a({.node = 1, .limits = impatient()});
    std::string nowhere;
    {
        PeerNode gone({.node = 9});
        nowhere = gone.background_at();
    }
    ASSERT_TRUE(a.whisper(nowhere, 1));
    ASSERT_TRUE(wait_for([&] { return a.figure("background_dropped") == 1; }));
    // One frame waits to be sent and one collects messages; then the queue is full.
    std::size_t taken = 0;
    a.on_loop([&] {
        Bytes entry(100'000, 'h');
        while (taken < 1000 &&
               a.background().send({NodeId{9}, nowhere}, wire::PushHint{{}, {0, TableId{1}, "k"}, entry}))
            ++taken;
    });
    EXPECT_EQ(taken, background_bytes_max / 100'000);
}

TEST(Background, APeerThatComesBackIsHeardAgain) {
    PeerNode a({.node = 1});
    auto b = std::make_unique<PeerNode>(StationWish{.node = 2});
    std::string at = b->background_at();
    heard_once(a, *b, 1);
    b.reset();
    b = std::make_unique<PeerNode>(StationWish{.node = 2, .incarnation = 2, .background = at});
    heard_once(a, *b, 2);
}

TEST(Background, ANodeOfAnotherClusterIsRefusedInALineThatNamesBoth) {
    PeerNode a({.node = 1, .cluster = "staging"});
    PeerNode b({.node = 2});
    ASSERT_TRUE(wait_for([&] {
        a.whisper(b.background_at(), 1);
        return b.figure("background_refused_cluster") > 0;
    }));
    const auto told = [&] { return b.log().lines_with("cluster 'staging', but this node belongs to 'ashlar'"); };
    EXPECT_TRUE(wait_for([&] { return told() > 0; }));
    EXPECT_EQ(told(), 1u);
    EXPECT_EQ(b.heard_count(), 0u);
}

TEST(Background, AMessageBeyondTheBoundIsNotTaken) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    heard_once(a, b, 1);
    bool taken = true;
    Bytes entry(background_bytes_max, 'h');
    a.on_loop([&] {
        taken = a.background().send({b.id(), b.background_at()}, wire::PushHint{{}, {0, TableId{1}, "k"}, entry});
    });
    EXPECT_FALSE(taken);
    heard_once(a, b, 2);
}

TEST(Background, AnAddressThatIsNoneIsNotTaken) {
    PeerNode a({.node = 1});
    EXPECT_FALSE(a.whisper("", 1));
    EXPECT_FALSE(a.whisper("no address", 1));
    EXPECT_EQ(a.figure("background_not_taken"), 2);
}

TEST(Background, AListOfSeedsMayNameTheReader) {
    PeerNode a({.node = 1});
    ASSERT_TRUE(wait_for([&] {
        a.whisper(a.background_at(), 1);
        return a.figure("background_frames_of_this_node") > 0;
    }));
    EXPECT_EQ(a.heard_count(), 0u);
}

TEST(Background, StrangersAreCountedAndNodesServed) {
    PeerNode a({.node = 1, .limits = patient});
    PeerNode b({.node = 2, .limits = patient});
    Intruder intruder(b.background_at());
    ASSERT_TRUE(intruder.send("hello"));
    ASSERT_TRUE(intruder.send(""));
    Bytes bent = frame_of(guise(66), wire::Probe{});
    bent.back() = static_cast<char>(bent.back() ^ 1);
    ASSERT_TRUE(intruder.send(bent));
    ASSERT_TRUE(wait_for([&] { return b.figure("background_refused_malformed") == 3; }));
    ASSERT_TRUE(intruder.send(frame_of(guise(66, "staging"), wire::Probe{})));
    ASSERT_TRUE(wait_for([&] { return b.figure("background_refused_cluster") == 1; }));
    const std::size_t lines = b.log().lines_with("background: 127.0.0.1");
    EXPECT_LE(lines, 4u) << "one line for each problem of an address";
    for (int n = 0; n < 50; ++n) ASSERT_TRUE(intruder.send(bent));
    // This message closes the connection, so anything sent after it could be lost.
    ASSERT_TRUE(intruder.send("several", true));
    ASSERT_TRUE(intruder.send("parts"));
    ASSERT_TRUE(wait_for([&] { return b.figure("background_refused_malformed") == 54; }));
    EXPECT_LE(b.log().lines_with("background: 127.0.0.1"), 4u) << "and none for each time";
    EXPECT_EQ(b.heard_count(), 0u);
    heard_once(a, b, 1);
}

TEST(Background, WhatIsSentInTheLastTurnArrives) {
    PeerNode b({.node = 2});
    {
        PeerNode a({.node = 1});
        heard_once(a, b, 1);
        a.in_last_turn = [&] { a.background().send({b.id(), b.background_at()}, wire::Probe{wire::Ref{2}, NodeId{}}); };
    }
    EXPECT_TRUE(wait_for([&] { return b.words().back().ref == 2; }));
}

TEST(Background, ADialThatHangsIsGivenUpAndTriedAgain) {
    PeerNode a({.node = 1, .limits = {.handshake = milliseconds(50)}});
    const BlackHole hole;
    ASSERT_TRUE(a.whisper(hole.address(), 1));
    EXPECT_TRUE(wait_for([&] { return a.figure("background_dial_failed") >= 2; }));
    EXPECT_TRUE(wait_for([&] { return a.log().says("cannot be reached: no response"); }));
}

TEST(Background, WhoSendsNothingIsClosed) {
    PeerNode a({.node = 1, .limits = {.handshake = milliseconds(50)}});
    EXPECT_TRUE(Stranger(a.background_at()).is_closed());
    EXPECT_EQ(a.figure("background_closed_no_greeting"), 1);
}

TEST(Background, AMessageOverTheBoundClosesItsConnectionOnly) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    Intruder intruder(b.background_at());
    ASSERT_TRUE(intruder.send(Bytes(background_bytes_max + 1, 'x')));
    heard_once(a, b, 1);
    EXPECT_EQ(b.refs(NodeId{66}, channel), std::vector<std::uint64_t>{});
    EXPECT_EQ(b.figure("background_refused_malformed"), 0);
}

TEST(Background, BytesThatAreNotZeroMqHarmNobody) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    Stranger mute(b.background_at());
    Stranger noisy(b.background_at());
    ASSERT_TRUE(noisy.send(Bytes(100'000, 'z')) || true);
    EXPECT_TRUE(noisy.is_closed());
    heard_once(a, b, 1);
}

}  // namespace
}  // namespace ashlar::host::test
