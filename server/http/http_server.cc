#include "server/http/http_server.h"

#include <algorithm>
#include <boost/asio/error.hpp>

#include "host/net/bound_port.h"
#include "host/net/port_counters.h"
#include "server/http/http_connection.h"

namespace ashlar::server {
namespace {

constexpr Duration tick_each = milliseconds(250);
constexpr Duration admit_retry = milliseconds(10);

}  // namespace

HttpServer::HttpServer(host::Reactor& reactor, Meter& meter, Pages pages, HttpLimits limits,
                       host::PortSecurity* security)
    : reactor_(reactor),
      pages_(std::move(pages)),
      limits_(limits),
      security_(security),
      accepted_(host::PortCounters(meter, "http").accepted()),
      refused_(host::PortCounters(meter, "http").refused("connections")),
      failed_(host::PortCounters(meter, "http").accept_failed()),
      open_(host::PortCounters(meter, "http").open()),
      acceptor_(reactor.io()),
      ticker_(reactor),
      retry_(reactor) {}

HttpServer::~HttpServer() {
    const std::vector<std::shared_ptr<HttpConnection>> all = connections_;
    for (const auto& connection : all) connection->close();
}

Bytes& HttpServer::plain_scratch() {
    constexpr std::size_t read_most = 16 * 1024;
    if (plain_scratch_.empty()) plain_scratch_.resize(read_most + host::TlsSession::more_room);
    return plain_scratch_;
}

Result<std::string> HttpServer::bind(const host::ListenAddress& address) {
    return host::bind_port(acceptor_, address, "http");
}

Result<void> HttpServer::serve() {
    if (auto listening = host::listen_port(acceptor_, "http"); !listening) return listening;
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

Result<void> HttpServer::take(HttpPort port) {
    boost::system::error_code error;
    acceptor_.assign(port.protocol, port.socket.get(), error);
    if (error) return fail(Code::io, "cannot continue listening for http: " + error.message());
    port.socket.release();
    accept();
    tick();
    return {};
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

/// Admits the waiting connection if there is room for it. Until then, no further connection is accepted.
void HttpServer::admit_waiting() {
    if (connections_.size() < limits_.connections || make_room())
        admit(std::move(*waiting_));
    else if (now() - waiting_since_ > limits_.reply)
        refused_.add();
    else
        return retry_.after(admit_retry, [this] { admit_waiting(); });
    waiting_.reset();
    if (acceptor_.is_open()) accept();
}

void HttpServer::admit(boost::asio::ip::tcp::socket socket) {
    accepted_.add();
    if (security_ != nullptr) security_->accepted();
    connections_.push_back(std::make_shared<HttpConnection>(*this, std::move(socket)));
    open_.set(static_cast<std::int64_t>(connections_.size()));
    const std::shared_ptr<HttpConnection> connection = connections_.back();
    connection->start();
}

/// Closes the connection that has been idle longest. Returns false if each has a request under way or about to arrive.
bool HttpServer::make_room() {
    std::shared_ptr<HttpConnection> oldest;
    for (const auto& connection : connections_)
        if ((oldest == nullptr || connection->idle_since() < oldest->idle_since()) && connection->can_make_room())
            oldest = connection;
    if (oldest == nullptr) return false;
    oldest->close();
    return true;
}

void HttpServer::closed(HttpConnection& connection) {
    if (security_ != nullptr) security_->closed(connection.peer());
    std::erase_if(connections_, [&](const auto& one) { return one.get() == &connection; });
    open_.set(static_cast<std::int64_t>(connections_.size()));
}

void HttpServer::tick() {
    ticker_.after(tick_each, [this] {
        const std::vector<std::shared_ptr<HttpConnection>> all = connections_;
        for (const auto& connection : all) connection->sweep(now());
        if (!accepting_ && !waiting_ && acceptor_.is_open()) accept();
        tick();
    });
}

}  // namespace ashlar::server
