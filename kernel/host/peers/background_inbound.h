// Limits the number of connections to the background port, and the memory that ZeroMQ uses for them.
//
// ZeroMQ itself accepts any number of connections, and buffers any number of parts of a message until the last one
// arrives. It reports each opened and closed connection to this class, which at once closes a connection that exceeds
// the total or per-address limit. Twenty times a second, each connection is checked for received bytes that do not
// belong to a complete message yet. If one address or all together exceed their limit, the connection with the most
// such bytes is closed. ZeroMQ blocks once a thousand reports are unread, so the bound holds even while the event loop
// is stalled. Use the class only on the event loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "host/config/limits.h"
#include "host/event_loop/timer.h"
#include "host/peers/background_gateway.h"
#include "host/peers/peer_context.h"
#include "host/peers/peer_error_log.h"
#include "host/peers/zmq_socket.h"

namespace ashlar::host {

class BackgroundInbound {
public:
    BackgroundInbound(PeerContext shared, const PeerLimits& limits, PeerErrorLog& notes, BackgroundGateway& gateway);

    /// Watches the connections of a listening socket. Call it before the socket listens. Fails with io.
    Result<void> watch(zmq::context_t& context, ZmqSocket& ear);
    /// Starts the periodic checks. Each calls `drain`, which must handle some of the waiting complete messages.
    void begin(std::function<void()> drain);
    struct Origin {
        std::string address;
        std::string proven_name;  ///< The authenticated node name, or empty without TLS.
    };
    /// Records that a complete message of `bytes` has arrived on a connection, and returns the message's origin.
    Origin heard(int descriptor, std::size_t bytes);
    /// Reports that all complete messages have been handled, so any remaining bytes belong to incomplete ones.
    void all_heard() { heard_all_since_ = looks_; }
    /// Closes the connection if it is still open.
    void disconnect(int descriptor);
    /// Closes the connections whose peers have not authenticated as nodes.
    void disconnect_unproven();

private:
    struct Connection {
        std::shared_ptr<BackgroundRelay> relay;  ///< Null if the connection had closed when ZeroMQ reported it.
        Origin from;
        std::uint64_t received = 0;  ///< The bytes received as of the last check.
        std::uint64_t handled = 0;   ///< The bytes of the complete messages handled so far.
        bool is_counted = false;     ///< Whether the connection counts towards the limits. False while it closes.

        std::uint64_t left() const { return received - std::min(received, handled); }
    };
    /// The totals of all connections from one address.
    struct Share {
        std::size_t visitors = 0;
        std::uint64_t left = 0;
    };
    using Place = std::map<int, Connection>::iterator;

    void read_reports();
    bool read_report();
    void connection_opened(int descriptor);
    void connection_closed(int descriptor);
    void refuse(Place connection, PeerProblem problem, const std::string& sentence);
    void discount(Connection& connection);
    void look();
    void judge();
    void await();

    PeerContext shared_;
    PeerLimits limits_;
    PeerErrorLog& notes_;
    BackgroundGateway& gateway_;
    Meter::Counter& open_;
    Meter::Counter& unread_;
    std::shared_ptr<ZmqSocket> reports_;
    std::function<void()> drain_;
    Timer timer_;
    std::map<int, Connection> connections_;  ///< Indexed by descriptor.
    std::map<std::string, Share> shares_;
    std::size_t counted_connections_ = 0;
    std::uint64_t left_ = 0;  ///< The bytes of incomplete messages on all connections at the last check.
    std::uint64_t looks_ = 0;
    std::uint64_t heard_all_since_ = 0;  ///< The value of looks_ when all_heard() was last called.
    int unjudged_ = 0;  ///< Consecutive checks that were skipped because complete messages were waiting.
};

}  // namespace ashlar::host
