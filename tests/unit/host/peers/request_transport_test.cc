// Well-behaved nodes on real loopback sockets: order, batches, reconnects, limits.
#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <numeric>
#include <thread>

#include "peer_node.h"
#include "stranger.h"

namespace ashlar::host::test {
namespace {

std::vector<std::uint64_t> counting(std::uint64_t from, std::uint64_t to) {
    std::vector<std::uint64_t> out(to - from);
    std::iota(out.begin(), out.end(), from);
    return out;
}

TEST(RequestTransport, ThousandsOfMessagesArriveInOrderInFewerFrames) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    constexpr std::uint64_t turns = 100;
    constexpr std::uint64_t each = 50;
    for (std::uint64_t turn = 0; turn < turns; ++turn)
        a.on_loop([&] {
            for (std::uint64_t n = 0; n < each; ++n)
                ASSERT_TRUE(a.say_here(b.id(), b.link_at(), turn * each + n, Bytes(500, 'v')));
        });
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == turns * each; })) << b.heard_count();
    EXPECT_EQ(b.refs(a.id()), counting(0, turns * each));
    // Messages of one turn share a frame. Heartbeats and the greeting are frames, too.
    EXPECT_LT(a.figure("peer_link_frames_out"), static_cast<std::int64_t>(turns * each / 10));
    EXPECT_EQ(a.figure("peer_link_messages_out"), static_cast<std::int64_t>(turns * each));
    EXPECT_EQ(b.figure("peer_link_messages_in"), static_cast<std::int64_t>(turns * each));
}

TEST(RequestTransport, ThreeNodesSpeakAllWaysAtOnce) {
    std::vector<std::unique_ptr<PeerNode>> all;
    for (std::uint64_t node = 1; node <= 3; ++node)
        all.push_back(std::make_unique<PeerNode>(StationWish{.node = node}));
    constexpr std::uint64_t each = 500;
    for (std::uint64_t n = 0; n < each; ++n)
        for (auto& from : all)
            for (auto& to : all)
                if (from != to) {
                    ASSERT_TRUE(from->say(*to, n));
                }
    for (auto& to : all) ASSERT_TRUE(wait_for([&] { return to->heard_count() == 2 * each; })) << to->heard_count();
    for (auto& from : all)
        for (auto& to : all)
            if (from != to) {
                EXPECT_EQ(to->refs(from->id()), counting(0, each));
            }
}

TEST(RequestTransport, TwoThatDialEachOtherAtOnceLoseNothing) {
    for (int round = 0; round < 40; ++round) {
        PeerNode a({.node = 1});
        PeerNode b({.node = 2});
        std::thread other([&] { b.say(a, 1); });
        EXPECT_TRUE(a.say(b, 1));
        other.join();
        ASSERT_TRUE(wait_for([&] { return a.heard_count() == 1 && b.heard_count() == 1; })) << "round " << round;
        EXPECT_EQ(a.lost_count(b.id()) + b.lost_count(a.id()), 0u) << "round " << round;
    }
}

TEST(RequestTransport, AnswersComeBackOnTheConnectionOfTheAsker) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    b.echo();
    // b does not know an address of a: it has to use the connection that a opened.
    for (int n = 0; n < 100; ++n) a.on_loop([&] { ASSERT_TRUE(a.link().send({b.id(), b.link_at()}, wire::Probe{})); });
    ASSERT_TRUE(wait_for([&] { return a.answers() == 100; })) << a.answers();
    EXPECT_EQ(b.figure("peer_link_dialled"), 0);
    EXPECT_EQ(a.figure("peer_link_dialled"), 1);
}

TEST(RequestTransport, LargeEntriesArriveWhole) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    Bytes large(5 << 20, 'L');
    for (std::uint64_t n = 0; n < 6; ++n) {
        while (!a.say(b, n, large)) std::this_thread::sleep_for(std::chrono::milliseconds(5));
        ASSERT_TRUE(wait_for([&] { return b.heard_count() == n + 1; }));
    }
    EXPECT_EQ(b.refs(a.id()), counting(0, 6));
    for (const PeerNode::Word& word : b.words()) EXPECT_EQ(word.bytes, large.size());
}

