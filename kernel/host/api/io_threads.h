// The event loop's side of threads.io: handles to sockets that an I/O thread reads and writes (see io_thread.h).
//
// To its connection, an IoSocket behaves much like an OS socket. It accepts replies while it has room, reports when it
// has room again, and stops receiving while its input is not consumed. Use these classes only on the event loop.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "host/api/io_thread.h"
#include "host/event_loop/reactor.h"

namespace ashlar::host {

/// Receives the events of an IoSocket until the socket is closed.
class IoEvents {
public:
    /// Delivers received plaintext, which may be empty. Once the bytes are consumed, pass `count` to IoSocket::taken().
    virtual void io_received(View bytes, std::size_t count) = 0;
    /// The client has closed its sending side.
    virtual void io_ended() = 0;
    /// The socket has failed. `tls_why` gives the reason for a TLS failure, and is empty otherwise.
    virtual void io_failed(View tls_why) = 0;
    /// Everything has been sent. This is the reply to IoSocket::await_drained().
    virtual void io_drained() = 0;

protected:
    ~IoEvents() = default;
};

class IoSocket {
public:
    /// The descriptor may be used for setsockopt() until close() is called.
    int descriptor() const { return descriptor_; }
    /// Queues bytes for sending and returns how many were accepted. At most io_send_window bytes can be queued.
    std::size_t send(View bytes);
    std::size_t unsent() const {
        return static_cast<std::size_t>(handed_ - shared_.written.load(std::memory_order_relaxed));
    }
    void await_drained() { order(IoBatch::Kind::await_drained); }
    /// Reports that `count` bytes have been consumed, which lets the thread read that many more.
    void taken(std::size_t count);
    /// Shuts down the sending side. Call it only when unsent() is 0.
    void shut_down() { order(IoBatch::Kind::shut_down); }
    /// Closes the socket, which must not be used afterwards. With `with_notice`, the TLS alert close_notify is sent
    /// first, provided that all replies have been written.
    void close(bool with_notice);

private:
    friend class IoThreads;
    IoSocket(IoBatch& orders, IoEvents& events) : orders_(orders), events_(&events) {}
    void order(IoBatch::Kind kind, View bytes = {}, std::size_t count = 0) { orders_.add(shared_, kind, bytes, count); }

    IoBatch& orders_;
    IoEvents* events_;  ///< Null once the socket is closed.
    int descriptor_ = -1;
    std::uint64_t handed_ = 0;
    std::size_t taken_ = 0;  ///< Consumed bytes that have not been reported to the thread yet.
    ThreadSocket shared_;
};

class IoThreads {
public:
    /// Starts `count` threads, or fails with io. The reactor must not run after the object has been destroyed.
    static Result<std::unique_ptr<IoThreads>> start(Reactor& reactor, std::size_t count);
    /// All sockets must have been closed before the object is destroyed.
    ~IoThreads();
    IoThreads(const IoThreads&) = delete;
    IoThreads& operator=(const IoThreads&) = delete;

    /// Assigns the socket to the thread with the fewest sockets. `tls` is a session that has completed its handshake,
    /// or null. From now on, the loop may use the session only to query the peer's identity.
    IoSocket& adopt(FileDescriptor socket, std::shared_ptr<TlsSession> tls, IoEvents& events);
    /// Passes the accumulated messages to the I/O threads. Call it at the end of each turn of the event loop.
    void flush();

private:
    struct Worker {
        IoBatch orders;
        /// A closed socket stays here until the thread confirms the close with the message `gone`.
        std::unordered_map<const IoSocket*, std::unique_ptr<IoSocket>> sockets;
        std::unique_ptr<IoThread> thread;  ///< Declared last, so that it stops before the sockets are destroyed.
    };
    IoThreads() = default;
    void dispatch_events();

    std::vector<std::unique_ptr<Worker>> workers_;
    IoBatch news_;
};

}  // namespace ashlar::host
