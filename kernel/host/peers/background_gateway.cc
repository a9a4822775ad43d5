#include "host/peers/background_gateway.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstddef>

#include "host/net/bound_port.h"
#include "host/os/clocks.h"
#include "host/peers/zmq_socket.h"
#include "host/security/node_proof.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

using boost::asio::ip::tcp;
using boost::asio::local::stream_protocol;
using boost::system::error_code;

/// The idle time in seconds after which TCP keepalive probes are sent on connections between nodes.
constexpr int keepalive_s = 3;
/// The number of unanswered probes, one second apart, after which a connection is closed.
constexpr int keepalive_probes = 3;
/// TCP_USER_TIMEOUT, the longest wait for an acknowledgement. Once it is set, Linux closes a connection by this limit
/// alone, so it must leave time for all probes.
constexpr int silence_ms = (keepalive_s + keepalive_probes) * 1000;
/// The pause after accept() fails, for example because no file descriptor is left.
constexpr Duration no_room_rest = seconds(1);
/// After a failed dial, ZeroMQ's Unix socket is held open this long. That delays the next attempt, because ZeroMQ
/// reconnects as soon as the socket closes.
constexpr Duration failed_rest = seconds(1);
/// The send buffer size of a Unix socket towards ZeroMQ. After a flooding peer has been disconnected, ZeroMQ still
/// reads what is buffered, and each byte can cost it 32 bytes of memory. A small buffer bounds that cost.
constexpr int inward_buffer_bytes = 8 * 1024;
/// How long ZeroMQ's side of an ended connection stays open, so that ZeroMQ's thread can read the remaining bytes.
constexpr Duration linger = seconds(1);

void set_up(tcp::socket& socket) {
    error_code ignored;
    socket.non_blocking(true, ignored);
    socket.set_option(tcp::no_delay(true), ignored);
    socket.set_option(tcp::socket::keep_alive(true), ignored);
    const int second = 1;
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPIDLE, &keepalive_s, sizeof keepalive_s);
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPINTVL, &second, sizeof second);
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPCNT, &keepalive_probes, sizeof keepalive_probes);
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
}

/// Returns the name of a Unix socket (with ::getsockname) or of its peer (with ::getpeername).
std::string name_of_socket(int descriptor, decltype(&::getpeername) ask) {
    sockaddr_un at{};
    socklen_t size = sizeof at;
    if (ask(descriptor, reinterpret_cast<sockaddr*>(&at), &size) != 0 || at.sun_family != AF_UNIX) return {};
    return {at.sun_path, size - offsetof(sockaddr_un, sun_path)};
}

/// Returns a name for a listening Unix socket in the abstract namespace, which needs no file. The name is random, so
/// that no other process can bind it first.
std::string unguessable_name() {
    std::uint64_t number = 0;
    if (::getrandom(&number, sizeof number, 0) != sizeof number) std::abort();
    return "ashlar-" + kit::hex16(number);
}

stream_protocol::endpoint abstract_endpoint(const std::string& name) {
    return {'\0' + name};
}

/// Whether the socket's peer is this process. Sockets in the abstract namespace have no permissions, so any process on
/// the machine can connect.
bool is_this_process(int descriptor) {
    ucred other{};
    socklen_t size = sizeof other;
    return ::getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &other, &size) == 0 && other.pid == ::getpid();
}

/// Whether enough file descriptors are free. This matters because libzmq 4.3 aborts the process if it has no descriptor
/// to accept a connection on a Unix socket. Descriptors are allocated lowest first, so it is enough to check that the
/// highest numbers are unused, which poll() can do without allocating any.
bool has_spare_descriptors() {
    constexpr int spare = 16;
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    int number = static_cast<int>(std::min<rlim_t>(limit.rlim_cur, INT_MAX));
    std::array<pollfd, 2 * spare> highest{};
    for (pollfd& one : highest) one.fd = --number;
    (void)::poll(highest.data(), highest.size(), 0);
    return std::ranges::count(highest, POLLNVAL, &pollfd::revents) >= spare;
}

/// Binds a Unix socket to a unique name that the operating system chooses.
bool bind_unique_name(int descriptor) {
    sockaddr_un any{};
    any.sun_family = AF_UNIX;
    return ::bind(descriptor, reinterpret_cast<const sockaddr*>(&any), sizeof any.sun_family) == 0;
}

}  // namespace

/// A connection to or from another node that has not been handed to a relay yet.
struct BackgroundGateway::Opening {
    Opening(Reactor& reactor, tcp::socket with, std::string there)
        : node(std::move(with)), address(std::move(there)), deadline(reactor) {}

