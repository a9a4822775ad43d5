// threads.io as the loop sees it: sockets that a thread of their own reads and writes (io_thread.h).
//
// Loop only. To its connection such a socket is much like one of the system: it takes replies while it has room, says
// when it has room again, and receives no more while nobody takes what it has.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "host/api/io_thread.h"
#include "host/event_loop/reactor.h"

namespace ashlar::host {

/// Hears of an IoSocket, until it closes that.
class IoEvents {
public:
    /// Plain bytes; perhaps none. IoSocket::taken() is owed `count` for them.
    virtual void io_received(View bytes, std::size_t count) = 0;
    /// The client sends no more.
    virtual void io_ended() = 0;
    /// `tls_why`: empty unless it was TLS that failed.
    virtual void io_failed(View tls_why) = 0;
    /// What await_drained() waited for.
    virtual void io_drained() = 0;

protected:
    ~IoEvents() = default;
};

class IoSocket {
public:
    /// Good for setsockopt() until close().
    int descriptor() const { return descriptor_; }
    /// Gives how many of these bytes it has taken; at most io_send_window are unsent.
    std::size_t send(View bytes);
    std::size_t unsent() const {
        return static_cast<std::size_t>(handed_ - shared_.written.load(std::memory_order_relaxed));
    }
    void await_drained() { order(IoBatch::Kind::await_drained); }
    /// Lets the thread read so many more.
    void taken(std::size_t count);
    /// Call it when nothing is unsent.
    void shut_down() { order(IoBatch::Kind::shut_down); }
    /// The last call. `with_notice`: TLS says that this is the end, if all has left.
    void close(bool with_notice);

private:
    friend class IoThreads;
    IoSocket(IoBatch& orders, IoEvents& events) : orders_(orders), events_(&events) {}
    void order(IoBatch::Kind kind, View bytes = {}, std::size_t count = 0) { orders_.add(shared_, kind, bytes, count); }

    IoBatch& orders_;
    IoEvents* events_;  ///< nullptr: closed
    int descriptor_ = -1;
    std::uint64_t handed_ = 0;
    std::size_t taken_ = 0;  ///< of which the thread has not heard yet
    ThreadSocket shared_;
};

class IoThreads {
public:
    /// The reactor must not run once this has ended. Fails with io.
    static Result<std::unique_ptr<IoThreads>> start(Reactor& reactor, std::size_t count);
    /// All sockets must have been closed.
    ~IoThreads();
    IoThreads(const IoThreads&) = delete;
    IoThreads& operator=(const IoThreads&) = delete;

    /// Gives the socket to the thread that has fewest. `tls`: behind its handshake, or nullptr. From now on the loop
    /// may only ask it who the other side is.
    IoSocket& adopt(FileDescriptor socket, std::shared_ptr<TlsSession> tls, IoEvents& events);
    /// At the end of a turn: the threads get what the sockets were told since the last one.
    void flush();

private:
    struct Worker {
        IoBatch orders;
        std::unordered_map<const IoSocket*, std::unique_ptr<IoSocket>> sockets;  ///< until the thread says `gone`
        std::unique_ptr<IoThread> thread;                                        ///< ends before they do
    };
    IoThreads() = default;
    void take_news();

    std::vector<std::unique_ptr<Worker>> workers_;
    IoBatch news_;
};

}  // namespace ashlar::host
