#include "server/http/http_server.h"

#include <poll.h>

#include <algorithm>
#include <boost/asio/error.hpp>

#include "host/api/listener.h"
#include "host/net/bound_port.h"
#include "host/net/port_counters.h"
#include "host/os/clocks.h"
#include "kit/text.h"
#include "server/http/http_connection.h"

namespace ashlar::server {
namespace {

constexpr Duration tick_each = milliseconds(250);
constexpr Duration admit_retry = milliseconds(10);
constexpr std::size_t surplus_connections_max = 16;
/// Once a server has had no room for this long, new connections become surplus at once. An idle connection could have
/// been evicted by then.
constexpr Duration full_patience = seconds(2);

}  // namespace

HttpServer::HttpServer(host::Reactor& reactor, Meter& meter, Pages pages, HttpLimits limits,
                       host::PortSecurity* security, std::string name)
    : reactor_(reactor),
      pages_(std::move(pages)),
      limits_(limits),
      security_(security),
      name_(std::move(name)),
      streams_{reactor, host::PortCounters(meter, name_).received("received_bytes"),
               host::PortCounters(meter, name_).sent("sent_bytes")},
      accepted_(host::PortCounters(meter, name_).accepted()),
      refused_(host::PortCounters(meter, name_).refused("connections")),
      refused_for_address_(host::PortCounters(meter, name_).refused("connections_per_address")),
      failed_(host::PortCounters(meter, name_).accept_failed()),
      open_(host::PortCounters(meter, name_).open()),
      acceptor_(reactor.io()),
      ticker_(reactor),
      retry_(reactor) {
    for (std::size_t i = 0; i < closed_.size(); ++i)
        closed_[i] = &host::PortCounters(meter, name_).closed(host::close_reason_names[i]);
    reactor_.at_turn_end([this] { end_turn(); });
}

HttpServer::~HttpServer() {
    for (const auto& connection : all_connections()) connection->close(host::CloseReason::shutdown);
}

/// Returns a copy, so that the caller may close connections.
std::vector<std::shared_ptr<HttpConnection>> HttpServer::all_connections() const {
    std::vector<std::shared_ptr<HttpConnection>> all(idle_.begin(), idle_.end());
    all.insert(all.end(), busy_.begin(), busy_.end());
    return all;
}

Result<std::string> HttpServer::bind(const host::ListenAddress& address) {
    return host::bind_port(acceptor_, address, name_);
}

Result<void> HttpServer::serve() {
    if (auto listening = host::listen_port(acceptor_, name_); !listening) return listening;
    accept();
    tick();
    return {};
}

HttpPort HttpServer::release() {
    boost::system::error_code ignored;
    HttpPort out;
    out.protocol = acceptor_.local_endpoint(ignored).protocol();
    out.socket = host::FileDescriptor(acceptor_.release(ignored));
    return out;
}

Result<void> HttpServer::adopt(HttpPort port) {
    boost::system::error_code error;
    acceptor_.assign(port.protocol, port.socket.get(), error);
    if (error) return fail(Code::io, kit::text("cannot continue listening for ", name_, ": ", error.message()));
    port.socket.release();
    accept();
    tick();
    return {};
}

void HttpServer::finish_responses(Duration patience) {
    const Instant until = host::steady_now() + patience;
    for (Duration left = patience; left.us > 0; left = until - host::steady_now()) {
        std::vector<pollfd> unfinished;
        for (const auto& connection : busy_)
            if (HttpStream& stream = connection->stream(); stream.flush() && stream.unsent_bytes() != 0)
                unfinished.push_back({stream.descriptor(), POLLOUT, 0});
        if (unfinished.empty()) return;
        (void)::poll(unfinished.data(), unfinished.size(), static_cast<int>(left.us / 1000 + 1));
    }
}

HttpResponse HttpServer::error_response(unsigned status, View message) const {
    return gate_ ? gate_->error_response(status, message) : HttpResponse{status, kit::text(message, "\n")};
}

View HttpServer::date() {
    const WallTime wall = reactor_.now().wall;
    if (const std::int64_t second = wall.us / 1'000'000; std::exchange(date_second_, second) != second)
        date_ = host::utc_text(wall, "%a, %d %b %Y %H:%M:%S GMT");
    return date_;
}

/// Large bodies may use only half of the budget, so that slow uploads cannot lock out the other port's clients. One
/// body alone may always be as large as the limit on its size allows.
bool HttpServer::charge_body(std::size_t& charged, std::size_t bytes) {
    const std::size_t others = charged_ - charged;
    if (gate_ && bytes > HttpGate::always_affordable_bytes &&
        (gate_->buffers.met() || (others != 0 && others + bytes > gate_->buffers.limit / 2)))
        return false;
    charge_response(charged, bytes);
    return true;
}

void HttpServer::charge_response(std::size_t& charged, std::size_t bytes) {
    if (!gate_) return;
    charged_ = charged_ - charged + bytes;
    gate_->buffers.used = gate_->buffers.used - charged + bytes;
    charged = bytes;
}

void HttpServer::accept() {
    accepting_ = true;
    acceptor_.async_accept([this](const boost::system::error_code& error, boost::asio::ip::tcp::socket socket) {
        accepting_ = false;
        if (!acceptor_.is_open()) return;
        if (error && error != boost::asio::error::connection_aborted) {
            // The process has probably run out of file descriptors. The next tick tries again.
            failed_.add();
            return;
        }
        if (error) return accept();
        waiting_.emplace(std::move(socket));
        waiting_since_ = now();
        admit_waiting();
    });
}

/// Admits the waiting connection if there is room for it. Until then, no further connection is accepted. A connection
/// over the limit for its address does not wait, because it would hold up the other addresses.
void HttpServer::admit_waiting() {
    boost::system::error_code gone;
    const boost::asio::ip::address from = host::remote_address(*waiting_, gone);
    if (!gone) {
        const bool may_be_surplus = gate_ && surplus_ < surplus_connections_max;
        bool has_room = has_room_for(from);
        if (has_room && connection_count() - surplus_ >= limits_.connections && !make_room(nullptr)) {
            if (!full_since_) full_since_ = now();
            const bool waits =
                may_be_surplus ? now() - *full_since_ <= full_patience : now() - waiting_since_ <= limits_.reply;
            if (waits) return retry_.after(admit_retry, [this] { admit_waiting(); });
            refused_.add();
            has_room = false;
        }
        if (has_room) full_since_.reset();
        if (has_room || may_be_surplus) admit(std::move(*waiting_), from, !has_room);
    }
    waiting_.reset();
    if (acceptor_.is_open()) accept();
}

bool HttpServer::has_room_for(const boost::asio::ip::address& from) {
    const std::size_t limit = limits_.connections_per_address;
    const auto known = per_address_.find(from);
    if (limit >= limits_.connections || known == per_address_.end() || known->second < limit || make_room(&from))
        return true;
    refused_for_address_.add();
    if (security_ != nullptr)
        security_->log_connection_warning(
            from, name_,
            kit::text("this address has reached its limit of ", limit,
                      " connections (limits.connections_per_address), and none of them is idle"));
    return false;
}

void HttpServer::admit(boost::asio::ip::tcp::socket socket, const boost::asio::ip::address& from, bool is_surplus) {
    accepted_.add();
    if (security_ != nullptr) security_->accepted();
    const auto connection = std::make_shared<HttpConnection>(*this, std::move(socket), from, is_surplus);
    connection->position = idle_.insert(idle_.end(), connection);
    ++(is_surplus ? surplus_ : per_address_[from]);
    open_.set(static_cast<std::int64_t>(connection_count()));
    connection->start();
}

/// Closes the connection that has been idle longest, among those of the address `from` unless that is null. Returns
/// false if each has a request under way or about to arrive.
bool HttpServer::make_room(const boost::asio::ip::address* from) {
    for (const auto& connection : idle_) {
        if (now() - connection->since() < limits_.next_request) break;
        if ((from != nullptr && connection->address() != *from) || !connection->can_make_room()) continue;
        const std::shared_ptr<HttpConnection> evicted = connection;
        evicted->close(host::CloseReason::made_room);
        return true;
    }
    return false;
}

void HttpServer::relist(HttpConnection& connection, bool was_idle) {
    Connections& to = connection.is_idle() ? idle_ : busy_;
    to.splice(to.end(), was_idle ? idle_ : busy_, connection.position);
}

void HttpServer::closed(HttpConnection& connection, host::CloseReason why) {
    if (security_ != nullptr) security_->closed(connection.peer());
    closed_[static_cast<std::size_t>(why)]->add();
    if (connection.is_surplus())
        --surplus_;
    else if (const auto known = per_address_.find(connection.address()); --known->second == 0)
        per_address_.erase(known);
    (connection.is_idle() ? idle_ : busy_).erase(connection.position);
    open_.set(static_cast<std::int64_t>(connection_count()));
}

void HttpServer::advance_at_turn_end(std::shared_ptr<HttpConnection> connection) {
    due_at_turn_end_.push_back(std::move(connection));
    // The node may answer at the end of a turn, after end_turn() has run.
    reactor_.run_again();
}

void HttpServer::end_turn() {
    if (due_at_turn_end_.empty()) return;
    // A connection whose response has been sent meanwhile must not start a request, because the node's turn has ended.
    for (const auto& connection : std::exchange(due_at_turn_end_, {}))
        if (connection->stream().unsent_bytes() != 0) connection->advance();
}

void HttpServer::tick() {
    ticker_.after(tick_each, [this, due = now() + tick_each] {
        const Instant at = now();
        for (const auto& connection : all_connections()) connection->sweep(at, std::max(at, due) - due);
        if (!accepting_ && !waiting_ && acceptor_.is_open()) accept();
        tick();
    });
}

}  // namespace ashlar::server
