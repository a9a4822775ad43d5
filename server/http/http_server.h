// Serves small pages over HTTP, for monitoring and load balancers.
//
// Loop only. Reads requests with Boost.Beast's parser. A request has a bounded header, and only a POST under
// /api/ has a body, which is bounded too. One request of a connection is answered at a time. Everything has a time
// limit. At the connection limit, the connection that is idle longest makes room for a new one. If none can, new
// connections wait in the kernel's backlog. These connections are counted as front_http_*.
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

namespace ashlar::host {

struct HttpLimits {
    std::size_t connections = 64;  ///< a browser opens six
    std::size_t header_bytes = http_header_bytes;
    std::size_t body_bytes = 16'384;
    Duration request = seconds(5);        ///< from the first byte of a request to its last
    Duration reply = seconds(10);         ///< for the client to take the response
    Duration idle = seconds(180);         ///< longer than monitoring waits between two requests
    Duration first_request = seconds(1);  ///< for this long, a new connection that is silent does not have to make room
};

/// A port that is listened on, on its way from one server to another.
struct HttpPort {
    FileDescriptor socket;
    boost::asio::ip::tcp protocol = boost::asio::ip::tcp::v4();
};

class HttpConnection;

class HttpServer {
public:
    /// Answers a GET. The path begins with a slash and has no query.
    using Pages = std::function<HttpResponse(View path)>;
    /// Called once, now or later.
    using Answer = std::function<void(const HttpResponse&)>;
    /// Takes the requests that it knows; false: `Pages` answers.
    using Site = std::function<bool(const HttpRequest&, const Answer&)>;

    /// The references must outlive the server. `security`: nullptr for plain connections only.
    HttpServer(Reactor& reactor, Meter& meter, Pages pages, HttpLimits limits = {}, PortSecurity* security = nullptr);
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    void also_serve(Site site) { site_ = std::move(site); }

    /// Binds the port without serving yet. Returns the real address, which matters for port 0. Fails with io.
    Result<std::string> bind(const ListenAddress& address);
    Result<void> serve();
    /// Stops listening and gives the port away. Those who are connected are served on.
    HttpPort release();
    /// Serves on a port that another server released.
    Result<void> take(HttpPort port);
    /// Nobody is connected.
    bool is_idle() const { return connections_.empty() && !waiting_; }

    // For HttpConnection.
    void answer(const HttpRequest& request, const Answer& answer) const {
        if (!site_ || !site_(request, answer)) answer(pages_(request.path));
    }
    const HttpLimits& limits() const { return limits_; }
    PortSecurity* security() const { return security_; }
    SecurityMode security_mode() const { return security_ == nullptr ? SecurityMode::off : security_->mode(); }
    /// For what TLS makes of one read; within one handler only.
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

    Reactor& reactor_;
    Pages pages_;
    Site site_;
    HttpLimits limits_;
    PortSecurity* security_;
    Bytes plain_scratch_;
    Meter::Counter& accepted_;
    Meter::Counter& refused_;
    Meter::Counter& failed_;
    Meter::Counter& open_;
    boost::asio::ip::tcp::acceptor acceptor_;
    Timer ticker_;
    Timer retry_;
    std::optional<boost::asio::ip::tcp::socket> waiting_;  ///< accepted, but there is no room for it yet
    Instant waiting_since_;
    std::vector<std::shared_ptr<HttpConnection>> connections_;
    bool accepting_ = false;
};

}  // namespace ashlar::host