TEST(RequestTransport, WhatNoFrameHoldsIsNotTaken) {
    PeerNode a({.node = 1, .limits = {.queue_bytes = 64 << 20}});
    PeerNode b({.node = 2});
    EXPECT_FALSE(a.say(b, 1, Bytes(wire::frame_bytes_max + 1, 'x')));
    ASSERT_TRUE(a.say(b, 2));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
    EXPECT_EQ(b.refs(a.id()), counting(2, 3));
}

TEST(RequestTransport, AKilledPeerIsTold) {
    PeerNode a({.node = 1});
    auto b = std::make_unique<PeerNode>(StationWish{.node = 2});
    ASSERT_TRUE(a.say(*b, 1));
    ASSERT_TRUE(wait_for([&] { return b->heard_count() == 1; }));
    b.reset();
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{2}) > 0; }));
}

TEST(RequestTransport, ReturnsToAPeerThatComesBack) {
    PeerNode a({.node = 1});
    auto b = std::make_unique<PeerNode>(StationWish{.node = 2});
    std::string at = b->link_at();
    ASSERT_TRUE(a.say(*b, 1));
    ASSERT_TRUE(wait_for([&] { return b->heard_count() == 1; }));
    b.reset();
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{2}) > 0; }));
    b = std::make_unique<PeerNode>(StationWish{.node = 2, .incarnation = 2, .link = at});
    // During the pause between two dials no message is accepted.
    std::uint64_t ref = 2;
    ASSERT_TRUE(wait_for([&] {
        a.say(*b, ref++);
        return b->heard_count() != 0;
    }));
    EXPECT_GT(a.figure("peer_link_not_taken") + a.figure("peer_link_dialled"), 1);
}

TEST(RequestTransport, ANobodyIsNotDialledWithoutPause) {
    PeerNode a({.node = 1, .limits = {.redial_min = seconds(60), .redial_max = seconds(60)}});
    std::string nowhere;
    {
        PeerNode gone({.node = 9});
        nowhere = gone.link_at();
    }
    bool taken = false;
    a.on_loop([&] { taken = a.say_here(NodeId{9}, nowhere, 1); });
    EXPECT_TRUE(taken) << "the first word waits for the dial";
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{9}) == 1; }));
    a.on_loop([&] { taken = a.say_here(NodeId{9}, nowhere, 2); });
    EXPECT_FALSE(taken);
    EXPECT_EQ(a.figure("peer_link_dialled"), 1);
    a.on_loop([&] { taken = a.say_here(NodeId{9}, "no address", 3); });
    EXPECT_FALSE(taken);
}

TEST(RequestTransport, WhereADialHangsTheConnectionOfTheOtherIsUsed) {
    BlackHole hole;
    // Neither side times out within this test.
    PeerNode a({.node = 1, .limits = {.handshake = seconds(3600)}});
    PeerNode b({.node = 2, .limits = {.handshake = seconds(3600)}});
    bool taken = false;
    a.on_loop([&] { taken = a.say_here(b.id(), hole.address(), 1); });
    ASSERT_TRUE(taken) << "it waits for the dial";
    ASSERT_TRUE(b.say(a, 77));
    ASSERT_TRUE(wait_for([&] { return a.heard_count() == 1; }));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; })) << "what waited has left by the other way";
    a.on_loop([&] { taken = a.say_here(b.id(), hole.address(), 2); });
    EXPECT_TRUE(taken);
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 2; }));
    EXPECT_EQ(b.refs(a.id()), (std::vector<std::uint64_t>{1, 2}));
    EXPECT_EQ(a.lost_count(b.id()), 0u) << "nothing was lost";
}

