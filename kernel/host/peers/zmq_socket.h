// A non-blocking ZeroMQ socket on the event loop, with bounded message size and send queue.
//
// ZeroMQ's descriptor signals only that something may have changed, and only once. After each signal and after each
// send, the caller must therefore check readable() and writable() until nothing is left to do. Use the class only on
// the event loop. It is held by shared_ptr, because a pending wait may outlive the socket's owner.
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

/// The size limit of a ZeroMQ message. It must fit a hinted entry with all its siblings, which is about 1 MiB at the
/// default limits.
inline constexpr std::size_t background_bytes_max = 2 << 20;

/// How long a connecting socket keeps sending queued messages after it is closed (ZMQ_LINGER).
inline constexpr int last_messages_ms = 500;

class ZmqSocket : public std::enable_shared_from_this<ZmqSocket> {
public:
    /// Fails if ZeroMQ or the system has no more sockets.
    static Result<std::shared_ptr<ZmqSocket>> make(Reactor& reactor, zmq::context_t& context, zmq::socket_type type);
    ~ZmqSocket();
    ZmqSocket(const ZmqSocket&) = delete;
    ZmqSocket& operator=(const ZmqSocket&) = delete;

    /// Listens on a Unix socket that accepts connections only from this process. Fails with io.
    Result<void> bind(const std::string& endpoint);
    Result<void> connect(const std::string& endpoint);
    /// `changed` is called on the loop whenever readable() or writable() may have changed.
    void watch(std::function<void()> changed);
    bool readable() { return (events() & ZMQ_POLLIN) != 0; }
    bool writable() { return (events() & ZMQ_POLLOUT) != 0; }
    /// Returns false if the queue is full or there is no connection. Otherwise ZeroMQ takes the message over, and its
    /// size is added to `held` until ZeroMQ has sent or dropped it.
    bool send(Bytes& message, const std::shared_ptr<std::atomic<std::size_t>>& held);
    /// Receives one part of a message. Returns false if none is waiting.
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
