// Listens on one port: accepts connections within limits and closes those that take too long.
//
// Loop only. Limits the number of connections (in all and per address), the time of each step, and the memory of all
// buffers, for which listeners may share a budget. At the limit, the connection that is idle longest makes room for a
// new one. Where clients must prove who they are (security.mode: required), those who have never make room for those
// who have not. Clients that wait for writes are never idle, so they get only a share of the connections. Every close
// is counted by its reason: front_NAME_closed_REASON.
#pragma once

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

/// A budget for the memory of connection buffers.
struct BufferBudget {
    std::size_t limit = 256 << 20;
    std::size_t used = 0;
    bool met() const { return used > limit; }
};

/// All references must outlive the Listener.
struct ListenerContext {
    Reactor& reactor;
    FrameHandler& handler;
    BufferBudget& budget;
    Meter& meter;
    Log& log;
    PortSecurity* security = nullptr;  ///< nullptr: plain connections only
};

class Listener {
public:
    Listener(ListenerContext shared, std::string name, ListenerLimits limits);
    ~Listener();
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    /// Binds the port without serving yet. Returns the real address, which matters for port 0. Fails with io.
    Result<std::string> bind(const ListenAddress& address);
    /// `io_threads`: so many threads of their own have the sockets; 0: the loop has them.
    Result<void> serve(std::size_t io_threads = 0);
    /// Accepts no new connections; open ones continue.
    void stop_accepting();
    /// Takes effect at once, also for open connections.
    void limit(const ListenerLimits& limits) { limits_ = limits; }
    /// Judges open connections by the security.mode of now.
    void security_changed();

    // For Connection.
    ListenerContext& shared() { return shared_; }
    const ListenerLimits& limits() const { return limits_; }
    /// nullptr: the loop has the sockets.
    IoThreads* io() { return io_.get(); }
    Bytes& scratch() { return scratch_; }
    SecurityMode security_mode() const {
        return shared_.security == nullptr ? SecurityMode::off : shared_.security->mode();
    }
    /// For what TLS makes of the bytes in scratch(); within one handler only.
    Bytes& plain_scratch();
    /// For the replies of one connection while they are encrypted.
    Bytes& records_scratch() { return records_scratch_; }
    /// Logs why a client was not served.
    void tell(const Connection& connection, View why);
    /// The client has proven who it is. False: there is no place for it.
    bool keep_proven(Connection& connection);
    /// Counts the connection among those that wait for writes. Fails with overloaded if they have their share.
    Result<void> keep_waiter(const Connection& connection, port::Call call);
    /// Tells a client that speaks TLS that this port does not.
    void refuse_tls(const Connection& connection, int socket);
    /// Only the loop writes these counters, so no lock is needed.
    void received(std::size_t bytes) { add_alone(received_, bytes); }
    void sent(std::size_t bytes) { add_alone(sent_, bytes); }
    void at_turn_end(std::shared_ptr<Connection> connection) { dirty_.push_back(std::move(connection)); }
    void closed(Connection& connection, CloseReason why);

private:
    void accept();
    void admit(boost::asio::ip::tcp::socket socket);
    void turn_away(boost::asio::ip::tcp::socket socket);
    void add(std::shared_ptr<Connection> connection);
    /// The connections that count towards the limit.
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
    Bytes scratch_;  ///< receive buffer; used within one handler only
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
    std::size_t proven_ = 0, waiters_ = 0, turned_away_ = 0;  ///< of connections_
    bool accepting_ = false;
    /// No search for an idle connection before then, among others and among those who are proven.
    struct Crowded {
        Instant until;
        Instant address_until;
    } crowded_[2];
    Instant next_note_;  ///< no log line about a closed connection before then
};

}  // namespace ashlar::host
