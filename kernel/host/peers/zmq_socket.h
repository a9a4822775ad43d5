// One ZeroMQ socket on the event loop: never blocks, bounded in every direction.
//
// ZeroMQ's descriptor reports only that something may have changed, and only once. So after a report, and after each
// send, readable() and writable() must be checked until nothing is left to do. Loop only; held by shared_ptr, since a
// pending wait may outlive the socket's owner.
#pragma once

#include <atomic>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>
#include <string>
#include <zmq.hpp>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/event_loop/reactor.h"

namespace ashlar::host {

/// The largest message, which is one frame. A hint carries an entry with all its siblings: about 1 MiB at the default
/// limits.
inline constexpr std::size_t background_bytes_max = 2 << 20;

/// How long a socket that connects goes on sending after it was closed.
inline constexpr int last_messages_ms = 500;

class ZmqSocket : public std::enable_shared_from_this<ZmqSocket> {
public:
    /// Fails if ZeroMQ or the system has no more sockets.
    static Result<std::shared_ptr<ZmqSocket>> make(Reactor& reactor, zmq::context_t& context, zmq::socket_type type);
    ~ZmqSocket();
    ZmqSocket(const ZmqSocket&) = delete;
    ZmqSocket& operator=(const ZmqSocket&) = delete;

    /// On a Unix socket, where only this process gets in. Fails with io.
    Result<void> bind(const std::string& endpoint);
    Result<void> connect(const std::string& endpoint);
    /// `changed` is called on the loop whenever readable() or writable() may have changed.
    void watch(std::function<void()> changed);
    bool readable() { return (events() & ZMQ_POLLIN) != 0; }
    bool writable() { return (events() & ZMQ_POLLOUT) != 0; }
    /// False: the queue is full, or there is no connection.
    /// Otherwise ZeroMQ takes the message over, and its size is added to `held` until ZeroMQ has sent or dropped it.
    bool send(Bytes& message, const std::shared_ptr<std::atomic<std::size_t>>& held);
    /// Receives one part of a message. False: there is none.
    bool receive(zmq::message_t& part);
    /// Reports opened and closed connections to a PAIR socket that connects to `endpoint`.
    Result<void> monitor(const std::string& endpoint);

private:
    ZmqSocket(Reactor& reactor, zmq::socket_t socket);
    int events();
    void set_bounds();
    void await();

    zmq::socket_t socket_;
    boost::asio::posix::stream_descriptor watch_;
    std::function<void()> changed_;
};

}  // namespace ashlar::host