TEST(RequestTransport, NobodyButTheNodeMeantIsSpokenTo) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    bool taken = false;
    a.on_loop([&] { taken = a.say_here(NodeId{77}, b.link_at(), 1); });
    EXPECT_TRUE(taken);
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{77}) == 1; }));
    EXPECT_EQ(a.figure("peer_link_refused_another_node"), 1);
    EXPECT_EQ(b.heard_count(), 0u);
    ASSERT_TRUE(a.say(b, 2));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
}

TEST(RequestTransport, OtherClustersAndPartsRefuseEachOtherInWords) {
    PeerNode a({.node = 1});
    PeerNode other_cluster({.node = 2, .cluster = "staging"});
    PeerNode other_parts({.node = 3, .parts = "partitioner ordered 1.0.0"});
    ASSERT_TRUE(a.say(other_cluster, 1));
    ASSERT_TRUE(a.say(other_parts, 1));
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{2}) == 1 && a.lost_count(NodeId{3}) == 1; }));
    EXPECT_TRUE(
        wait_for([&] { return a.log().says("belongs to cluster 'staging', but this node belongs to 'ashlar'"); }));
    // The other side logs the same, unless this side closed before its greeting was read.
    EXPECT_TRUE(wait_for([&] {
        return a.log().says(
            "uses different plugins: partitioner is equal_partitions 1.0.0 on this node and ordered 1.0.0 on the "
            "other");
    }));
    EXPECT_EQ(a.figure("peer_link_refused_cluster"), 1);
    EXPECT_EQ(a.figure("peer_link_refused_parts"), 1);
    EXPECT_EQ(other_cluster.heard_count() + other_parts.heard_count(), 0u);
    EXPECT_FALSE(a.say(other_cluster, 2)) << "no dial for a while";
    EXPECT_EQ(a.figure("peer_link_dialled"), 2);
}

TEST(RequestTransport, AQueueThatIsFullRefuses) {
    PeerNode a({.node = 1, .limits = {.queue_bytes = 64 << 10, .handshake = seconds(60)}});
    PeerNode b({.node = 2});
    std::vector<bool> taken;
    // In one turn, so that nothing is sent meanwhile.
    a.on_loop([&] {
        for (std::uint64_t n = 0; n < 100; ++n) taken.push_back(a.say_here(b.id(), b.link_at(), n, Bytes(4000, 'q')));
    });
    auto many = static_cast<std::uint64_t>(std::count(taken.begin(), taken.end(), true));
    EXPECT_EQ(many, 16u);
    EXPECT_EQ(a.figure("peer_link_not_taken"), static_cast<std::int64_t>(100 - many));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == many; }));
    EXPECT_EQ(b.refs(a.id()), counting(0, many)) << "what was refused was not said, what was taken was";
    ASSERT_TRUE(a.say(b, 1000)) << "room again";
}

TEST(RequestTransport, AFullQueueNeedsLittleMoreMemoryThanItsLimit) {
    const auto allocated_bytes = [] {
        const auto info = ::mallinfo2();
        return info.uordblks + info.hblkhd;
    };
    constexpr std::size_t queue_bytes = 20 << 20;
    PeerNode a({.node = 1, .limits = {.queue_bytes = queue_bytes}});
    PeerNode b({.node = 2});
    ASSERT_TRUE(a.say(b, 0));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
    const Bytes value(1 << 20, 'q');
    const std::size_t before = allocated_bytes();
    std::uint64_t sent = 1;
    a.on_loop([&] {
        while (a.say_here(b.id(), b.link_at(), sent, value)) ++sent;
        EXPECT_LT(allocated_bytes(), before + queue_bytes + queue_bytes / 4);
    });
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == sent; }));
    EXPECT_EQ(b.refs(a.id()), counting(0, sent));
}

