#include "host/peers/zmq_socket.h"

#include <unistd.h>

#include <utility>

#include "kit/text.h"

namespace ashlar::host {
namespace {

/// How many messages, each of at most background_bytes_max, ZeroMQ queues for one peer. Further ones wait in
/// BackgroundSenders.
constexpr int queue_messages = 8;
/// ZeroMQ's receive queue is unlimited (0). A full queue would make ZeroMQ stop reading, and libzmq 4.3 aborts the
/// process if such a connection breaks while a heartbeat is due. For the same reason, this node sends no ZeroMQ
/// heartbeats. Received data is limited in bytes instead (see background_inbound.h and decision 014).
constexpr int arrived_messages = 0;
/// ZeroMQ's handshake timeout for outgoing connections. It covers the TCP connect, the TLS handshake and ZeroMQ's own
/// greetings, which take eight round trips. The gateway applies shorter timeouts to silent peers.
constexpr int handshake_ms = 20'000;
/// The handshake timeout for incoming connections. It covers only ZeroMQ's own greetings, which take two round trips.
constexpr int accepted_handshake_ms = 6000;
constexpr int reconnect_ms = 50;  // ZeroMQ adds a random delay of up to the same length.
constexpr int reconnect_max_ms = 1000;

/// Owns the bytes of a message while ZeroMQ has it. ZeroMQ may destroy it on any thread.
struct HeldMessage {
    HeldMessage(std::shared_ptr<std::atomic<std::size_t>> counter, Bytes& message)
        : held(std::move(counter)), size(message.size()) {
        bytes.swap(message);
        *held += size;
    }
    ~HeldMessage() { *held -= size; }

    std::shared_ptr<std::atomic<std::size_t>> held;
    std::size_t size;
    Bytes bytes;
};

}  // namespace

ZmqSocket::ZmqSocket(Reactor& reactor, zmq::socket_t socket) : socket_(std::move(socket)), watch_(reactor.io()) {}

ZmqSocket::~ZmqSocket() {
    // The descriptor belongs to ZeroMQ.
    if (watch_.is_open()) watch_.release();
}

Result<std::shared_ptr<ZmqSocket>> ZmqSocket::make(Reactor& reactor, zmq::context_t& context, zmq::socket_type type) {
    try {
        std::shared_ptr<ZmqSocket> out(new ZmqSocket(reactor, zmq::socket_t(context, type)));
        out->set_bounds();
        boost::system::error_code error;
        out->watch_.assign(out->socket_.get(zmq::sockopt::fd), error);
        if (error) return fail(Code::io, kit::text("cannot poll a ZeroMQ socket: ", error.message()));
        return out;
    } catch (const zmq::error_t& error) {
        return fail(Code::io, kit::text("cannot open a ZeroMQ socket: ", error.what()));
    }
}

void ZmqSocket::set_bounds() {
    socket_.set(zmq::sockopt::linger, 0);
    socket_.set(zmq::sockopt::maxmsgsize, static_cast<std::int64_t>(background_bytes_max));
    socket_.set(zmq::sockopt::sndhwm, queue_messages);
    socket_.set(zmq::sockopt::rcvhwm, arrived_messages);
    socket_.set(zmq::sockopt::handshake_ivl, handshake_ms);
    socket_.set(zmq::sockopt::reconnect_ivl, reconnect_ms);
    socket_.set(zmq::sockopt::reconnect_ivl_max, reconnect_max_ms);
    socket_.set(zmq::sockopt::immediate, true);
}

Result<void> ZmqSocket::bind(const std::string& endpoint) {
    const pid_t own = ::getpid();
    if (::zmq_setsockopt(socket_.handle(), ZMQ_IPC_FILTER_PID, &own, sizeof own) != 0)
        return fail(Code::io,
                    kit::text("this libzmq cannot restrict its sockets to this process (ZMQ_IPC_FILTER_PID): ",
                              zmq::error_t().what(), ". Use your distribution's libzmq"));
    try {
        socket_.set(zmq::sockopt::handshake_ivl, accepted_handshake_ms);
        socket_.bind(endpoint);
        return {};
    } catch (const zmq::error_t& error) {
        return fail(Code::io, kit::text("ZeroMQ cannot listen at ", endpoint, ": ", error.what()));
    }
}

Result<void> ZmqSocket::connect(const std::string& endpoint) {
    try {
        socket_.set(zmq::sockopt::linger, last_messages_ms);
        socket_.connect(endpoint);
        return {};
    } catch (const zmq::error_t& error) {
        return fail(Code::invalid_request, kit::text("cannot connect to ", endpoint, ": ", error.what()));
    }
}

Result<void> ZmqSocket::monitor(const std::string& endpoint) {
    if (::zmq_socket_monitor(socket_.handle(), endpoint.c_str(), ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_DISCONNECTED) == 0)
        return {};
    return fail(Code::io, kit::text("cannot monitor ZeroMQ connections: ", zmq::error_t().what()));
}

void ZmqSocket::watch(std::function<void()> changed) {
    changed_ = std::move(changed);
    await();
}

void ZmqSocket::await() {
    watch_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                      [weak = weak_from_this()](const boost::system::error_code& error) {
                          auto self = weak.lock();
                          if (error || !self) return;
                          self->changed_();
                          self->await();
                      });
}

int ZmqSocket::events() {
    try {
        return socket_.get(zmq::sockopt::events);
    } catch (const zmq::error_t&) {
        return 0;
    }
}

bool ZmqSocket::send(Bytes& message, const std::shared_ptr<std::atomic<std::size_t>>& held) {
    try {
        auto owned = std::make_unique<HeldMessage>(held, message);
        Bytes& bytes = owned->bytes;
        zmq::message_t part(
            bytes.data(), bytes.size(), [](void*, void* hint) { delete static_cast<HeldMessage*>(hint); }, owned.get());
        (void)owned.release();
        if (socket_.send(part, zmq::send_flags::dontwait)) return true;
        message.swap(bytes);
        return false;
    } catch (const zmq::error_t&) {
        return false;
    }
}

bool ZmqSocket::receive(zmq::message_t& part) {
    try {
        return socket_.recv(part, zmq::recv_flags::dontwait).has_value();
    } catch (const zmq::error_t&) {
        return false;
    }
}

}  // namespace ashlar::host
