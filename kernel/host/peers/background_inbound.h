// Counts and bounds the connections to the background port, and the memory that ZeroMQ uses for them.
//
// ZeroMQ accepts any number of connections, and buffers the parts of a message until the last one arrives, however many
// they are. It reports here each connection that opens or closes. One above the limit, in all or from one address, is
// closed at once. Twenty times a second each connection is checked for received bytes that belong to no complete
// message yet. If one address or all together exceed their limit, the connection with the most such bytes is closed.
// ZeroMQ waits once a thousand reports are unread, so the bound holds even while this loop is blocked. Loop only.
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
    /// Starts the checks. `drain` handles some of the complete messages that wait.
    void begin(std::function<void()> drain);
    struct Origin {
        std::string address;
        std::string proven_name;  ///< of the node; empty: none
    };
    /// A complete message of `bytes` arrived on this connection. Returns where it is from.
    Origin heard(int descriptor, std::size_t bytes);
    /// No complete message waits any more.
    void all_heard() { heard_all_since_ = looks_; }
    /// Closes the connection if it is still open.
    void disconnect(int descriptor);
    /// Closes those whose other end has not proven which node it is.
    void disconnect_unproven();

private:
    struct Connection {
        std::shared_ptr<BackgroundRelay> relay;  ///< nullptr: it was closed before its report was read
        Origin from;
        std::uint64_t received = 0;  ///< received on it by the last check
        std::uint64_t handled = 0;   ///< bytes of complete messages handled until now
        bool is_counted = false;     ///< not told to close: counts towards the limits

        std::uint64_t left() const { return received - std::min(received, handled); }
    };
    /// All connections from one address.
    struct Share {
        std::size_t visitors = 0;
        std::uint64_t left = 0;
    };
    using Place = std::map<int, Connection>::iterator;

    void read_reports();
    bool read_report();
    void came(int descriptor);
    void gone(int descriptor);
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
    std::map<int, Connection> connections_;  ///< by descriptor
    std::map<std::string, Share> shares_;
    std::size_t welcome_ = 0;
    std::uint64_t left_ = 0;  ///< bytes of incomplete messages on all connections at the last check
    std::uint64_t looks_ = 0;
    std::uint64_t heard_all_since_ = 0;  ///< the last check after which no complete message waited
    int unjudged_ = 0;                   ///< checks in a row that were skipped because complete messages waited
};

}  // namespace ashlar::host
