#include "host/event_loop/reactor.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <string>
#include <thread>

#include "host/os/clocks.h"

namespace ashlar::host {
namespace {

/// A pair of connected sockets, of which the reactor watches the first.
struct Ear final : SocketEvents {
    explicit Ear(Reactor& to) : reactor(to) {
        std::array<int, 2> pair{};
        EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair.data()), 0);
        mine = FileDescriptor(pair[0]);
        other = FileDescriptor(pair[1]);
        EXPECT_TRUE(reactor.watch(mine.get(), *this));
    }
    void send_byte(char what) { EXPECT_EQ(::send(other.get(), &what, 1, MSG_NOSIGNAL), 1); }
    void socket_ready(std::uint32_t events) override {
        if ((events & EPOLLIN) == 0) return;
        ++told;
        if (heard) heard();
    }

    Reactor& reactor;
    FileDescriptor mine, other;
    int told = 0;
    std::function<void()> heard;
};

TEST(Reactor, ReportsAReadableSocketOnlyOncePerArrivalOfData) {
    Reactor reactor;
    Ear ear(reactor);
    ear.send_byte('a');  // The byte is never read, so the socket stays readable.
    int turns = 0;
    reactor.at_turn_end([&] {
        reactor.run_again();
        if (++turns == 5) ear.send_byte('b');
        if (turns == 10) reactor.stop();
    });
    reactor.run();
    EXPECT_EQ(ear.told, 2);
}

TEST(Reactor, DropsThePendingEventsOfASocketThatIsNoLongerWatched) {
    Reactor reactor;
    std::array<Ear, 2> ears{Ear(reactor), Ear(reactor)};
    for (std::size_t i : {0, 1}) {
        ears[i].heard = [&, i] { reactor.unwatch(ears[1 - i].mine.get(), ears[1 - i]); };
        ears[i].send_byte('a');
    }
    reactor.at_turn_end([&] { reactor.stop(); });
    reactor.run();
    EXPECT_EQ(ears[0].told + ears[1].told, 1) << "both were ready in one turn";
}

TEST(Reactor, RunsHandlersPostedFromSocketEventsAsioHandlersAndTimers) {
    Reactor reactor;
    Ear ear(reactor);
    std::string order;
    boost::asio::steady_timer timer(reactor.io());
    // Each handler schedules the next, and no other event wakes the loop, so a missed wake-up would hang the test.
    ear.heard = [&] {
        order += "socket ";
        boost::asio::post(reactor.io(), [&] {
            order += "asio ";
            reactor.post([&] {
                order += "posted ";
                timer.expires_after(std::chrono::milliseconds(1));
                timer.async_wait([&](const boost::system::error_code&) {
                    order += "timer ";
                    timer.expires_after(std::chrono::hours(1));
                    timer.async_wait([&](const boost::system::error_code&) {
                        order += "cancelled";
                        reactor.stop();
                    });
                    reactor.post([&] { timer.cancel(); });
                });
            });
        });
    };
    ear.send_byte('a');
    reactor.run();
    EXPECT_EQ(order, "socket asio posted timer cancelled");
}

TEST(Reactor, NeverMissesAWakeUpFromAnotherThread) {
    Reactor reactor;
    std::atomic<int> asked = 0;
    int answered = 0;
    constexpr int calls = 20'000;
    reactor.on_wake([&] {
        answered = asked.load();
        if (answered == calls) reactor.stop();
    });
    std::thread caller([&] {
        for (int i = 0; i < calls; ++i) {
            ++asked;
            reactor.wake();
        }
    });
    reactor.run();
    caller.join();
    EXPECT_EQ(answered, calls);
}

TEST(Reactor, SettingTheAlarmAgainReplacesItsEarlierDeadline) {
    Reactor reactor;
    const Instant begun = steady_now();
    int rings = 0;
    reactor.on_alarm([&] {
        ++rings;
        EXPECT_GE(reactor.now().steady, begun + microseconds(300));
        boost::asio::post(reactor.io(), [&] { reactor.stop(); });
    });
    reactor.set_alarm(begun + seconds(3600));
    reactor.set_alarm(begun + microseconds(300));
    reactor.run();
    EXPECT_EQ(rings, 1);
}

TEST(Reactor, ABusySocketStarvesNeitherTimersNorPostedHandlers) {
    Reactor reactor;
    Ear ear(reactor);
    int posted = 0;
    ear.heard = [&] {
        reactor.add_cost(1'000'000);
        char what = 0;
        EXPECT_EQ(::recv(ear.mine.get(), &what, 1, 0), 1);  // Read a byte, so that the socket's buffer never fills.
        ear.send_byte('a');
    };
    ear.send_byte('a');
    reactor.post([&] { ++posted; });
    boost::asio::steady_timer timer(reactor.io(), std::chrono::milliseconds(1));
    timer.async_wait([&](const boost::system::error_code&) { reactor.stop(); });
    reactor.run();
    EXPECT_EQ(posted, 1);
    EXPECT_GT(ear.told, 0);
}

}  // namespace
}  // namespace ashlar::host
