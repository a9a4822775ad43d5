// The first phase of a PeerConnection, before the reactor watches its socket: dialling or accepting, and the TLS
// handshake.
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "host/peers/handshake.h"
#include "host/peers/peer_connection.h"
#include "host/peers/request_transport.h"
#include "host/security/node_proof.h"
#include "kit/text.h"

namespace ashlar::host {

using boost::asio::ip::tcp;
using boost::system::error_code;

void PeerConnection::start() {
    set_up();
    if (link_.security_mode() != SecurityMode::off) return await_first_byte();
    (void)watch();
}

/// Hands the socket to the reactor. If that fails, it closes the connection and returns false.
bool PeerConnection::watch() {
    const bool is_watched = socket_.open(new_socket_);
    if (!is_watched) close(PeerProblem::closed_error, kit::text("connection lost: ", std::strerror(errno)));
    return is_watched;
}

void PeerConnection::dial(const ListenAddress& to) {
    error_code error;
    tcp::endpoint there(boost::asio::ip::make_address(to.host, error), to.port);
    new_socket_.async_connect(there, [self = shared_from_this()](const error_code& refused) {
        if (self->is_.closed) return;
        if (refused) return self->close(PeerProblem::dial_failed, kit::text("cannot be reached: ", refused.message()));
        self->set_up();
        self->link_.dials_with_tls(self->address_) ? self->shake(TlsSession::Side::connects) : self->begin();
    });
}

/// Starts a dialled connection by sending the greeting. The dialling side greets first.
void PeerConnection::begin() {
    is_.connected = true;
    if (!socket_.is_open() && !watch()) return;
    out_ = greeting_frame(link_.self());
    send();
}

/// Waits for the first byte, which distinguishes TLS from plaintext.
void PeerConnection::await_first_byte() {
    new_socket_.async_wait(tcp::socket::wait_read, [self = shared_from_this()](const error_code& error) {
        if (self->is_.closed) return;
        if (error) return self->close(PeerProblem::closed_error, kit::text("connection lost: ", error.message()));
        self->find_protocol();
    });
}

void PeerConnection::find_protocol() {
    const FirstByte first = first_byte(new_socket_.native_handle());
    if (first == FirstByte::none) return await_first_byte();
    if (first == FirstByte::ended) return close(PeerProblem::closed_by_peer, "closed before sending any data");
    if (first == FirstByte::tls) return shake(TlsSession::Side::accepts);
    if (link_.security_mode() == SecurityMode::required)
        return close(PeerProblem::refused_identity, std::string(tls_needed));
    (void)watch();
}

void PeerConnection::shake(TlsSession::Side side) {
    handshake_ = link_.security().handshakes().begin(
        new_socket_, link_.security().keys(),
        [self = shared_from_this()](std::unique_ptr<TlsSession> session, const std::string& why) {
            self->shaken(std::move(session), why);
        },
        side);
}

void PeerConnection::shaken(std::unique_ptr<TlsSession> session, const std::string& why) {
    handshake_.reset();
    if (!session && is_.dialled && link_.security_mode() == SecurityMode::both) {
        link_.dial_plainly(address_);
        return close(PeerProblem::dial_failed, "does not use TLS: reconnecting without it");
    }
    if (!session) return close(PeerProblem::refused_identity, kit::text(why, is_.dialled ? tls_missing : ""));
    auto name = link_.security().node_of(session->peer());
    if (!name) return close(PeerProblem::refused_identity, name.error().detail);
    moments_.heard = link_.now();
    tls_ = std::move(session);
    proven_name_ = std::move(*name);
    if (!watch()) return;
    if (is_.dialled) begin();
    // Handle any bytes that arrived together with the end of the handshake.
    if (!is_.closed) take_bytes({});
}

void PeerConnection::set_up() {
    error_code ignored;
    new_socket_.non_blocking(true, ignored);
    new_socket_.set_option(tcp::no_delay(true), ignored);
    new_socket_.set_option(tcp::socket::keep_alive(true), ignored);
    // Close the connection if the peer acknowledges nothing for this long. By default, TCP would retransmit for
    // minutes.
    auto unconfirmed_ms = static_cast<int>(2 * link_.limits().silence.us / 1000);
    ::setsockopt(new_socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &unconfirmed_ms, sizeof unconfirmed_ms);
}

}  // namespace ashlar::host