TEST(RequestTransport, ASilentConnectionIsKeptAliveBySignsOfLife) {
    PeerLimits quick{.heartbeat = milliseconds(20), .silence = seconds(20)};
    PeerNode a({.node = 1, .limits = quick});
    PeerNode b({.node = 2, .limits = quick});
    ASSERT_TRUE(a.say(b, 1));
    std::int64_t before = b.figure("peer_link_frames_in");
    ASSERT_TRUE(wait_for([&] { return b.figure("peer_link_frames_in") > before + 5; }));
    EXPECT_EQ(b.heard_count(), 1u);
    EXPECT_EQ(a.lost_count(b.id()), 0u);
}

TEST(RequestTransport, APeerThatTakesNothingIsGivenUpThoughItSpeaks) {
    // The peer's silence must not matter in this test.
    PeerNode a(
        {.node = 1, .limits = {.heartbeat = milliseconds(20), .silence = seconds(3600), .unsent = milliseconds(100)}});
    Stranger stranger(a.link_at());
    ASSERT_TRUE(stranger.send(greeting_frame(guise(7))) && stranger.gets(1));
    ASSERT_TRUE(wait_for([&] {
        bool taken = false;
        a.on_loop([&] { taken = a.say_here(NodeId{7}, {}, 1, Bytes(1 << 20, 'x')); });
        return !taken || a.lost_count(NodeId{7}) == 1;
    })) << "more than the sockets hold";
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{7}) == 1; }));
    EXPECT_EQ(a.figure("peer_link_closed_send_timeout"), 1);
}

TEST(RequestTransport, WhoLooksForAnotherNodeHereBreaksNoLink) {
    PeerNode a({.node = 1});
    PeerNode b({.node = 2});
    ASSERT_TRUE(a.say(b, 1));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
    // b was replaced with an empty disk, and a still has messages for b's old identity.
    for (std::uint64_t old_id = 70; old_id < 75; ++old_id) {
        a.on_loop([&] { a.say_here(NodeId{old_id}, b.link_at(), 5); });
        ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{old_id}) == 1; }));
    }
    ASSERT_TRUE(wait_for([&] { return b.figure("peer_link_open") == 1; })) << "they hung up";
    ASSERT_TRUE(a.say(b, 2));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 2; }));
    EXPECT_EQ(b.lost_count(a.id()), 0u);
    EXPECT_EQ(a.lost_count(b.id()), 0u);
    EXPECT_EQ(b.figure("peer_link_closed_superseded"), 0);
}

TEST(RequestTransport, NorIsItDialledAgainByItself) {
    PeerNode a({.node = 1, .limits = {.heartbeat = milliseconds(10), .refused_rest = milliseconds(20)}});
    PeerNode b({.node = 2});
    a.on_loop([&] { a.say_here(NodeId{77}, b.link_at(), 5); });
    ASSERT_TRUE(wait_for([&] { return a.lost_count(NodeId{77}) == 1; }));
    ASSERT_TRUE(a.say(b, 1));
    const std::int64_t before = b.figure("peer_link_frames_in");
    ASSERT_TRUE(wait_for([&] { return b.figure("peer_link_frames_in") > before + 20; })) << "signs of life";
    EXPECT_EQ(a.figure("peer_link_dialled"), 2);
}

TEST(RequestTransport, ANewLifeSupersedesTheConnectionOfTheOld) {
    PeerNode b({.node = 2});
    auto first = std::make_unique<PeerNode>(StationWish{.node = 1});
    PeerNode second({.node = 1, .incarnation = 2});
    ASSERT_TRUE(first->say(b, 1));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 1; }));
    ASSERT_TRUE(second.say(b, 2));
    ASSERT_TRUE(wait_for([&] { return b.heard_count() == 2; }));
    ASSERT_TRUE(wait_for([&] { return b.lost_count(NodeId{1}) == 1; }));
    ASSERT_TRUE(wait_for([&] { return first->lost_count(NodeId{2}) == 1; }));
}

}  // namespace
}  // namespace ashlar::host::test
