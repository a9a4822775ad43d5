#include "host/peers/background_gateway.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <optional>

#include "host/net/bound_port.h"
#include "host/peers/zmq_socket.h"
#include "host/security/node_proof.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

using boost::asio::ip::tcp;
using boost::asio::local::stream_protocol;
using boost::system::error_code;

constexpr const char* listener_name = "in";
/// No descriptor was left, say.
constexpr std::chrono::seconds no_room_rest{1};
/// ZeroMQ connects again as soon as its connection ends.
constexpr std::chrono::seconds failed_rest{1};
/// Until ZeroMQ's thread has read what was sent to it.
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

/// The name of a Unix socket (::getsockname), or of the one that it is connected to (::getpeername).
std::string name_of_socket(int descriptor, decltype(&::getpeername) ask) {
    sockaddr_un at{};
    socklen_t size = sizeof at;
    if (ask(descriptor, reinterpret_cast<sockaddr*>(&at), &size) != 0 || at.sun_family != AF_UNIX) return {};
    return {at.sun_path, size - offsetof(sockaddr_un, sun_path)};
}

/// Gives a Unix socket a name that no other has.
bool take_name(int descriptor) {
    sockaddr_un any{};
    any.sun_family = AF_UNIX;
    return ::bind(descriptor, reinterpret_cast<const sockaddr*>(&any), sizeof any.sun_family) == 0;
}

}  // namespace

/// A connection to or from another node until it has proven who it is.
struct BackgroundGateway::Opening {
    Opening(Reactor& reactor, tcp::socket with, std::string there)
        : node(std::move(with)), address(std::move(there)), deadline(reactor.io()) {}

    tcp::socket node;
    std::string address;
    boost::asio::steady_timer deadline;
    std::optional<stream_protocol::socket> zeromq = std::nullopt;  ///< it has asked for this connection
    std::shared_ptr<Handshake> handshake = nullptr;
    bool is_closed = false;
};

BackgroundGateway::Way::Way(Reactor& reactor, std::string to, std::string at)
    : address_(std::move(to)), path_(std::move(at)), acceptor_(reactor.io()) {
    ::unlink(path_.c_str());
}

BackgroundGateway::Way::~Way() {
    ::unlink(path_.c_str());
}

BackgroundGateway::BackgroundGateway(PeerContext shared, const PeerLimits& limits, PeerErrorLog& notes,
                                     PortSecurity& security, std::string directory)
    : shared_(shared),
      limits_(limits),
      notes_(notes),
      security_(security),
      directory_(std::move(directory)),
      acceptor_(shared.reactor.io()),
      pause_(shared.reactor.io()) {}

BackgroundGateway::~BackgroundGateway() {
    while (!openings_.empty()) close(Shared(openings_.back()));
    for (auto& [name, guest] : guests_) guest.relay->close();
    for (const auto& one : dialled_)
        if (const auto relay = one.lock()) relay->close();
    if (folder_.is_open()) ::unlink(path_of(listener_name).c_str());
}

Result<std::string> BackgroundGateway::bind(const ListenAddress& address) {
    auto bound = bind_port(acceptor_, address, "background");
    error_code ignored;
    if (!bound) acceptor_.close(ignored);
    return bound;
}

/// Through the open folder, since the path of a Unix socket has at most 107 bytes.
std::string BackgroundGateway::path_of(const std::string& name) const {
    return kit::text("/proc/self/fd/", folder_.get(), "/", name);
}

Result<void> BackgroundGateway::open_folder() {
    if (folder_.is_open()) return {};
    const std::string path = directory_ + "/sockets";
    const bool is_there = ::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST;
    folder_ = FileDescriptor(is_there ? ::open(path.c_str(), O_DIRECTORY | O_RDONLY | O_CLOEXEC) : -1);
    if (folder_.is_open() && ::fchmod(folder_.get(), 0700) == 0) return {};
    return fail(Code::io, kit::text("cannot make ", path, ", which TLS between nodes needs: ", std::strerror(errno)));
}

