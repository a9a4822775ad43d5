// All connections between ZeroMQ and other nodes pass this gateway, with TLS or without.
//
// ZeroMQ listens and connects only on Unix sockets that no other process can use. The gateway accepts the connections
// of other nodes on the background port, and dials them. With TLS each must prove by its certificate that it is a node
// of this cluster, and what it has proven is known for every message by the descriptor that it came on. In mode `both`
// plain connections pass, too, and a node that does not speak TLS is dialled without it for a while. Loop only; lives
// as long as the loop runs.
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

    /// Where ZeroMQ is to listen.
    std::string inner_endpoint() const { return "ipc://@" + inner_name_; }
    /// Accepts connections on the background port, once ZeroMQ listens. Returns the real address. Fails with io.
    Result<std::string> listen(const ListenAddress& address);
    /// Where ZeroMQ is to connect to reach the node at this IP address and port, as long as the result is kept. Fails
    /// with io.
    class Way;
    Result<std::shared_ptr<const Way>> way_to(const std::string& address);

    /// Closes the connections of nodes whose certificates count no more.
    void close_revoked();
    /// Adds the names of the nodes that are connected with TLS.
    void tell_encrypted(std::set<std::string>& names) const;

    /// A connection of another node that was passed on to ZeroMQ.
    struct Guest {
        std::shared_ptr<BackgroundRelay> relay;
        std::string address;
        std::optional<Instant> ended = std::nullopt;  ///< on the other node's side
    };
    /// By the descriptor that ZeroMQ has for it now; nullptr: it is closed.
    const Guest* guest_of(int descriptor) const;
    /// No message waits to be handled: ZeroMQ may close and reuse the descriptors of guests that ended a while ago.
    void all_heard();

private:
    struct Opening;
    using Shared = std::shared_ptr<Opening>;

    void accept();
    void welcome(boost::asio::ip::tcp::socket socket);
    void take_first_byte(const Shared& opening);
    void take_request(const std::shared_ptr<Way>& way);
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
    std::map<std::string, Guest, std::less<>> guests_;  ///< who has connected to ZeroMQ, by the name of the Unix socket
    std::map<std::string, std::weak_ptr<Way>, std::less<>> ways_;  ///< by address
    std::size_t ways_after_sweep_ = 0;
    std::vector<std::weak_ptr<BackgroundRelay>> dialled_;
};

/// Where ZeroMQ asks for connections to one address.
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
    Duration rest_{0};  ///< before the next dial, if this one fails
};

}  // namespace ashlar::host