    tcp::socket node;
    std::string address;
    Timer deadline;
    /// For an outgoing connection, the Unix socket on which ZeroMQ requested it.
    std::optional<stream_protocol::socket> zeromq = std::nullopt;
    std::shared_ptr<Handshake> handshake = nullptr;
    bool is_closed = false;
};

BackgroundGateway::Way::Way(Reactor& reactor, std::string to)
    : address_(std::move(to)), name_(unguessable_name()), acceptor_(reactor.io()), pause_(reactor) {}

BackgroundGateway::BackgroundGateway(PeerContext shared, const PeerLimits& limits, PeerErrorLog& notes,
                                     PortSecurity& security)
    : shared_(shared),
      limits_(limits),
      notes_(notes),
      security_(security),
      inner_name_(unguessable_name()),
      acceptor_(shared.reactor.io()),
      pause_(shared.reactor) {}

BackgroundGateway::~BackgroundGateway() {
    while (!openings_.empty()) close(Shared(openings_.back()));
    for (auto& [name, guest] : guests_) guest.relay->close();
    // A node's last messages announce that it is stopping. ZeroMQ's sockets are closed by now but are still flushing
    // those messages, so keep relaying for a moment.
    const Instant until = steady_now() + milliseconds(last_messages_ms);
    for (const auto& one : dialled_)
        if (const auto relay = one.lock()) relay->finish(until);
}

Result<std::string> BackgroundGateway::listen(const ListenAddress& address) {
    auto bound = bind_port(acceptor_, address, "background");
    if (!bound) return bound;
    if (auto listening = listen_port(acceptor_, "background"); !listening) return listening.error();
    accept();
    return bound;
}

void BackgroundGateway::accept() {
    acceptor_.async_accept([this](const error_code& error, tcp::socket socket) {
        if (!acceptor_.is_open()) return;
        if (!error) start_incoming(std::move(socket));
        if (!error || error == boost::asio::error::connection_aborted) return accept();
        notes_.counters().accept_failed.add();
        pause_.after(no_room_rest, [this] { accept(); });
    });
}

void BackgroundGateway::start_incoming(tcp::socket socket) {
    error_code gone;
    const std::string address = remote_address(socket, gone).to_string();
    if (gone) return;
    std::size_t all = 0;
    std::size_t from_there = 0;
    for (const Shared& one : openings_) {
        all += one->zeromq ? 0 : 1;
        from_there += one->address == address ? 1 : 0;
    }
    if (all >= limits_.connections || from_there >= limits_.connections_per_address)
        return notes_.tell(LogLevel::warn, address,
                           all >= limits_.connections ? PeerProblem::refused_connections
                                                      : PeerProblem::refused_connections_per_address,
                           "too many connections that have not completed their handshake (limits.peer_connections)",
                           now());
    set_up(socket);
    const Shared opening = open(std::move(socket), address);
    await_handshake(opening);
    opening->node.async_wait(tcp::socket::wait_read, [this, opening](const error_code& error) {
        if (opening->is_closed) return;
        if (error) return close(opening);
        detect_protocol(opening);
    });
}

void BackgroundGateway::detect_protocol(const Shared& opening) {
    switch (first_byte(opening->node.native_handle())) {
        case FirstByte::tls:
            if (security_.mode() != SecurityMode::off) return shake(opening);
            (void)::send(opening->node.native_handle(), no_tls_alert.data(), no_tls_alert.size(),
                         MSG_DONTWAIT | MSG_NOSIGNAL);
            return close(opening);
        case FirstByte::plain:
            if (security_.mode() != SecurityMode::required) return admit(opening, nullptr);
            return refuse(opening, PeerProblem::refused_identity, std::string(tls_needed));
        case FirstByte::none:
        case FirstByte::ended:
            return close(opening);
    }
}

BackgroundGateway::Shared BackgroundGateway::open(tcp::socket socket, const std::string& address) {
    const auto out = std::make_shared<Opening>(shared_.reactor, std::move(socket), address);
    openings_.push_back(out);
    return out;
}

void BackgroundGateway::await_handshake(const Shared& opening) {
    const bool is_plain = security_.mode() == SecurityMode::off;
    opening->deadline.after(is_plain ? limits_.handshake : limits_.handshake_with_tls(), [this, opening] {
        if (opening->is_closed) return;
        refuse(opening, PeerProblem::closed_no_greeting,
               opening->handshake ? "did not finish its TLS handshake in time" : "connected but sent nothing");
    });
}

