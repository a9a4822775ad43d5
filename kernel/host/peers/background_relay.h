// Relays the bytes of one connection between another node and this node's ZeroMQ socket, with or without TLS.
//
// Each direction reads more only after its previous bytes have been sent, so a relay buffers at most `relay_bytes` per
// direction. Use the class only on the event loop.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "ashlar/types.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

/// The most that is read from a socket at once, which bounds how long encryption holds up the event loop.
inline constexpr std::size_t relay_bytes = 64 * 1024;

class BackgroundRelay : public std::enable_shared_from_this<BackgroundRelay> {
public:
    using Socket = boost::asio::generic::stream_protocol::socket;
    using Ended = std::function<void(const std::string& why)>;

    /// `session` is null without TLS. `ended` is called once when the connection ends, but not after close(). If
    /// `ended` is set, the `zeromq` socket stays open until close(), so that its descriptor is not reused while
    /// messages from this connection are still waiting. Otherwise both sockets close together.
    BackgroundRelay(Socket node, std::unique_ptr<TlsSession> session, Socket zeromq, Ended ended);

    void start();
    void close();
    /// Forwards ZeroMQ's remaining output until ZeroMQ closes its side, and then closes the relay. It is for use after
    /// the event loop has stopped, and blocks until `until` at the latest.
    void finish(Instant until);
    /// Ends the connection as if the other node had closed it.
    void end(const std::string& why);
    /// The total bytes passed to ZeroMQ.
    std::uint64_t handed_over() const { return inward_.sent_in_all; }
    /// The name in the other node's certificate, or an empty string without TLS.
    const std::string& proven_name() const { return proven_name_; }
    /// Returns nullptr without TLS.
    const TlsSession* session() const { return session_.get(); }
    bool is_open() const { return is_open_; }

private:
    struct Way {
        Socket& from;
        Socket& to;
        Bytes unsent = {};
        std::size_t sent = 0;
        std::uint64_t sent_in_all = 0;
    };
    void go_on(Way& way);
    void read_input(Way& way);
    bool convert(Way& way, View received);
    bool flush(Way& way);

    Socket node_;
    Socket zeromq_;
    std::unique_ptr<TlsSession> session_;
    std::string proven_name_;
    Ended ended_;
    Way inward_{node_, zeromq_};
    Way outward_{zeromq_, node_};
    bool is_open_ = true;
};

}  // namespace ashlar::host
