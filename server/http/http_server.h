// Serves small pages over HTTP, for monitoring, load balancers and the console.
//
// Requests are read with Boost.Beast's parser. The header's size is bounded, and only a POST under /api/ may have a
// body, which is bounded too. Each connection handles one request at a time, and every step has a timeout. At the
// connection limit, the connection that has been idle longest is evicted for a new one. If none is idle, new
// connections wait in the listen backlog. The counters are named front_http_*. Use the classes only on the event loop.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/result.h"
#include "host/event_loop/timer.h"
#include "host/files/descriptor.h"
#include "host/net/listen_address.h"
#include "host/security/port_security.h"
#include "server/http/http_message.h"

namespace ashlar::server {

struct HttpLimits {
    std::size_t connections = 64;  ///< One browser opens up to six.
    std::size_t header_bytes = http_header_bytes;
    std::size_t body_bytes = 16'384;
    Duration request = seconds(5);        ///< From the first byte of a request to its last.
    Duration reply = seconds(10);         ///< For the client to receive the response.
    Duration idle = seconds(180);         ///< Longer than the usual interval between scrapes.
    Duration first_request = seconds(1);  ///< A new connection is not evicted for this long, even if silent.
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

    /// The references must outlive the server. If `security` is null, only plaintext connections are served.
    HttpServer(host::Reactor& reactor, Meter& meter, Pages pages, HttpLimits limits = {},
               host::PortSecurity* security = nullptr);
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    void also_serve(Site site) { site_ = std::move(site); }

    /// Binds the port without serving it yet. Returns the bound address, which matters for port 0. Fails with io.
    Result<std::string> bind(const host::ListenAddress& address);
    Result<void> serve();
    /// Stops accepting connections and returns the listening socket. Open connections are still served.
    HttpPort release();
    /// Serves on a port that another server released.
    Result<void> take(HttpPort port);
    /// Whether the server has no connections.
    bool is_idle() const { return connections_.empty() && !waiting_; }

    // The following methods are for HttpConnection.
    void answer(const HttpRequest& request, const Answer& answer) const {
        if (!site_ || !site_(request, answer)) answer(pages_(request.path));
    }
    const HttpLimits& limits() const { return limits_; }
    host::PortSecurity* security() const { return security_; }
    host::SecurityMode security_mode() const {
        return security_ == nullptr ? host::SecurityMode::off : security_->mode();
    }
    /// A shared buffer for the decrypted bytes of one read. It is valid only within one event handler.
    Bytes& plain_scratch();
    Instant now() { return reactor_.now().steady; }
    WallTime date() { return reactor_.now().wall; }
    void closed(HttpConnection& connection);

private:
    void accept();
    void admit_waiting();
    void admit(boost::asio::ip::tcp::socket socket);
    bool make_room();
    void tick();

    host::Reactor& reactor_;
    Pages pages_;
    Site site_;
    HttpLimits limits_;
    host::PortSecurity* security_;
    Bytes plain_scratch_;
    Meter::Counter& accepted_;
    Meter::Counter& refused_;
    Meter::Counter& failed_;
    Meter::Counter& open_;
    boost::asio::ip::tcp::acceptor acceptor_;
    host::Timer ticker_;
    host::Timer retry_;
    std::optional<boost::asio::ip::tcp::socket> waiting_;  ///< An accepted connection that is waiting for room.
    Instant waiting_since_;
    std::vector<std::shared_ptr<HttpConnection>> connections_;
    bool accepting_ = false;
};

}  // namespace ashlar::server
