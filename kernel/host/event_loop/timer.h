// A timer that calls a function on the event loop after a delay. Use the class only on the event loop.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "host/event_loop/reactor.h"

namespace ashlar::host {

class Timer {
public:
    explicit Timer(Reactor& reactor) : timer_(reactor.io()) {}

    /// Schedules `then` in place of a pending call. A call that is already due still runs, even after cancel().
    template <class Then>
    void after(Duration pause, Then then) {
        timer_.expires_after(std::chrono::microseconds(pause.us));
        timer_.async_wait([then = std::move(then)](const boost::system::error_code& cancelled) {
            if (!cancelled) then();
        });
    }
    void cancel() { timer_.cancel(); }

private:
    boost::asio::steady_timer timer_;
};

}  // namespace ashlar::host
