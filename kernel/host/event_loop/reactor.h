// The event loop, in turns: wait for events, run the handlers that are ready, end the turn.
//
// It waits for the sockets that carry requests itself, since it needs one system call for the life of a socket where
// Asio needs one for each wait. Timers, signals, accepting, HTTP and ZeroMQ are Asio's (decision 43). A turn ends after
// a bounded number of handlers or requests, so that replies leave even under constant load. now() reads the clocks at
// most once per turn. Work that is done once per turn, such as a group commit or sending what was batched, is
// registered with at_turn_end() and runs in the order it was added. One thread: the one that calls run(). Other threads
// may only call wake().
#pragma once

#include <sys/epoll.h>

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "ashlar/types.h"
#include "host/event_loop/asio_queue.h"
#include "host/event_loop/stall_watch.h"
#include "host/files/descriptor.h"

namespace ashlar::host {

/// Hears of a socket that the reactor watches.
class SocketEvents {
public:
    /// `events`: EPOLLIN and others. Told once for what has happened, and again only after more has: read or write
    /// until the socket would block.
    virtual void socket_ready(std::uint32_t events) = 0;

protected:
    ~SocketEvents() = default;
};

class Reactor {
public:
    Reactor();

    boost::asio::io_context& io() { return io_; }
    const Now& now();
    /// Tells `who` of the socket until unwatch(). False: errno says why not.
    bool watch(int socket, SocketEvents& who);
    void unwatch(int socket, SocketEvents& who);
    /// Runs `handler` behind those that are ready.
    void post(std::function<void()> handler) { posted_.push_back(std::move(handler)); }
    /// `rung` runs on the loop once it is set_alarm()'s time.
    void on_alarm(std::function<void()> rung) { rung_ = std::move(rung); }
    /// Replaces the time set before. It costs no system call, as a timer of Asio does.
    void set_alarm(Instant when) { alarm_ = when; }
    void at_turn_end(std::function<void()> end) { ends_.push_back(std::move(end)); }
    /// Adds to the cost of this turn, counted in requests.
    void add_cost(std::size_t requests) { turn_cost_ += requests; }
    /// The turn ends after this handler, which should leave further work to later handlers.
    bool full() const { return turn_cost_ >= turn_requests_max; }
    /// Work is left at the end of this turn: the next turn does not wait for an event.
    void run_again() { again_ = true; }
    /// `woken` runs on the loop some time after wake().
    void on_wake(std::function<void()> woken) { woken_ = std::move(woken); }
    /// The same beside that one, for the life of the reactor.
    void on_wake_too(std::function<void()> woken) { woken_too_.push_back(std::move(woken)); }
    /// `stalled` runs at the start of the turn after a stall, before any other handler.
    void on_stall(std::function<void(const port::Stall&)> stalled) { stalled_ = std::move(stalled); }
    StallWatch& stalls() { return stalls_; }
    /// Any thread.
    void wake();

    void run();
    /// run() returns after this turn. It may be called again.
    void stop() { stopped_ = true; }

private:
    /// A few milliseconds of typical requests, and enough of them to share one sync of the log.
    static constexpr std::size_t turn_requests_max = 512;

    void add(int descriptor, std::uint32_t events, void* whom);
    /// Fetches events unless some are left. Waits for one if there is nothing else to do.
    void fetch_events();
    int wait(bool may_wait);
    int wait_for(std::int64_t us);
    void report_stalls();
    void ring();
    void serve_event();
    void serve_posted();
    void serve_asio();

    boost::asio::io_context io_;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> asio_goes_on_;
    AsioQueue asio_;
    FileDescriptor epoll_;  ///< of the watched sockets, of bell_, and of Asio's own epoll
    FileDescriptor bell_;   ///< an eventfd
    std::vector<epoll_event> events_;
    std::size_t next_event_ = 0;  ///< of events_: those before it are served
    std::size_t events_end_ = 0;
    bool is_asio_ready_ = false;
    std::deque<std::function<void()>> posted_;
    static constexpr Instant no_alarm{INT64_MAX};
    Instant alarm_ = no_alarm;
    std::function<void()> rung_;
    StallWatch stalls_;
    std::function<void(const port::Stall&)> stalled_;
    std::function<void()> woken_;
    std::vector<std::function<void()>> woken_too_;
    std::atomic<bool> is_called_{false};   ///< wake() was called, and woken_ not since
    std::atomic<bool> is_waiting_{false};  ///< only the bell wakes the loop
    std::vector<std::function<void()>> ends_;
    std::optional<Now> now_;
    std::size_t turn_cost_ = 0;
    bool again_ = false;
    bool stopped_ = false;
};

}  // namespace ashlar::host
