// Exposes two internals of Boost.Asio: the epoll descriptor that it waits on, and whether it has handlers to run.
//
// With these, the Reactor can wait for Asio and for its own sockets in one system call, and can skip Asio while Asio
// has nothing to do. Use the class only on the event loop.
#pragma once

#include <boost/asio/io_context.hpp>

namespace ashlar::host {

class AsioQueue {
public:
    /// `io` must outlive this object, and only one thread may run it.
    explicit AsioQueue(boost::asio::io_context& io);
    /// Returns Asio's epoll descriptor, which becomes readable when Asio has an event to handle.
    int epoll() const { return epoll_; }
    /// Whether handlers are queued that epoll() does not signal, because they were posted or their wait was cancelled.
    bool has_handlers() const;

private:
    boost::asio::detail::scheduler& scheduler_;
    int epoll_;
};

}  // namespace ashlar::host
