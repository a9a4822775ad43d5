// Tests the transports of a node in a large cluster, on real loopback sockets.
#include <gtest/gtest.h>

#include <cstring>
#include <list>
#include <set>

#include "host/os/process_limits.h"
#include "peer_node.h"
#include "stranger.h"

namespace ashlar::host::test {
namespace {

/// One ZeroMQ socket that listens on many ports, and notes which probes have arrived.
class ManyListeners {
public:
    explicit ManyListeners(std::size_t count) {
        socket_.set(zmq::sockopt::linger, 0);
        while (addresses.size() < count) {
            socket_.bind("tcp://127.0.0.1:*");
            addresses.push_back(socket_.get(zmq::sockopt::last_endpoint).substr(std::strlen("tcp://")));
        }
    }
    std::size_t probes_received() {
        for (zmq::message_t part; socket_.recv(part, zmq::recv_flags::dontwait);) {
            auto reader = wire::FrameReader::open(View(part.data<char>(), part.size()), wire::cluster_mark("ashlar"));
            for (wire::Message message; reader && reader->next(message);)
                if (const auto* probe = std::get_if<wire::Probe>(&message)) refs_.insert(probe->ref.value);
        }
        return refs_.size();
    }

    std::vector<std::string> addresses;

private:
    zmq::context_t context_;
    zmq::socket_t socket_{context_, zmq::socket_type::router};
    std::set<std::uint64_t> refs_;
};

/// Limits under which a slow test machine drops nothing.
PeerLimits patient_limits() {
    PeerLimits out;
    out.handshake = out.silence = out.unsent = out.stale = seconds(60);
    return out;
}

void probe_all_in_one_turn(PeerNode& node, const std::vector<std::string>& addresses) {
    node.on_loop([&] {
        for (std::uint64_t n = 0; n < addresses.size(); ++n)
            ASSERT_TRUE(node.background().send({NodeId{}, addresses[n]}, wire::Probe{wire::Ref{n}, NodeId{}}));
    });
}

TEST(ManyPeers, MessagesSentAtOnceToMoreThanAThousandPeersAllArrive) {
    // This exceeds both ZeroMQ's default limit on sockets and the default of limits.peer_connections.
    constexpr std::size_t count = 1100;
    if (raise_descriptor_limit() < 8 * count) GTEST_SKIP() << "this test needs " << 8 * count << " file descriptors";
    ManyListeners listeners(count);
    PeerNode node({.limits = patient_limits()});
    probe_all_in_one_turn(node, listeners.addresses);
    EXPECT_TRUE(wait_for([&] { return listeners.probes_received() == count; })) << listeners.probes_received();
    EXPECT_EQ(node.figure("background_not_taken") + node.figure("background_dropped"), 0);
    EXPECT_TRUE(wait_for([&] { return node.queued_bytes() == 0; }));
}

TEST(ManyPeers, AnIdleBackgroundSocketIsClosedToMakeRoomForANewOne) {
    PeerLimits limits = impatient();
    limits.connections = 1;
    PeerNode node({.node = 1, .limits = limits});
    PeerNode first({.node = 2});
    ASSERT_TRUE(wait_for([&] { return node.whisper(first.background_at(), 1) && first.heard_count() != 0; }));
    ManyListeners others(60);
    std::size_t next = 0;
    EXPECT_TRUE(wait_for([&] {
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
        node.whisper(others.addresses[next++ % others.addresses.size()], 1);
        return first.figure("background_connections") == 0;
    }));
}

TEST(ManyPeers, QueuesToSlowNodesShareAMemoryBudgetAndDoNotBlockHealthyNodes) {
    PeerLimits limits = patient_limits();
    limits.queue_bytes = 1 << 20;
    limits.all_queues_bytes = 2 << 20;
    PeerNode node({.node = 1, .limits = limits});
    PeerNode healthy({.node = 2});
    constexpr std::uint64_t slow_nodes = 10;
    {
        const std::list<BlackHole> slow(slow_nodes);
        std::uint64_t id = 100;
        wire::WriteRequest write;
        const Bytes entry(20'000, 'e');
        write.key.key = "key";
        write.entry = entry;
        for (const BlackHole& one : slow) {
            node.on_loop([&] {
                const port::Peer peer{NodeId{++id}, one.address()};
                while (id % 2 == 0 ? node.link().send(peer, write) : node.background().send(peer, write)) {
                }
            });
        }
        EXPECT_GT(node.queued_bytes(), limits.queue_bytes);
        EXPECT_LE(node.queued_bytes(), limits.all_queues_bytes + slow_nodes * QueueBudget::guaranteed_bytes);
        EXPECT_TRUE(node.say(healthy, 1));
        EXPECT_TRUE(node.whisper(healthy.background_at(), 2));
        EXPECT_TRUE(wait_for([&] { return healthy.heard_count() == 2; }));
    }
    const std::size_t before = node.queued_bytes();
    EXPECT_TRUE(wait_for([&] { return node.queued_bytes() < before - 500'000; })) << "a lost link returns its share";
}

TEST(ManyPeers, AQueueThatLargeEntriesHaveFilledHasABoundedReserveForSmallMessages) {
    PeerLimits limits = patient_limits();
    limits.queue_bytes = 1 << 20;
    limits.all_queues_bytes = 2 << 20;
    PeerNode node({.node = 1, .limits = limits});
    const std::list<BlackHole> slow(2);
    std::size_t small = 0, medium = 0, large = 0;
    node.on_loop([&] {
        const auto fill = [&](NodeId id, const BlackHole& peer, std::size_t entry_bytes) {
            const Bytes entry(entry_bytes, 'e');
            wire::WriteRequest write;
            write.entry = entry;
            std::size_t queued = 0;
            while (queued < limits.all_queues_bytes && node.link().send({id, peer.address()}, write))
                queued += entry_bytes;
            return queued;
        };
        // The second queue uses so much of the budget that the first one is far above its allowance.
        fill(NodeId{2}, slow.front(), 100'000);
        fill(NodeId{3}, slow.back(), 100'000);
        large = fill(NodeId{2}, slow.front(), 40'000);
        medium = fill(NodeId{2}, slow.front(), 5'000);
        small = fill(NodeId{2}, slow.front(), 500);
    });
    EXPECT_EQ(large, 0u);
    EXPECT_GT(medium, limits.queue_bytes / 32);
    EXPECT_LE(medium, limits.queue_bytes / 16);
    EXPECT_GT(small, limits.queue_bytes / 32);
    EXPECT_LE(small + medium, limits.queue_bytes / 8);
}

TEST(ManyPeers, EarlyCopiesForASlowNodeLeaveMostOfItsQueueToOtherWrites) {
    PeerLimits limits = patient_limits();
    limits.queue_bytes = 1 << 20;
    PeerNode node({.node = 1, .limits = limits});
    const BlackHole slow;
    std::size_t copies = 0, writes = 0;
    node.on_loop([&] {
        const Bytes entry(500, 'e');
        const auto fill = [&](bool is_early_copy) {
            wire::WriteRequest write;
            write.entry = entry;
            write.is_early_copy = is_early_copy;
            std::size_t queued = 0;
            while (queued < limits.queue_bytes && node.link().send({NodeId{2}, slow.address()}, write))
                queued += entry.size();
            return queued;
        };
        copies = fill(true);
        writes = fill(false);
    });
    EXPECT_GT(copies, limits.queue_bytes / 16);
    EXPECT_LE(copies, limits.queue_bytes / 8);
    EXPECT_GT(writes, limits.queue_bytes * 3 / 4);
}

TEST(ManyPeers, IdleConnectionsCloseWithoutThePeerBeingReportedAsLost) {
    PeerLimits limits = patient_limits();
    limits.heartbeat = milliseconds(20);
    limits.unused = milliseconds(1);
    limits.idle_link = milliseconds(200);
    PeerLimits crowded = limits;
    crowded.links_kept = 1;
    PeerNode node({.node = 1, .limits = crowded});
    std::list<PeerNode> peers;
    for (std::uint64_t id = 2; id <= 4; ++id) peers.emplace_back(StationWish{.node = id, .limits = limits});
    const auto sum = [&](const std::function<std::int64_t(PeerNode&)>& of) {
        std::int64_t out = 0;
        for (PeerNode& peer : peers) out += of(peer);
        return out;
    };
    const auto heard = [](PeerNode& peer) { return static_cast<std::int64_t>(peer.heard_count()); };

    for (PeerNode& peer : peers) ASSERT_TRUE(node.say(peer, 1));
    ASSERT_TRUE(
        wait_for([&] { return sum([](PeerNode& peer) { return peer.figure("peer_link_closed_idle"); }) == 2; }));
    EXPECT_EQ(node.figure("peer_link_closed_idle"), 2);
    EXPECT_EQ(node.figure("peer_link_dialled"), 3) << "an idle link is not dialled again";
    for (PeerNode& peer : peers) {
        EXPECT_EQ(node.lost_count(peer.id()) + peer.lost_count(node.id()), 0u);
        EXPECT_TRUE(node.say(peer, 2)) << "the next message dials at once";
    }
    EXPECT_TRUE(wait_for([&] { return sum(heard) == 6; }));
}

}  // namespace
}  // namespace ashlar::host::test
