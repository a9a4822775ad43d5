// Serves HTTP/1.1 on one port: the pages for monitoring and the console, or the HTTP API.
//
// Requests are read with Boost.Beast's parser, and the sizes of their headers and bodies are bounded. Each connection
// handles one request at a time, and every step has a timeout. At the connection limit, the connection that has been
// idle longest is evicted for a new one. If none is idle, new connections wait in the listen backlog. A server with an
// HttpGate keeps a few of the connections that it has no room for, to answer one request on each. The counters are
// named front_NAME_*, after the port. Use the classes only on the event loop.
#pragma once

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "host/api/close_reason.h"
#include "host/event_loop/timer.h"
#include "host/files/descriptor.h"
#include "host/net/listen_address.h"
#include "host/security/port_security.h"
#include "server/http/http_message.h"
#include "server/http/http_stream.h"

namespace ashlar::host {
struct BufferBudget;
}

namespace ashlar::server {

struct HttpLimits {
    std::size_t connections = 64;  ///< One browser opens up to six.
    std::size_t connections_per_address = SIZE_MAX;
    std::size_t header_bytes = http_header_bytes;
    std::size_t body_bytes = 16'384;
    Duration request = seconds(5);        ///< From the first byte of a request to its last.
    Duration reply = seconds(10);         ///< For the handler to respond, and for the client to read more of that.
    Duration handler{0};                  ///< Additional time for handlers that have deadlines of their own.
    Duration idle = seconds(180);         ///< Longer than the usual interval between scrapes.
    Duration first_request = seconds(1);  ///< A new connection is not evicted for this long, even if silent.
    Duration next_request{0};             ///< No connection is evicted until it has been idle for this long.
};

/// Replaces the rules for pages, under which clients are identified by certificates and may POST only under /api/.
struct HttpGate {
    /// Request bodies and responses up to this size are allowed even if the buffer budget is used up.
    static constexpr std::size_t always_affordable_bytes = 16 * 1024;

    /// Sees each request before its body is read, and returns a response to reject it. The user belongs to the
    /// connection, and only this function sets it.
    std::function<std::optional<HttpResponse>(const HttpRequest&, port::User&)> admit;
    /// Builds the response for an error that the server itself has found.
    std::function<HttpResponse(unsigned status, View message)> error_response;
    /// Request bodies and unsent responses count against this budget, which must outlive the server.
    host::BufferBudget& buffers;
};

/// A listening socket that is being passed from one server to another.
struct HttpPort {
    host::FileDescriptor socket;
    boost::asio::ip::tcp protocol = boost::asio::ip::tcp::v4();
};

class HttpConnection;

class HttpServer {
public:
    /// Answers a GET. The path begins with a slash and has no query.
    using Pages = std::function<HttpResponse(View path)>;
    /// Sends the response. It must be called exactly once, now or later.
    using Answer = std::function<void(const HttpResponse&)>;
    /// Handles the requests that it recognises. If it returns false, `Pages` answers the request.
    using Site = std::function<bool(const HttpRequest&, const Answer&)>;
    using Connections = std::list<std::shared_ptr<HttpConnection>>;

    /// The references must outlive the server, and the reactor must not run after the server is destroyed. If
    /// `security` is null, only plaintext connections are served. `name` identifies the port in metrics and messages.
    HttpServer(host::Reactor& reactor, Meter& meter, Pages pages, HttpLimits limits = {},
               host::PortSecurity* security = nullptr, std::string name = "http");
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    void also_serve(Site site) { site_ = std::move(site); }
    /// Call this before serve().
    void set_gate(HttpGate gate) { gate_.emplace(std::move(gate)); }
    /// The new limits apply at once. `header_bytes` must not change.
    void set_limits(const HttpLimits& limits) { limits_ = limits; }

    /// Binds the port without serving it yet. Returns the bound address, which matters for port 0. Fails with io.
    Result<std::string> bind(const host::ListenAddress& address);
    Result<void> serve();
    /// Stops accepting connections and returns the listening socket. Open connections are still served.
    HttpPort release();
    /// Serves on a port that another server released.
    Result<void> adopt(HttpPort port);
    /// Blocks for at most `patience` while clients read the rest of their responses. Call it after the event loop has
    /// stopped.
    void finish_responses(Duration patience);
    /// Whether the server has no connections.
    bool is_idle() const { return connection_count() == 0 && !waiting_; }

    // The following methods are for HttpConnection.
    void answer(const HttpRequest& request, const Answer& answer) const {
        if (!site_ || !site_(request, answer)) answer(pages_(request.path));
    }
    HttpResponse error_response(unsigned status, View message) const;
    const HttpGate* gate() const { return gate_ ? &*gate_ : nullptr; }
    const HttpLimits& limits() const { return limits_; }
    const std::string& name() const { return name_; }
    host::PortSecurity* security() const { return security_; }
    host::SecurityMode security_mode() const {
        return security_ == nullptr ? host::SecurityMode::off : security_->mode();
    }
    HttpStreamContext& streams() { return streams_; }
    Instant now() { return reactor_.now().steady; }
    /// Returns the current time in the form of the Date header.
    View date();
    /// These two change a connection's share of the buffer budget from `charged` to `bytes`. A body that does not fit
    /// is not charged, and the result is false. A response is always charged, so its handler must check the budget
    /// first.
    bool charge_body(std::size_t& charged, std::size_t bytes);
    void charge_response(std::size_t& charged, std::size_t bytes);
    void advance_at_turn_end(std::shared_ptr<HttpConnection> connection);
    /// Moves a connection to the end of the list for its new stage.
    void relist(HttpConnection& connection, bool was_idle);
    void closed(HttpConnection& connection, host::CloseReason why);

private:
    void accept();
    void admit_waiting();
    void admit(boost::asio::ip::tcp::socket socket, const boost::asio::ip::address& from, bool is_surplus);
    bool has_room_for(const boost::asio::ip::address& from);
    bool make_room(const boost::asio::ip::address* from);
    void tick();
    void end_turn();
    std::size_t connection_count() const { return idle_.size() + busy_.size(); }
    std::vector<std::shared_ptr<HttpConnection>> all_connections() const;

    host::Reactor& reactor_;
    Pages pages_;
    Site site_;
    std::optional<HttpGate> gate_;
    HttpLimits limits_;
    host::PortSecurity* security_;
    std::string name_;
    HttpStreamContext streams_;
    Meter::Counter& accepted_;
    Meter::Counter& refused_;
    Meter::Counter& refused_for_address_;
    Meter::Counter& failed_;
    Meter::Counter& open_;
    std::array<Meter::Counter*, host::close_reason_names.size()> closed_{};
    boost::asio::ip::tcp::acceptor acceptor_;
    host::Timer ticker_;
    host::Timer retry_;
    std::optional<boost::asio::ip::tcp::socket> waiting_;  ///< An accepted connection that is waiting for room.
    Instant waiting_since_;
    std::optional<Instant> full_since_;  ///< Since when no new connection has found room.
    Connections idle_;                   ///< In the order in which they became idle.
    Connections busy_;
    std::vector<std::shared_ptr<HttpConnection>> due_at_turn_end_;
    std::map<boost::asio::ip::address, std::size_t> per_address_;
    std::size_t surplus_ = 0;  ///< The number of connections beyond the limits, which do not count against them.
    std::size_t charged_ = 0;  ///< This server's part of the buffer budget.
    std::int64_t date_second_ = -1;
    std::string date_;
    bool accepting_ = false;
};

}  // namespace ashlar::server
