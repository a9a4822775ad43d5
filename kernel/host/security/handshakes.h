// Does TLS handshakes beside the event loop: each costs up to a millisecond, and a thousand clients may come at once.
//
// The loop moves the bytes and a thread of its own does the arithmetic, so a storm of handshakes delays new connections
// and no open one. `places` handshakes are under way at once, `places_per_address` of one address; the bytes of others
// wait in their sockets, and addresses take turns. While somebody waits, a client that has been silent in the middle of
// its handshake loses its place. The thread starts with the first handshake. Loop only.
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
    std::size_t places_per_address = 64;
    Duration silence = seconds(1);
};

class Handshakes;

/// One handshake on the socket of a connection, which does not touch the socket until the handshake has ended.
class Handshake : public std::enable_shared_from_this<Handshake> {
public:
    /// `session` is empty if it failed, for the reason `why`.
    using Ended = std::function<void(std::unique_ptr<TlsSession> session, const std::string& why)>;

    /// The connection has closed: `ended` will not be called.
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
    boost::asio::ip::tcp::socket* socket_;  ///< nullptr: nobody waits for the end any more
    boost::asio::ip::address address_;
    std::shared_ptr<const TlsKeys> keys_;
    Ended ended_;
    const TlsSession::Side side_;
    Instant silent_since_ = no_silence;  ///< since when it waits for the other side
    bool has_place_ = false;
    static constexpr Instant no_silence{INT64_MAX};
    // Of the thread between run() and stepped().
    std::unique_ptr<TlsSession> session_;
    Bytes received_;
    Bytes out_;
    TlsSession::Shake result_ = TlsSession::Shake::more;
    std::size_t sent_ = 0;  ///< of out_
};

class Handshakes {
public:
    explicit Handshakes(Reactor& reactor, HandshakeLimits limits = {});
    Handshakes(const Handshakes&) = delete;
    Handshakes& operator=(const Handshakes&) = delete;

    /// The first byte has arrived, or this side connects; the socket does not block. `ended` is called later, unless
    /// abandoned.
    std::shared_ptr<Handshake> begin(boost::asio::ip::tcp::socket& socket, std::shared_ptr<const TlsKeys> keys,
                                     Handshake::Ended ended, TlsSession::Side side = TlsSession::Side::accepts);

private:
    friend class Handshake;
    struct Line {
        std::size_t inside = 0;
        bool has_turn = false;  ///< it is in turns_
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
    std::deque<boost::asio::ip::address> turns_;  ///< addresses with somebody who waits and may enter
    std::vector<std::shared_ptr<Handshake>> inside_;
    std::size_t waiting_ = 0;  ///< for a place
    bool is_looking_ = false;
    JobThread<std::shared_ptr<Handshake>> thread_;
};

}  // namespace ashlar::host
