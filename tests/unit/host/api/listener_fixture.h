// A test fixture with a listener on a real loopback port, and its clients. Tests wait for events and measure no time.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <atomic>
#include <functional>
#include <future>
#include <thread>

#include "host/api/listener.h"
#include "host/files/descriptor.h"
#include "host/metrics/metrics.h"

namespace ashlar::host::listener_test {

inline constexpr const char* head = "\x80\x01";

/// Echoes each frame, with two exceptions. The reply to a frame "hold" is withheld until a frame "free" arrives, and a
/// frame "bad" is rejected.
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
    /// Answers a rejected call with the error's text. A frame that begins with "noise" counts as invalid instead.
    bool refuse_call(Connection& from, View beginning, const port::Rejection& why) override {
        if (beginning.substr(2).starts_with("noise")) return false;
        answer(from, from.open_slot(port::Ticket{}), why.error.detail);
        return true;
    }
    void forget(port::Ticket ticket) override {
        ++forgotten_;
        std::erase_if(held_, [&](const Held& held) { return held.ticket == ticket; });
    }
    /// Call this only on the event loop.
    std::size_t held() const { return held_.size(); }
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
    /// Answers the held calls in reverse order, to check that the replies are still sent in the order of the requests.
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

/// A blocking client. Its timeout of 10 s is never reached in a passing test.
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
    /// Returns the next reply without its header, or "closed".
    Bytes reply() {
        std::uint32_t length = 0;
        if (!read_all(reinterpret_cast<char*>(&length), 4)) return "closed";
        Bytes payload(__builtin_bswap32(length), '\0');
        if (!read_all(payload.data(), payload.size())) return "closed";
        return payload.substr(0, 2) == Bytes(head, 2) ? payload.substr(2) : payload;
    }
    Bytes ask(View word) { return frame(word) ? reply() : "closed"; }
    /// Waits until the server's TCP stack has acknowledged everything that was sent.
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
    /// Reads a counter. The read runs on the event loop, so that the value includes any close that a client has just
    /// seen.
    std::int64_t counted(const std::string& what) {
        return on_loop([&] { return meter_.counter("front_test_" + what).value.load(); });
    }
    /// Waits until `calls` calls are held. Do this before sending "free", because requests from two peers may be
    /// handled in any order.
    void wait_held(std::size_t calls) {
        while (on_loop([this] { return echo_.held(); }) < calls) std::this_thread::yield();
    }
    /// Applies limits_. Shorten a timeout only while it cannot affect a peer that must stay connected.
    void apply_limits() {
        on_loop([this] {
            front_->limit(limits_);
            return 0;
        });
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

/// Runs each test with and without threads.io.
class ListenerTest : public LoopListenerTest, public ::testing::WithParamInterface<std::size_t> {
    std::size_t io_threads() const override { return GetParam(); }
};

}  // namespace ashlar::host::listener_test