Result<std::string> BackgroundGateway::inner_endpoint() {
    if (auto opened = open_folder(); !opened) return opened.error();
    return kit::text("ipc://", path_of(listener_name));
}

Result<void> BackgroundGateway::serve() {
    if (auto listening = listen_port(acceptor_, "background"); !listening) return listening;
    accept();
    return {};
}

void BackgroundGateway::accept() {
    acceptor_.async_accept([this](const error_code& error, tcp::socket socket) {
        if (!acceptor_.is_open()) return;
        if (!error) welcome(std::move(socket));
        if (!error || error == boost::asio::error::connection_aborted) return accept();
        notes_.counters().accept_failed.add();
        pause_.expires_after(no_room_rest);
        pause_.async_wait([this](const error_code& stopped) {
            if (!stopped) accept();
        });
    });
}

void BackgroundGateway::welcome(tcp::socket socket) {
    const std::string address = peer_address(socket.native_handle());
    const auto from_there =
        std::ranges::count_if(openings_, [&](const Shared& one) { return one->address == address; });
    if (openings_.size() >= limits_.connections ||
        static_cast<std::size_t>(from_there) >= limits_.connections_per_address) {
        return notes_.tell(LogLevel::warn, address, PeerProblem::refused_connections,
                           "too many connections that have not proven yet who they are (limits.peer_connections)",
                           now());
    }
    set_up(socket);
    const Shared opening = open(std::move(socket), address);
    opening->node.async_wait(tcp::socket::wait_read, [this, opening](const error_code& error) {
        if (opening->is_closed) return;
        if (error) return close(opening);
        take_first_byte(opening);
    });
}

void BackgroundGateway::take_first_byte(const Shared& opening) {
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
    out->deadline.expires_after(std::chrono::microseconds(limits_.handshake_with_tls().us));
    out->deadline.async_wait([this, out](const error_code& stopped) {
        if (stopped || out->is_closed) return;
        refuse(out, PeerProblem::closed_no_greeting, "did not finish its TLS handshake in time");
    });
    return out;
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
    // A node that is down is told of by gossip.
    const LogLevel level = problem == PeerProblem::dial_failed ? LogLevel::debug : LogLevel::warn;
    notes_.tell(level, opening->address, problem, sentence, now());
    if (!opening->zeromq) return close(opening);
    // ZeroMQ may dial again when its connection ends.
    error_code ignored;
    opening->node.close(ignored);
    opening->deadline.expires_after(failed_rest);
    opening->deadline.async_wait([this, opening](const error_code& stopped) {
        if (!stopped) close(opening);
    });
}