void BackgroundGateway::close(const Shared& opening) {
    if (std::exchange(opening->is_closed, true)) return;
    if (opening->handshake) opening->handshake->abandon();
    opening->handshake = nullptr;
    opening->deadline.cancel();
    error_code ignored;
    opening->node.close(ignored);
    opening->zeromq.reset();
    std::erase(openings_, opening);
}

void BackgroundGateway::refuse(const Shared& opening, PeerProblem problem, const std::string& sentence) {
    notes_.tell(LogLevel::warn, opening->address, problem, sentence, now());
    opening->zeromq ? close_after(failed_rest, opening) : close(opening);
}

/// Closes the TCP connection now, but ZeroMQ's side only after `rest`, because ZeroMQ reconnects as soon as its side
/// closes.
void BackgroundGateway::close_after(Duration rest, const Shared& opening) {
    error_code ignored;
    opening->node.close(ignored);
    opening->deadline.after(rest, [this, opening] { close(opening); });
}

void BackgroundGateway::shake(const Shared& opening) {
    const bool is_ours = opening->zeromq.has_value();
    opening->handshake = security_.handshakes().begin(
        opening->node, security_.keys(),
        [this, opening, is_ours](std::unique_ptr<TlsSession> session, const std::string& why) {
            opening->handshake = nullptr;
            if (!session && is_ours && security_.mode() == SecurityMode::both) {
                if (const auto way = ways_[opening->address].lock()) way->plain_until_ = now() + limits_.plain;
                return close(opening);  // ZeroMQ reconnects at once.
            }
            if (!session)
                return refuse(opening, PeerProblem::refused_identity, kit::text(why, is_ours ? tls_missing : ""));
            auto node = security_.node_of(session->peer());
            if (!node) return refuse(opening, PeerProblem::refused_identity, node.error().detail);
            admit(opening, std::move(session));
        },
        is_ours ? TlsSession::Side::connects : TlsSession::Side::accepts);
}

void BackgroundGateway::admit(const Shared& opening, std::unique_ptr<TlsSession> session) {
    using Socket = BackgroundRelay::Socket;
    const std::string address = opening->address;
    tcp::socket node = std::move(opening->node);
    std::optional<stream_protocol::socket> zeromq = std::move(opening->zeromq);
    close(opening);
    if (zeromq) {
        auto relay = std::make_shared<BackgroundRelay>(Socket(std::move(node)), std::move(session),
                                                       Socket(std::move(*zeromq)), nullptr);
        std::erase_if(dialled_, [](const auto& one) { return one.expired(); });
        dialled_.push_back(relay);
        return relay->start();
    }
    if (!has_spare_descriptors())
        return notes_.tell(
            LogLevel::warn, address, PeerProblem::closed_error,
            "closed because this process is running out of file descriptors: raise LimitNOFILE (ulimit -n)", now());
    zeromq.emplace(shared_.reactor.io());
    error_code error;
    zeromq->open(stream_protocol(), error);
    if (!error) zeromq->set_option(stream_protocol::socket::send_buffer_size(inward_buffer_bytes), error);
    if (!error && bind_unique_name(zeromq->native_handle())) zeromq->connect(abstract_endpoint(inner_name_), error);
    const std::string name = name_of_socket(zeromq->native_handle(), ::getsockname);
    if (error || name.empty()) {
        return notes_.tell(LogLevel::warn, address, PeerProblem::closed_error,
                           kit::text("cannot be handed over to ZeroMQ: ", error.message()), now());
    }
    auto ended = [this, name](const std::string&) { guests_.at(name).ended = now(); };
    Guest guest{std::make_shared<BackgroundRelay>(Socket(std::move(node)), std::move(session),
                                                  Socket(std::move(*zeromq)), std::move(ended)),
                address};
    const auto relay = guest.relay;
    guests_[name] = std::move(guest);
    relay->start();
}

void BackgroundGateway::close_revoked() {
    const auto judge = [this](BackgroundRelay& relay) {
        if (!relay.is_open() || relay.session() == nullptr) return;
        if (const auto why = security_.revoked_node(*relay.session())) relay.end(why->detail);
    };
    for (const auto& [name, guest] : guests_) judge(*guest.relay);
    for (const auto& one : dialled_)
        if (const auto relay = one.lock()) judge(*relay);
}

