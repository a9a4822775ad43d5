// Calls a function on the event loop after a pause. Loop only.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "host/event_loop/reactor.h"

namespace ashlar::host {

class Timer {
public:
    explicit Timer(Reactor& reactor) : timer_(reactor.io()) {}

    /// Replaces the pending call, unless that is already due. The same holds for cancel() and for the destructor.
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
