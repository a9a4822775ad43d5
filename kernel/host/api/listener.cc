#include "host/api/listener.h"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/error.hpp>

#include "features/feed/refused_waits.h"
#include "host/net/bound_port.h"
#include "host/net/port_counters.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

constexpr std::size_t scratch_bytes = 256 * 1024;

/// Returns the interval between timeout checks: a quarter of the shortest timeout, within 5 to 500 ms.
Duration tick_of(const ListenerLimits& limits) {
    std::int64_t shortest = std::min({limits.idle.us, limits.handshake.us, limits.frame.us});
    return microseconds(std::clamp<std::int64_t>(shortest / 4, 5'000, 500'000));
}

/// Returns how many of `places` connections may be authenticated. The rest are reserved for clients that are still in
/// their handshake.
std::size_t for_proven(std::size_t places) {
    return places - places / 16;
}

/// Returns how many of `places` connections may wait for writes. The limit is higher for readers of a change feed than
/// for watches, so that watches cannot lock out a mirror, which reads a feed.
std::size_t for_waiters(std::size_t places, port::Call call) {
    return places - places / (call == port::Call::changes ? 8 : 6);
}

/// This many connections beyond the limits are kept open to receive an error message. Further ones are closed at once.
constexpr std::size_t turned_away_most = 8;

}  // namespace

Listener::Listener(ListenerContext shared, std::string name, ListenerLimits limits)
    : shared_(shared),
      name_(std::move(name)),
      limits_(limits),
      received_(PortCounters(shared.meter, name_).received("received_bytes")),
      sent_(PortCounters(shared.meter, name_).sent("sent_bytes")),
      acceptor_(shared.reactor.io()),
      ticker_(shared.reactor),
      scratch_(scratch_bytes, '\0') {
    // Create the counters now, because monitoring misses the first burst of a counter that did not exist before.
    const PortCounters counters(shared.meter, name_);
    counters.accepted();
    counters.accept_failed();
    counters.open();
    for (const View why : {"connections", "connections_per_address", "buffers_full"}) counters.refused(why);
    for (const View why : close_reason_names) counters.closed(why);
    shared_.reactor.at_turn_end([this] { end_turn(); });
}

Listener::~Listener() {
    std::vector<std::shared_ptr<Connection>> all = connections_;
    for (auto& connection : all) connection->close(CloseReason::shutdown);
}

Result<std::string> Listener::bind(const ListenAddress& address) {
    return bind_port(acceptor_, address, name_);
}

Result<void> Listener::serve(std::size_t io_threads) {
    if (io_threads != 0) {
        auto started = IoThreads::start(shared_.reactor, io_threads);
        if (!started) return started.error();
        io_ = std::move(*started);
    }
    if (auto listening = listen_port(acceptor_, name_); !listening) return listening;
    accept();
    tick();
    return {};
}

void Listener::stop_accepting() {
    error_code ignored;
    acceptor_.close(ignored);
}

void Listener::security_changed() {
    const std::vector<std::shared_ptr<Connection>> all = connections_;
    for (const auto& connection : all) connection->security_changed();
}

void Listener::accept() {
    accepting_ = true;
    acceptor_.async_accept([this](const error_code& error, tcp::socket socket) {
        accepting_ = false;
        if (!acceptor_.is_open()) return;
        if (error && error != boost::asio::error::connection_aborted) {
            // The process has probably run out of file descriptors. The next tick tries again.
            count("accept_failed");
            return;
        }
        if (!error) admit(std::move(socket));
        accept();
    });
}

/// Closes the longest-idle connection from the address `from`, or from any address if `from` is null, provided that it
/// has been idle for the handshake timeout. Returns false if there is no such connection. The search is then suspended
/// for one tick, so that a flood of new connections does not cause a search each.
bool Listener::make_room(const boost::asio::ip::address* from, bool among_proven) {
    const Instant now = shared_.reactor.now().steady;
    Crowded& crowded = crowded_[among_proven ? 1 : 0];
    Instant& crowded_until = from != nullptr ? crowded.address_until : crowded.until;
    if (now < crowded_until) return false;
    std::shared_ptr<Connection> oldest;
    for (const auto& one : connections_) {
        if (one->is_turned_away()) continue;
        if (one->is_proven() != among_proven || (from != nullptr && one->address() != *from)) continue;
        if (oldest == nullptr || one->silent_since() < oldest->silent_since()) oldest = one;
    }
    if (oldest != nullptr && now - oldest->silent_since() >= limits_.handshake) {
        oldest->close(CloseReason::made_room);
        return true;
    }
    crowded_until = now + tick_of(limits_);
    return false;
}

void Listener::admit(tcp::socket socket) {
    error_code gone;
    boost::asio::ip::address address = remote_address(socket, gone);
    if (gone) return;
    const auto known = per_address_.find(address);
    if (known != per_address_.end() && known->second.all >= limits_.connections_per_address)
        (void)make_room(&address, false);
    else if (served() >= limits_.connections)
        (void)make_room(nullptr, false);
    std::size_t& from_there = per_address_[address].all;
    const char* why = served() >= limits_.connections                 ? "connections"
                      : from_there >= limits_.connections_per_address ? "connections_per_address"
                      : shared_.budget.met()                          ? "buffers_full"
                                                                      : nullptr;
    if (why != nullptr) {
        if (from_there == 0) per_address_.erase(address);
        count(kit::text("refused_", why));
        if (!shared_.budget.met() && turned_away_ < turned_away_most) turn_away(std::move(socket));
        return;
    }
    ++from_there;
    count("accepted");
    add(std::make_shared<Connection>(*this, std::move(socket)));
}

