// Carries the bytes of one connection between another node and ZeroMQ's socket of this one, with or without TLS.
//
// Each direction reads on only once what it read before has left, so a relay keeps at most `relay_bytes` for each. Loop
// only.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "ashlar/types.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

/// Read from a socket at once: a turn of the loop is not held up for longer than it takes to encrypt them.
inline constexpr std::size_t relay_bytes = 64 * 1024;

class BackgroundRelay : public std::enable_shared_from_this<BackgroundRelay> {
public:
    using Socket = boost::asio::generic::stream_protocol::socket;
    using Ended = std::function<void(const std::string& why)>;

    /// `session`: empty without TLS. `ended` is called once, unless close() came first; ZeroMQ's side then stays open
    /// until close(), so that no other connection gets its descriptor while messages of this one wait to be handled.
    /// Without `ended` both sides close.
    BackgroundRelay(Socket node, std::unique_ptr<TlsSession> session, Socket zeromq, Ended ended);

    void start();
    void close();
    /// For a loop that has stopped: passes on what ZeroMQ sends until it closes its side, and closes. Blocks, at most
    /// until then.
    void finish(Instant until);
    /// As if the other node had ended it.
    void end(const std::string& why);
    /// Bytes handed to ZeroMQ.
    std::uint64_t handed_over() const { return inward_.sent_in_all; }
    /// The name in the other node's certificate; empty: it has proven none.
    const std::string& proven_name() const { return proven_name_; }
    /// nullptr without TLS.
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
    void take(Way& way);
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
