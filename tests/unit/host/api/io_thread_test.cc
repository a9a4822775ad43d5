// Tests one I/O thread, with the test acting as the event loop: how much the thread reads and buffers while nothing is
// consumed.
#include "host/api/io_thread.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <deque>
#include <map>

namespace ashlar::host {
namespace {

class IoThreadTest : public testing::Test {
protected:
    using Kind = IoBatch::Kind;
    struct Pair {
        ThreadSocket served;
        FileDescriptor client;
    };

    Pair& open() {
        int ends[2] = {};
        EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
        Pair& out = pairs_.emplace_back();
        out.served.descriptor = FileDescriptor(ends[0]);
        out.client = FileDescriptor(ends[1]);
        order(out, Kind::open);
        return out;
    }
    void order(Pair& pair, Kind kind, View bytes = {}, std::size_t count = 0) {
        IoBatch orders;
        orders.add(pair.served, kind, bytes, count);
        thread_->hand_over(orders);
    }
    static void write(Pair& pair, View bytes) {
        ASSERT_EQ(::send(pair.client.get(), bytes.data(), bytes.size(), 0), static_cast<ssize_t>(bytes.size()));
    }
    /// Fetches one batch from the thread and returns its size in bytes.
    std::size_t fetch() {
        IoBatch news;
        thread_->fetch(news);
        std::size_t at = 0;
        for (const IoBatch::Piece& piece : news.pieces) {
            received_[piece.socket].append(news.bytes, at, piece.bytes);
            at += piece.bytes;
            ++heard_[piece.kind];
        }
        std::this_thread::yield();
        return news.bytes.size();
    }
    /// Waits for two iterations of the thread's loop, after which the thread has done all that it can.
    void let_it_work() {
        Pair& idle = open();
        for (int round = 0; round < 2; ++round) {
            const int before = heard_[Kind::drained];
            order(idle, Kind::await_drained);
            while (heard_[Kind::drained] == before) fetch();
        }
    }

    std::deque<Pair> pairs_;
    std::map<const ThreadSocket*, Bytes> received_;
    std::map<Kind, int> heard_;
    std::atomic<int> woken_ = 0;
    std::unique_ptr<IoThread> thread_ = std::move(IoThread::start([this] { ++woken_; }).value());
};

Bytes numbered_bytes(std::size_t size) {
    Bytes out;
    for (int i = 0; out.size() < size; ++i) out += std::to_string(i) + " ";
    return out.substr(0, size);
}

TEST_F(IoThreadTest, ReadsNoMoreThanTheReceiveWindowUntilBytesAreConsumed) {
    Pair& pair = open();
    const Bytes sent = numbered_bytes(io_receive_window + 5000);
    write(pair, sent);
    ::shutdown(pair.client.get(), SHUT_WR);
    while (received_[&pair.served].size() < io_receive_window) fetch();
    let_it_work();
    EXPECT_EQ(received_[&pair.served].size(), io_receive_window);
    order(pair, Kind::credit, {}, 1000);
    let_it_work();
    EXPECT_EQ(received_[&pair.served].size(), io_receive_window + 1000);
    EXPECT_EQ(heard_[Kind::ended], 0) << "the end comes behind the last byte";
    order(pair, Kind::credit, {}, io_receive_window);
    while (heard_[Kind::ended] == 0) fetch();
    EXPECT_EQ(received_[&pair.served], sent);
}

TEST_F(IoThreadTest, StopsReadingUntilTheEventLoopFetchesTheReceivedBytes) {
    constexpr std::size_t sockets = 3 * io_batch_bytes / io_receive_window;
    const Bytes sent = numbered_bytes(io_receive_window);
    for (std::size_t i = 0; i < sockets; ++i) write(open(), sent);
    // Make the thread send three bytes, one at a time, so that it has certainly visited all sockets. The thread still
    // sends while it has stopped reading.
    Pair& last = open();
    for (int round = 0; round < 3; ++round) {
        char got = 0;
        order(last, Kind::send, "x");
        ASSERT_EQ(::recv(last.client.get(), &got, 1, 0), 1);
    }
    std::size_t all = fetch();
    EXPECT_GE(all, io_batch_bytes);
    EXPECT_LE(all, io_batch_bytes + io_receive_window);
    while (all < sockets * sent.size()) all += fetch();
    for (std::size_t i = 0; i < sockets; ++i) EXPECT_EQ(received_[&pairs_[i].served], sent);
    EXPECT_GT(woken_, 0);
}

TEST_F(IoThreadTest, BuffersRepliesForASlowClientAndReportsWhenAllAreSent) {
    Pair& pair = open();
    const Bytes reply = numbered_bytes(4 << 20);
    order(pair, Kind::send, View(reply).substr(0, 3 << 20));
    order(pair, Kind::send, View(reply).substr(3 << 20));
    order(pair, Kind::await_drained);
    let_it_work();
    EXPECT_EQ(heard_[Kind::drained], 2) << "only those of let_it_work()";
    EXPECT_EQ(pair.served.written, 0u);
    Bytes got(reply.size(), '\0');
    ASSERT_EQ(::recv(pair.client.get(), got.data(), got.size(), MSG_WAITALL), static_cast<ssize_t>(got.size()));
    EXPECT_TRUE(got == reply);
    while (heard_[Kind::drained] == 2) fetch();
    EXPECT_EQ(pair.served.written, reply.size());
}

TEST_F(IoThreadTest, SendsQueuedRepliesBeforeItStops) {
    Pair& pair = open();
    order(pair, Kind::send, "last words");
    order(pair, Kind::close);
    thread_.reset();
    char got[32] = {};
    EXPECT_EQ(::recv(pair.client.get(), got, sizeof got, MSG_WAITALL), 10);
    EXPECT_STREQ(got, "last words");
}

TEST_F(IoThreadTest, ASendToAClosedClientReportsOneFailure) {
    Pair& pair = open();
    pair.client = FileDescriptor();
    order(pair, Kind::send, "to nobody");
    order(pair, Kind::send, "once more");
    order(pair, Kind::close);
    while (heard_[Kind::gone] == 0) fetch();
    EXPECT_EQ(heard_[Kind::failed], 1);
}

}  // namespace
}  // namespace ashlar::host
