// The first phase of a Connection, before the reactor watches its socket: detecting TLS from the first byte, the
// handshake, and authentication.
#include <utility>

#include "host/api/connection.h"
#include "host/api/listener.h"

namespace ashlar::host {
namespace {

constexpr Duration reconnect_before_expiry = seconds(60);

}  // namespace

void Connection::turn_away(Error why) {
    is_.turned_away = true;
    refusal_ = std::make_unique<port::Rejection>(std::move(why));
}

Result<void> Connection::admit_wait(port::Call call) {
    if (is_.waiter) return {};
    const auto kept = listener_.keep_waiter(*this, call);
    is_.waiter = static_cast<bool>(kept);
    is_.refused = !kept;
    moments_.frame_began = listener_.shared().reactor.now().steady;
    return kept;
}

void Connection::start() {
    boost::system::error_code ignored;
    new_socket_.non_blocking(true, ignored);
    new_socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
    listener_.security_mode() == SecurityMode::off ? watch() : await_first_byte();
}

void Connection::watch() {
    if (listener_.io() != nullptr) return leave_to_thread();
    if (!socket_.open(new_socket_)) return close(CloseReason::error);
    await_input();
}

/// Waits for the first byte, which distinguishes TLS from plaintext.
void Connection::await_first_byte() {
    new_socket_.async_wait(boost::asio::ip::tcp::socket::wait_read,
                           [self = shared_from_this()](const boost::system::error_code& error) {
                               if (self->is_.closed) return;
                               if (error) return self->close(CloseReason::error);
                               self->find_protocol();
                           });
}

void Connection::find_protocol() {
    PortSecurity& security = *listener_.shared().security;
    switch (first_byte(new_socket_.native_handle())) {
        case FirstByte::none:
            return await_first_byte();
        case FirstByte::ended:
            return close(CloseReason::by_peer);
        case FirstByte::plain:
            if (security.mode() == SecurityMode::required) judge_client();
            return watch();
        case FirstByte::tls:
            break;
    }
    moments_.frame_began = listener_.shared().reactor.now().steady;
    handshake_ = security.handshakes().begin(
        new_socket_, security.keys(),
        [self = shared_from_this()](std::unique_ptr<TlsSession> session, const std::string& why) {
            self->handshake_ended(std::move(session), why);
        });
}

void Connection::handshake_ended(std::unique_ptr<TlsSession> session, const std::string& why) {
    handshake_.reset();
    if (!session) {
        listener_.tell(*this, why);
        return close(CloseReason::tls_failed);
    }
    tls_ = std::move(session);
    moments_.active = listener_.shared().reactor.now().steady;
    user_ = listener_.shared().security->encrypted(tls_->peer(), address_);
    is_.may_renew = listener_.shared().reactor.now().wall + reconnect_before_expiry < user_.expires;
    if (listener_.security_mode() == SecurityMode::required) judge_client();
    watch();
    if (!socket_.is_open()) return;
    // Handle any bytes that arrived together with the end of the handshake as if they had just been read. They may hold
    // more requests than one turn serves.
    is_.reading = false;
    handle_received({});
}

/// Authenticates the client again. If that fails, its pending requests are answered, but the next one gets an error.
void Connection::security_changed() {
    // There is nothing to re-evaluate before the protocol is known, or once the client has been rejected.
    if (!is_watched() || is_.refused || is_.turned_away) return;
    refusal_.reset();
    if (tls_) {
        judged_by_ = listener_.shared().security->revocations_changed();
        const port::User before = std::exchange(user_, listener_.shared().security->user_of(*tls_, address_));
        introduce(before.library, before.api_version, before.omits_newest_value);
    }
    if (listener_.security_mode() != SecurityMode::required) return;
    if (!is_.proven) return judge_client();
    if (auto why = listener_.shared().security->revoked(*tls_))
        refusal_ = std::make_unique<port::Rejection>(std::move(*why));
}

/// Closes an idle connection shortly before its certificate expires. A client whose files were renewed then connects
/// with the new certificate and sees no refusal.
void Connection::close_before_expiry() {
    if (!is_.may_renew || user_.expires.us == 0 || silent_since() == port::never || !in_.empty()) return;
    const WallTime now = listener_.shared().reactor.now().wall;
    if (now < user_.expires && user_.expires <= now + reconnect_before_expiry) close(CloseReason::idle);
}

void Connection::judge_client() {
    if (is_.turned_away) return;
    if (!tls_)
        refusal_ = std::make_unique<port::Rejection>(PortSecurity::tls_only());
    else if (!tls_->peer().is_proven())
        refusal_ = std::make_unique<port::Rejection>(listener_.shared().security->without_proof(tls_->peer()));
    else if (auto why = listener_.shared().security->revoked(*tls_))
        refusal_ = std::make_unique<port::Rejection>(std::move(*why));
    else if (listener_.keep_proven(*this))
        is_.proven = true;
    else
        refusal_ = std::make_unique<port::Rejection>(
            fail(Code::overloaded,
                 "this node has reached its connection limit (limits.connections), and no connection is idle"));
}

}  // namespace ashlar::host