void Listener::turn_away(tcp::socket socket) {
    const bool is_full = served() >= limits_.connections;
    const char* setting = name_ == "admin" ? "admin_connections" : is_full ? "connections" : "connections_per_address";
    auto connection = std::make_shared<Connection>(*this, std::move(socket));
    connection->turn_away(
        fail(Code::overloaded, kit::text("this node has reached its limit of ",
                                         is_full ? limits_.connections : limits_.connections_per_address,
                                         is_full ? " connections" : " connections from one address", " (limits.",
                                         setting, "), and none of them is idle")));
    ++turned_away_;
    add(std::move(connection));
}

void Listener::add(std::shared_ptr<Connection> connection) {
    connection->position = connections_.size();
    connections_.push_back(connection);
    if (shared_.security != nullptr) shared_.security->accepted();
    shared_.meter.counter(kit::text("front_", name_, "_open")).set(static_cast<std::int64_t>(served()));
    connection->start();
}

Bytes& Listener::plain_scratch() {
    if (plain_scratch_.empty()) plain_scratch_.resize(scratch_bytes + TlsSession::more_room);
    return plain_scratch_;
}

void Listener::tell(const Connection& connection, View why) {
    if (shared_.security != nullptr) shared_.security->log_connection_warning(connection.address(), name_, why);
}

bool Listener::keep_proven(Connection& connection) {
    const boost::asio::ip::address& address = connection.address();
    Count& from_there = per_address_[address];
    if (from_there.proven >= for_proven(limits_.connections_per_address) && !make_room(&address, true)) return false;
    if (proven_ >= for_proven(limits_.connections) && !make_room(nullptr, true)) return false;
    ++from_there.proven;
    ++proven_;
    return true;
}

Result<void> Listener::keep_waiter(const Connection& connection, port::Call call) {
    Count& from_there = per_address_[connection.address()];
    const bool is_full = waiters_ >= for_waiters(limits_.connections, call);
    if (is_full || from_there.waiters >= for_waiters(limits_.connections_per_address, call)) {
        feed::refused_waits(shared_.meter).add();
        return fail(Code::overloaded,
                    kit::text(is_full ? waiters_ : from_there.waiters, " watchers and followers",
                              is_full ? "" : " from this address", " are already waiting, and the rest of limits.",
                              is_full ? "connections" : "connections_per_address", " is kept for other requests"));
    }
    ++from_there.waiters;
    ++waiters_;
    return {};
}

void Listener::refuse_tls(const Connection& connection, int socket) {
    (void)!::send(socket, no_tls_alert.data(), no_tls_alert.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    tell(connection, PortSecurity::no_tls);
}

void Listener::closed(Connection& connection, CloseReason why) {
    if (shared_.security != nullptr) shared_.security->closed(connection.peer());
    auto found = per_address_.find(connection.address());
    if (connection.is_proven()) {
        --found->second.proven;
        --proven_;
    }
    if (connection.is_waiter()) {
        --found->second.waiters;
        --waiters_;
    }
    if (connection.is_turned_away())
        --turned_away_;
    else if (found != per_address_.end() && --found->second.all == 0)
        per_address_.erase(found);
    std::size_t position = connection.position;
    connections_.back()->position = position;
    std::swap(connections_[position], connections_.back());
    // If a pending handler or dirty_ still refers to the connection, it is destroyed only when they release it.
    connections_.pop_back();
    if (connection.is_turned_away()) return;
    count(kit::text("closed_", name_of(why)));
    shared_.meter.counter(kit::text("front_", name_, "_open")).set(static_cast<std::int64_t>(served()));
    if (is_usual(why)) return;
    Instant now = shared_.reactor.now().steady;
    if (now < next_note_) return;
    next_note_ = now + seconds(1);  // Log at most one line per second.
    const std::string address = connection.address().to_string();
    shared_.log.write_fields(
        LogLevel::info,
        kit::text("closed a connection from ", address, " to ", name_, ": ",
                  why == CloseReason::malformed ? "not a framed Thrift call (binary or compact)" : name_of(why)),
        {{"client_address", address}});
}

void Listener::tick() {
    const Instant due = shared_.reactor.now().steady + tick_of(limits_);
    ticker_.after(tick_of(limits_), [this, due] {
        const Instant now = shared_.reactor.now().steady;
        std::vector<std::shared_ptr<Connection>> all = connections_;
        for (auto& connection : all) connection->sweep(now, std::max(now, due) - due);
        if (!accepting_ && acceptor_.is_open()) accept();
        tick();
    });
}

void Listener::end_turn() {
    // Swap the list out first, so that a connection that calls at_turn_end() meanwhile is handled in the next turn.
    std::vector<std::shared_ptr<Connection>> now_dirty;
    now_dirty.swap(dirty_);
    for (auto& connection : now_dirty) connection->turn_ended();
    now_dirty.clear();
    if (!dirty_.empty())
        shared_.reactor.run_again();
    else
        dirty_.swap(now_dirty);  // Reuse the list's memory.
    if (io_) io_->flush();
}

void Listener::count(const std::string& what) {
    shared_.meter.counter(kit::text("front_", name_, "_", what)).add();
}

}  // namespace ashlar::host
