// Owns a connected socket that the reactor watches after taking it over from Asio. Use it only on the event loop.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <utility>

#include "host/event_loop/reactor.h"
#include "host/files/descriptor.h"

namespace ashlar::host {

class WatchedSocket {
public:
    WatchedSocket(Reactor& reactor, SocketEvents& events) : reactor_(reactor), events_(events) {}
    ~WatchedSocket() { close(); }
    WatchedSocket(const WatchedSocket&) = delete;
    WatchedSocket& operator=(const WatchedSocket&) = delete;

    /// Takes over a socket that has no pending Asio operation, including its unread data. Returns false on failure.
    bool open(boost::asio::ip::tcp::socket& from) {
        boost::system::error_code error;
        socket_ = FileDescriptor(from.release(error));
        return socket_.is_open() && reactor_.watch(socket_.get(), events_);
    }
    bool is_open() const { return socket_.is_open(); }
    int get() const { return socket_.get(); }
    void close() {
        if (!socket_.is_open()) return;
        reactor_.unwatch(socket_.get(), events_);
        const FileDescriptor closed = std::move(socket_);
    }

private:
    Reactor& reactor_;
    SocketEvents& events_;
    FileDescriptor socket_;
};

}  // namespace ashlar::host
