// A proxy through which all connections between ZeroMQ and other nodes pass, with or without TLS.
//
// ZeroMQ itself uses only private Unix sockets. The gateway accepts TCP connections from other nodes on the background
// port, and dials outgoing ones. With TLS, a peer must present a node certificate of this cluster; guest_of() tells
// which peer sent a message. If security.mode is `both`, plaintext connections are accepted too, and a node that does
// not accept TLS is dialled in plaintext for a while.
// Use the class only on the event loop, and keep it alive while the loop runs.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "host/config/limits.h"
#include "host/event_loop/timer.h"
#include "host/net/listen_address.h"
#include "host/peers/background_relay.h"
#include "host/peers/peer_context.h"
#include "host/peers/peer_error_log.h"
#include "host/security/port_security.h"

namespace ashlar::host {

class BackgroundGateway {
public:
    BackgroundGateway(PeerContext shared, const PeerLimits& limits, PeerErrorLog& notes, PortSecurity& security);
    ~BackgroundGateway();
    BackgroundGateway(const BackgroundGateway&) = delete;
    BackgroundGateway& operator=(const BackgroundGateway&) = delete;

    /// The endpoint on which ZeroMQ must listen.
    std::string inner_endpoint() const { return "ipc://@" + inner_name_; }
    /// Starts to accept connections on the background port. Call it once ZeroMQ listens. Returns the bound address, or
    /// fails with io.
    Result<std::string> listen(const ListenAddress& address);
    /// A route to another node: a local Unix socket to which ZeroMQ connects in order to reach that node. way_to()
    /// returns the route for an IP address and port, or fails with io. The route exists for as long as the caller keeps
    /// it.
    class Way;
    Result<std::shared_ptr<const Way>> way_to(const std::string& address);

    /// Closes the connections of nodes whose certificates are no longer accepted.
    void close_revoked();
    /// Adds the names of the nodes that are connected with TLS.
    void add_encrypted_peers(std::set<std::string>& names) const;

    /// An incoming connection from another node, which is relayed to ZeroMQ.
    struct Guest {
        std::shared_ptr<BackgroundRelay> relay;
        std::string address;
        std::optional<Instant> ended = std::nullopt;  ///< When the connection to the other node ended.
    };
    /// Looks up a connection by ZeroMQ's current descriptor for it. Returns nullptr if it has been closed.
    const Guest* guest_of(int descriptor) const;
    /// Reports that all received messages have been handled. The gateway then closes the ZeroMQ side of connections
    /// that ended a while ago, so that their descriptors can be reused.
    void all_heard();

private:
    struct Opening;
    using Shared = std::shared_ptr<Opening>;

    void accept();
    void start_incoming(boost::asio::ip::tcp::socket socket);
    void detect_protocol(const Shared& opening);
    void await_dial_request(const std::shared_ptr<Way>& way);
    void dial(const Shared& opening);
    void dial_failed(const Shared& opening, const std::string& why);
    void await_handshake(const Shared& opening);
    void shake(const Shared& opening);
    void admit(const Shared& opening, std::unique_ptr<TlsSession> session);
    void refuse(const Shared& opening, PeerProblem problem, const std::string& sentence);
    Shared open(boost::asio::ip::tcp::socket socket, const std::string& address);
    void close(const Shared& opening);
    void close_after(Duration rest, const Shared& opening);
    Instant now() const { return shared_.reactor.now().steady; }

    PeerContext shared_;
    PeerLimits limits_;
    PeerErrorLog& notes_;
    PortSecurity& security_;
    std::string inner_name_;
    boost::asio::ip::tcp::acceptor acceptor_;
    Timer pause_;
    std::vector<Shared> openings_;
    std::map<std::string, Guest, std::less<>> guests_;  ///< Incoming connections, by the name of their Unix socket.
    std::map<std::string, std::weak_ptr<Way>, std::less<>> ways_;  ///< Indexed by the peer's address.
    std::size_t ways_after_sweep_ = 0;
    std::vector<std::weak_ptr<BackgroundRelay>> dialled_;
};

/// A Unix socket to which ZeroMQ connects to request a connection to one address.
class BackgroundGateway::Way {
public:
    Way(Reactor& reactor, std::string to);
    std::string endpoint() const { return "ipc://@" + name_; }

private:
    friend class BackgroundGateway;
    std::string address_;
    std::string name_;
    boost::asio::local::stream_protocol::acceptor acceptor_;
    Timer pause_;
    Instant plain_until_{0};
    Duration rest_{0};  ///< The delay before the next dial if the current one fails.
};

}  // namespace ashlar::host