void BackgroundGateway::shake(const Shared& opening) {
    const bool is_ours = opening->zeromq.has_value();
    opening->handshake = security_.handshakes().begin(
        opening->node, security_.keys(),
        [this, opening, is_ours](std::unique_ptr<TlsSession> session, const std::string& why) {
            opening->handshake = nullptr;
            if (!session && is_ours && security_.mode() == SecurityMode::both) {
                if (const auto way = ways_[opening->address].lock()) way->plain_until_ = now() + limits_.plain;
                return close(opening);  // ZeroMQ connects again at once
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
    zeromq.emplace(shared_.reactor.io());
    error_code error;
    zeromq->open(stream_protocol(), error);
    if (!error && take_name(zeromq->native_handle())) zeromq->connect(path_of(listener_name), error);
    const std::string name = name_of_socket(zeromq->native_handle(), ::getsockname);
    if (error || name.empty()) {
        return notes_.tell(LogLevel::warn, address, PeerProblem::closed_error,
                           kit::text("cannot be passed on to ZeroMQ: ", error.message()), now());
    }
    auto ended = [this, name](const std::string&) { guests_.at(name).ended = now(); };
    Guest guest{std::make_shared<BackgroundRelay>(Socket(std::move(node)), std::move(session),
                                                  Socket(std::move(*zeromq)), std::move(ended)),
                address};
    const auto relay = guest.relay;
    guests_[name] = std::move(guest);
    relay->start();
}

Result<std::shared_ptr<const BackgroundGateway::Way>> BackgroundGateway::way_to(const std::string& address) {
    if (auto opened = open_folder(); !opened) return opened.error();
    std::erase_if(ways_, [](const auto& one) { return one.second.expired(); });
    if (const auto known = ways_.find(address); known != ways_.end())
        return std::shared_ptr<const Way>(known->second.lock());
    const auto way = std::make_shared<Way>(shared_.reactor, address, path_of(kit::text("out-", ++ways_made_)));
    error_code error;
    way->acceptor_.open(stream_protocol(), error);
    if (!error) way->acceptor_.bind(way->path_, error);
    if (!error) way->acceptor_.listen(boost::asio::socket_base::max_listen_connections, error);
    if (error) return fail(Code::io, kit::text("no way through TLS: ", error.message()));
    ways_[address] = way;
    take_request(way);
    return std::shared_ptr<const Way>(way);
}

void BackgroundGateway::take_request(const std::shared_ptr<Way>& way) {
    way->acceptor_.async_accept(
        [this, weak = std::weak_ptr(way)](const error_code& error, stream_protocol::socket zeromq) {
            const auto still = weak.lock();
            if (!still) return;
            if (!error) {
                const Shared opening = open(tcp::socket(shared_.reactor.io()), still->address_);
                opening->zeromq = std::move(zeromq);
                dial(opening);
            }
            take_request(still);
        });
}

void BackgroundGateway::dial(const Shared& opening) {
    const auto there = parse_address(opening->address);
    error_code bad;
    const tcp::endpoint to(boost::asio::ip::make_address(there ? there->host : "", bad), there ? there->port : 0);
    if (bad) return refuse(opening, PeerProblem::dial_failed, "cannot be reached: not an IP address with a port");
    notes_.counters().dialled.add();
    opening->node.async_connect(to, [this, opening](const error_code& refused) {
        if (opening->is_closed) return;
        if (refused)
            return refuse(opening, PeerProblem::dial_failed, kit::text("cannot be reached: ", refused.message()));
        set_up(opening->node);
        const auto way = ways_[opening->address].lock();
        const bool is_plain = security_.mode() == SecurityMode::off ||
                              (security_.mode() == SecurityMode::both && way && now() < way->plain_until_);
        is_plain ? admit(opening, nullptr) : shake(opening);
    });
}

void BackgroundGateway::tell_encrypted(std::set<std::string>& names) const {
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

std::string BackgroundGateway::address_of(int descriptor) const {
    const Guest* guest = guest_of(descriptor);
    return guest != nullptr ? guest->address : InboundSockets::address_of(descriptor);
}

std::string BackgroundGateway::proven_name_of(int descriptor) const {
    const Guest* guest = guest_of(descriptor);
    return guest != nullptr ? guest->relay->proven_name() : std::string();
}

std::uint64_t BackgroundGateway::bytes_read_from(int descriptor) const {
    const Guest* guest = guest_of(descriptor);
    return guest != nullptr ? guest->relay->handed_over() : 0;
}

void BackgroundGateway::abort(int descriptor) {
    const auto found = guests_.find(name_of_socket(descriptor, ::getpeername));
    if (found == guests_.end()) return;
    found->second.relay->close();
    guests_.erase(found);
}

/// All messages of those that ended a while ago have been handled: ZeroMQ may close their descriptors, and reuse them.
void BackgroundGateway::all_heard() {
    std::erase_if(guests_, [&](auto& one) {
        const bool is_over = one.second.ended != still_open && now() - one.second.ended > linger;
        if (is_over) one.second.relay->close();
        return is_over;
    });
}

}  // namespace ashlar::host
