// Runs TLS handshakes off the event loop, because each costs up to a millisecond of CPU time and a thousand clients may
// connect at once.
//
// The loop does the socket I/O and a dedicated thread does the cryptography, so a burst of handshakes delays only new
// connections. At most `places` handshakes are in progress, and at most `places_per_address` for one address. Further
// connections are queued without being read, and addresses are admitted in round-robin order. While the queue is not
// empty, a client that stalls in its handshake is disconnected. The thread starts with the first handshake. Use these
// classes only on the event loop.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "host/event_loop/job_thread.h"
#include "host/event_loop/timer.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

struct HandshakeLimits {
    std::size_t places = 512;
    std::size_t places_per_address = 448;  ///< One address may be a proxy, so it can have all but an eighth.
    Duration silence = seconds(1);
};

class Handshakes;

/// A handshake on a connection's socket. The connection must not use the socket until the handshake has ended.
class Handshake : public std::enable_shared_from_this<Handshake> {
public:
    /// Reports the result. After a failure, `session` is null and `why` gives the reason.
    using Ended = std::function<void(std::unique_ptr<TlsSession> session, const std::string& why)>;

    /// Cancels the handshake because the connection has closed. The `Ended` callback will not be called.
    void abandon();

private:
    friend class Handshakes;
    Handshake(Handshakes& all, boost::asio::ip::tcp::socket& socket, std::shared_ptr<const TlsKeys> keys, Ended ended,
              TlsSession::Side side);
    void enter();
    void read();
    void run();
    void stepped();
    void send();
    void await_room();
    void end(const std::string& why);

    Handshakes& all_;
    boost::asio::ip::tcp::socket* socket_;  ///< Null once the handshake has ended or been abandoned.
    boost::asio::ip::address address_;
    std::shared_ptr<const TlsKeys> keys_;
    Ended ended_;
    const TlsSession::Side side_;
    Instant silent_since_ = no_silence;  ///< When the handshake began to wait for the peer.
    bool has_place_ = false;
    static constexpr Instant no_silence{INT64_MAX};
    // The handshake thread owns the next four members from run() until stepped().
    std::unique_ptr<TlsSession> session_;
    Bytes received_;
    Bytes out_;
    TlsSession::Shake result_ = TlsSession::Shake::more;
    std::size_t sent_ = 0;  ///< The number of bytes of out_ that have been sent.
};

class Handshakes {
public:
    explicit Handshakes(Reactor& reactor, HandshakeLimits limits = {});
    Handshakes(const Handshakes&) = delete;
    Handshakes& operator=(const Handshakes&) = delete;

    /// Starts or queues a handshake on a non-blocking socket. The accepting side calls this once the first byte has
    /// arrived. `ended` is called later, unless the handshake is abandoned.
    std::shared_ptr<Handshake> begin(boost::asio::ip::tcp::socket& socket, std::shared_ptr<const TlsKeys> keys,
                                     Handshake::Ended ended, TlsSession::Side side = TlsSession::Side::accepts);

private:
    friend class Handshake;
    struct Line {
        std::size_t inside = 0;
        bool has_turn = false;  ///< Whether the address is in turns_.
        std::vector<std::shared_ptr<Handshake>> waiting;
    };
    void run(const std::shared_ptr<Handshake>& one);
    static void step(const std::shared_ptr<Handshake>& one);
    void leave(Handshake& one);
    void queue(const boost::asio::ip::address& address, Line& line);
    void admit();
    void look_for_silence();

    Reactor& reactor_;
    HandshakeLimits limits_;
    Timer timer_;
    std::map<boost::asio::ip::address, Line> lines_;
    std::deque<boost::asio::ip::address> turns_;  ///< Addresses that have a queued handshake and are below their limit.
    std::vector<std::shared_ptr<Handshake>> inside_;
    std::size_t waiting_ = 0;  ///< The number of queued handshakes.
    bool is_looking_ = false;
    JobThread<std::shared_ptr<Handshake>> thread_;
};

}  // namespace ashlar::host