Result<std::shared_ptr<const BackgroundGateway::Way>> BackgroundGateway::way_to(const std::string& address) {
    if (ways_.size() > 2 * ways_after_sweep_) {
        std::erase_if(ways_, [](const auto& one) { return one.second.expired(); });
        ways_after_sweep_ = ways_.size();
    }
    if (const auto known = ways_[address].lock()) return std::shared_ptr<const Way>(known);
    const auto way = std::make_shared<Way>(shared_.reactor, address);
    error_code error;
    way->acceptor_.open(stream_protocol(), error);
    if (!error) way->acceptor_.bind(abstract_endpoint(way->name_), error);
    if (!error) way->acceptor_.listen(boost::asio::socket_base::max_listen_connections, error);
    if (error) return fail(Code::io, kit::text("cannot open a Unix socket for ZeroMQ: ", error.message()));
    ways_[address] = way;
    await_dial_request(way);
    return std::shared_ptr<const Way>(way);
}

void BackgroundGateway::await_dial_request(const std::shared_ptr<Way>& way) {
    way->acceptor_.async_accept(
        [this, weak = std::weak_ptr(way)](const error_code& error, stream_protocol::socket zeromq) {
            const auto still = weak.lock();
            if (!still) return;
            if (!error && is_this_process(zeromq.native_handle())) {
                const Shared opening = open(tcp::socket(shared_.reactor.io()), still->address_);
                opening->zeromq = std::move(zeromq);
                dial(opening);
            }
            if (!error) return await_dial_request(still);
            still->pause_.after(no_room_rest, [this, weak] {
                if (const auto again = weak.lock()) await_dial_request(again);
            });
        });
}

void BackgroundGateway::dial(const Shared& opening) {
    const auto there = parse_address(opening->address);
    error_code bad;
    const tcp::endpoint to(boost::asio::ip::make_address(there ? there->host : "", bad), there ? there->port : 0);
    if (bad) return dial_failed(opening, "not an IP address with a port");
    notes_.counters().dialled.add();
    // Give up on the connect and start again, because TCP's own exponential backoff would be slow to notice that the
    // network is back.
    opening->deadline.after(limits_.handshake, [this, opening] {
        if (opening->is_closed || opening->handshake) return;
        notes_.tell(LogLevel::debug, opening->address, PeerProblem::dial_failed, "cannot be reached: no response",
                    now());
        close(opening);
    });
    opening->node.async_connect(to, [this, opening](const error_code& refused) {
        if (opening->is_closed) return;
        if (refused) return dial_failed(opening, refused.message());
        set_up(opening->node);
        const auto way = ways_[opening->address].lock();
        if (way) way->rest_ = {};
        const bool is_plain = security_.mode() == SecurityMode::off ||
                              (security_.mode() == SecurityMode::both && way && now() < way->plain_until_);
        if (is_plain) return admit(opening, nullptr);
        await_handshake(opening);
        shake(opening);
    });
}

/// Logs a failed dial and backs off. The first delays are short, since the nodes of a cluster often start within the
/// same second.
void BackgroundGateway::dial_failed(const Shared& opening, const std::string& why) {
    // Debug level is enough, because gossip reports nodes that are down.
    notes_.tell(LogLevel::debug, opening->address, PeerProblem::dial_failed, "cannot be reached: " + why, now());
    const auto way = ways_[opening->address].lock();
    close_after(way ? way->rest_ : Duration{}, opening);
    if (way)
        way->rest_ = std::clamp(way->rest_ + way->rest_, limits_.redial_min, std::max(limits_.redial_min, failed_rest));
}

void BackgroundGateway::add_encrypted_peers(std::set<std::string>& names) const {
    const auto add = [&](const BackgroundRelay& relay) {
        if (relay.is_open() && !relay.proven_name().empty()) names.insert(relay.proven_name());
    };
    for (const auto& [name, guest] : guests_) add(*guest.relay);
    for (const auto& one : dialled_)
        if (const auto relay = one.lock()) add(*relay);
}

const BackgroundGateway::Guest* BackgroundGateway::guest_of(int descriptor) const {
    const auto found = guests_.find(name_of_socket(descriptor, ::getpeername));
    return found == guests_.end() ? nullptr : &found->second;
}

void BackgroundGateway::all_heard() {
    std::erase_if(guests_, [&](auto& one) {
        const Guest& guest = one.second;
        const bool is_over = guest.ended ? now() - *guest.ended > linger : !guest.relay->is_open();
        if (is_over) guest.relay->close();
        return is_over;
    });
}

}  // namespace ashlar::host
