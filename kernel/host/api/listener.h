// Listens on one port, accepts connections within limits, and closes those that time out.
//
// The listener limits the number of connections (in total and per address), the time for handshakes, requests and
// replies, and the memory of all buffers. At the connection limit, the connection that has been idle longest is evicted
// for a new one. With security.mode set to required, an authenticated client is never evicted for an unauthenticated
// one. Clients that wait for writes, such as watches, are never idle, so only some connections may do that. Every close
// is counted as front_NAME_closed_REASON. Use the class only on the event loop.
#pragma once

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "host/api/connection.h"
#include "host/api/frame_handler.h"
#include "host/config/limits.h"
#include "host/event_loop/timer.h"
#include "host/net/listen_address.h"
#include "host/security/port_security.h"

namespace ashlar::host {

/// A budget for the memory of connection buffers, which several listeners may share.
struct BufferBudget {
    std::size_t limit = 256 << 20;
    std::size_t used = 0;
    Instant short_until{0};  ///< A reply was refused for lack of memory shortly before this time.
    bool met() const { return used > limit; }
    /// A reply that is larger than half of the budget fits if that half is free, so that every entry remains readable.
    bool fits_reply(std::size_t bytes) const { return used + std::min(bytes, limit / 2) <= limit; }
    /// Many connections, each with a small backlog, can get this far.
    bool is_far_exceeded() const { return used > limit + limit / 2; }
};

/// All references must outlive the Listener.
struct ListenerContext {
    Reactor& reactor;
    FrameHandler& handler;
    BufferBudget& budget;
    Meter& meter;
    Log& log;
    PortSecurity* security = nullptr;  ///< If null, only plaintext connections are served.
};

class Listener {
public:
    Listener(ListenerContext shared, std::string name, ListenerLimits limits);
    ~Listener();
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    /// Binds the port without serving it yet. Returns the bound address, which matters for port 0. Fails with io.
    Result<std::string> bind(const ListenAddress& address);
    /// Starts to accept connections. `io_threads` threads do the socket I/O; with 0, the event loop does it.
    Result<void> serve(std::size_t io_threads = 0);
    /// Stops accepting new connections. Open connections are still served.
    void stop_accepting();
    /// Replaces the limits. The new limits apply at once, including to open connections.
    void limit(const ListenerLimits& limits) { limits_ = limits; }
    /// Re-evaluates the open connections after the security settings have changed.
    void security_changed();

    // The following methods are for Connection.
    ListenerContext& shared() { return shared_; }
    const ListenerLimits& limits() const { return limits_; }
    /// Returns null if the event loop does the socket I/O.
    IoThreads* io() { return io_.get(); }
    Bytes& scratch() { return scratch_; }
    SecurityMode security_mode() const {
        return shared_.security == nullptr ? SecurityMode::off : shared_.security->mode();
    }
    /// A shared buffer for the decrypted contents of scratch(). It is valid only within one event handler.
    Bytes& plain_scratch();
    /// A shared buffer for encrypting a connection's replies.
    Bytes& records_scratch() { return records_scratch_; }
    /// Logs why a client was rejected.
    void tell(const Connection& connection, View why);
    /// Counts the connection as authenticated. Returns false if the limit on such connections has been reached.
    bool keep_proven(Connection& connection);
    /// Counts the connection as one that waits for writes, as a watch does. Fails with overloaded at their limit.
    Result<void> keep_waiter(const Connection& connection, port::Call call);
    /// Sends a TLS alert to a client that tries TLS although it is off on this node, and logs the attempt.
    void refuse_tls(const Connection& connection, int socket);
    /// These two count the traffic. Only the event loop writes the counters, so no atomic addition is needed.
    void received(std::size_t bytes) { add_alone(received_, bytes); }
    void sent(std::size_t bytes) { add_alone(sent_, bytes); }
    void at_turn_end(std::shared_ptr<Connection> connection) { dirty_.push_back(std::move(connection)); }
    void closed(Connection& connection, CloseReason why);

private:
    void accept();
    void admit(boost::asio::ip::tcp::socket socket);
    void turn_away(boost::asio::ip::tcp::socket socket);
    void add(std::shared_ptr<Connection> connection);
    /// Returns the number of connections that count towards the limit.
    std::size_t served() const { return connections_.size() - turned_away_; }
    bool make_room(const boost::asio::ip::address* from, bool among_proven);
    void tick();
    void end_turn();
    void count(const std::string& what);
    static void add_alone(Meter::Counter& counter, std::size_t n) {
        counter.set(counter.value.load(std::memory_order_relaxed) + static_cast<std::int64_t>(n));
    }

    ListenerContext shared_;
    std::string name_;
    ListenerLimits limits_;
    Meter::Counter& received_;
    Meter::Counter& sent_;
    boost::asio::ip::tcp::acceptor acceptor_;
    Timer ticker_;
    Bytes scratch_;  ///< The shared receive buffer, valid only within one event handler.
    Bytes plain_scratch_;
    Bytes records_scratch_;
    std::unique_ptr<IoThreads> io_;
    std::vector<std::shared_ptr<Connection>> connections_;
    std::vector<std::shared_ptr<Connection>> dirty_;
    struct Count {
        std::size_t all = 0;
        std::size_t proven = 0;
        std::size_t waiters = 0;
    };
    std::map<boost::asio::ip::address, Count> per_address_;
    std::size_t proven_ = 0, waiters_ = 0, turned_away_ = 0;  ///< How many of connections_ have these flags.
    bool accepting_ = false;
    /// After a search for an idle connection has failed, the next search waits until these times. Index 0 is for
    /// unauthenticated connections, and index 1 for authenticated ones.
    struct Crowded {
        Instant until;
        Instant address_until;
    } crowded_[2];
    Instant next_note_;  ///< The earliest time for the next log line about a closed connection.
};

}  // namespace ashlar::host
