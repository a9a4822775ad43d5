// Tests handshakes off the event loop with real sockets: many at once, clients that stall, and connections that close.
#include "host/security/handshakes.h"

#include <gtest/gtest.h>

#include <deque>
#include <thread>

#include "host/files/descriptor.h"
#include "tls_client.h"

namespace ashlar::host {
namespace {

using boost::asio::ip::tcp;
using test::Identity;
using test::Role;
using test::TlsClient;

class HandshakesTest : public ::testing::Test {
protected:
    HandshakesTest() {
        reactor_.at_turn_end([this] {
            if (ended_ >= expected_) reactor_.stop();
        });
    }
    /// A connected pair of sockets. The test holds both ends.
    struct Pair {
        explicit Pair(Reactor& reactor) : client(reactor.io()), server(reactor.io()) {
            tcp::acceptor acceptor(reactor.io(), tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
            client.connect(acceptor.local_endpoint());
            acceptor.accept(server);
            server.non_blocking(true);
        }
        tcp::socket client;
        tcp::socket server;
        std::shared_ptr<Handshake> handshake;
        std::string ended;  ///< "with NAME" or the reason for failure. Empty until the handshake ends.
    };

    void begin(Handshakes& all, Pair& pair) {
        pair.handshake =
            all.begin(pair.server, keys_, [this, &pair](std::unique_ptr<TlsSession> session, const std::string& why) {
                pair.ended = session ? "with " + session->peer().certificate.name : why;
                ++ended_;
            });
    }
    /// Acts as a client that completes its handshake.
    void shake(int socket) const {
        TlsClient client(&shop_);
        char bytes[16'384];
        for (Bytes out = client.shake();;) {
            if (!out.empty() && ::send(socket, out.data(), out.size(), MSG_NOSIGNAL) < 0) return;
            if (client.is_done()) return;
            const ssize_t got = ::recv(socket, bytes, sizeof bytes, 0);
            if (got <= 0) return;
            out = client.shake(View(bytes, static_cast<std::size_t>(got)));
        }
    }
    void run_until_ended(std::size_t count) {
        expected_ = count;
        if (ended_ < count) reactor_.run();
    }

    Identity authority_ = test::make_identity(Role::authority, "ours", nullptr);
    Identity node_ = test::make_identity(Role::node, "node1", &authority_);
    Identity shop_ = test::make_identity(Role::client, "shop", &authority_);
    std::shared_ptr<const TlsKeys> keys_ = *TlsKeys::from_bundle(test::bundle_of(node_, authority_));
    Reactor reactor_;
    std::size_t ended_ = 0;
    std::size_t expected_ = 0;
};

TEST_F(HandshakesTest, ManyConcurrentHandshakesAllComplete) {
    Handshakes all(reactor_, {.places = 8, .places_per_address = 8, .silence = seconds(60)});
    std::deque<Pair> pairs;
    std::vector<std::thread> clients;
    for (int i = 0; i < 40; ++i) {
        Pair& pair = pairs.emplace_back(reactor_);
        clients.emplace_back([this, socket = pair.client.native_handle()] { shake(socket); });
        begin(all, pair);
    }
    run_until_ended(pairs.size());
    for (std::thread& client : clients) client.join();
    for (const Pair& pair : pairs) EXPECT_EQ(pair.ended, "with shop");
}

TEST_F(HandshakesTest, AChainLargerThanTheSendBufferIsSentCompletely) {
    std::vector<Identity> path{authority_};
    std::string between;
    for (int i = 0; i < 57; ++i) {
        path.push_back(test::make_identity(Role::authority, "between " + std::to_string(i), &path.back()));
        between += path.back().certificate_text();
    }
    const Identity node = test::make_identity(Role::node, "node1", &path.back());
    keys_ = *TlsKeys::make({node.key_text(), node.certificate_text() + between, path.back().certificate_text()});
    Handshakes all(reactor_, {.places = 8, .places_per_address = 8, .silence = seconds(60)});
    Pair pair(reactor_);
    pair.server.set_option(boost::asio::socket_base::send_buffer_size(4096));
    std::thread client([&] { shake(pair.client.native_handle()); });
    begin(all, pair);
    run_until_ended(1);
    client.join();
    EXPECT_EQ(pair.ended, "with shop");
}

TEST_F(HandshakesTest, StalledHandshakesAreDroppedToMakeRoomForAWaitingClient) {
    Handshakes all(reactor_, {.places = 2, .places_per_address = 2, .silence = milliseconds(1)});
    std::deque<Pair> silent;
    for (int i = 0; i < 2; ++i) begin(all, silent.emplace_back(reactor_));
    Pair late(reactor_);
    std::thread client([&] { shake(late.client.native_handle()); });
    begin(all, late);
    run_until_ended(3);
    client.join();
    EXPECT_EQ(late.ended, "with shop");
    for (const Pair& pair : silent)
        EXPECT_NE(pair.ended.find("stalled during its TLS handshake"), std::string::npos) << pair.ended;
}

TEST_F(HandshakesTest, AClientIsNotDroppedAsStalledBecauseTheEventLoopWasBlocked) {
    Handshakes all(reactor_, {.places = 1, .places_per_address = 1, .silence = milliseconds(400)});
    Pair first(reactor_);
    Pair second(reactor_);
    begin(all, first);
    begin(all, second);
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    reactor_.post([this] { reactor_.stop(); });
    expected_ = 1;
    reactor_.run();
    EXPECT_EQ(first.ended, "");
    run_until_ended(1);
    EXPECT_NE(first.ended.find("stalled during its TLS handshake"), std::string::npos) << first.ended;
}

TEST_F(HandshakesTest, AbandoningHandshakesAtAnyStageDoesNotDisturbTheOthers) {
    Handshakes all(reactor_, {.places = 4, .places_per_address = 4, .silence = seconds(60)});
    std::deque<Pair> pairs;
    std::vector<std::thread> clients;
    for (std::size_t i = 0; i < 24; ++i) {
        Pair& pair = pairs.emplace_back(reactor_);
        clients.emplace_back([this, socket = pair.client.native_handle()] { shake(socket); });
        begin(all, pair);
        // Vary the progress, so that some handshakes are queued, some wait for bytes and some wait for the thread.
        for (std::size_t step = 0; step < i % 5; ++step) reactor_.io().poll_one();
        if (i % 2 == 0 && pair.ended.empty()) {
            pair.handshake->abandon();
            pair.server.close();
            pair.ended = "abandoned";
            ++ended_;
        }
    }
    run_until_ended(pairs.size());
    for (std::thread& client : clients) client.join();
    for (std::size_t i = 1; i < pairs.size(); i += 2) EXPECT_EQ(pairs[i].ended, "with shop");
}

}  // namespace
}  // namespace ashlar::host
